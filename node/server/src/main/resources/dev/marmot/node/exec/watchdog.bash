# Kills the application when Marmot exits or lets its lease run out; see Watchdog.java.
# $1: the application's process group. $2: the NAME=VALUE that its descendants inherit.
# Each line of the input is a command:
#   until N       kill at this value of /proc/uptime, in hundredths of a second
#   forever       no deadline
#   group NAME    send a signal to the process group
#   leader NAME   send a signal to its first process
# Exit code 0: the input ended. 3: the deadline passed.
group=$1 marker=$2 deadline='' code=0
trap '' HUP INT QUIT TERM USR1 PIPE
echo

while :; do
  limit=()
  if [[ $deadline ]]; then
    read -r now _ </proc/uptime
    left=$((deadline - 10#${now/./}))
    # A later deadline may be waiting in the pipe.
    ((left > 0)) || left=1
    printf -v left '%d.%02d' $((left / 100)) $((left % 100))
    limit=(-t "$left")
  fi
  read -r "${limit[@]}" verb value || {
    (($? <= 128)) || code=3
    break
  }
  # kill fails when the processes have exited already.
  case $verb in
    until) deadline=$value ;;
    forever) deadline='' ;;
    group) kill -s "$value" -- "-$group" 2>/dev/null ;;
    leader) kill -s "$value" "$group" 2>/dev/null ;;
  esac
done

kill -s KILL -- "-$group" 2>/dev/null
# Descendants that have left the group. They may fork while they are searched.
for _ in {1..20}; do
  found=$(grep -lsxzF -e "$marker" /proc/[0-9]*/environ)
  [[ $found ]] || break
  for path in $found; do kill -s KILL "${path//[!0-9]/}" 2>/dev/null; done
done
exit $code
