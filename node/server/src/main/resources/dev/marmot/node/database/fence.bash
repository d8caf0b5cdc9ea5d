# Becomes the command in its arguments when Marmot exits or lets its lease run out; see FileFence.java.
# Each line of the input gives the seconds that are left.
trap '' HUP INT QUIT TERM USR1 PIPE
echo
read -r seconds && while read -r -t "$seconds" seconds; do :; done
exec "$@" </dev/null >&2
