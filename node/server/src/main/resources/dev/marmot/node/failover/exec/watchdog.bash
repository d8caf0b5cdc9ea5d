# Kills the application when Marmot exits or lets its lease run out; see Watchdog.java.
# $1: the application's process group. $2: the NAME=VALUE that its descendants inherit.
# $3: the directory of its cgroup, or the process id of its subreaper.
# $4: the seconds that $MARMOT_STOP_COMMAND may take, if that is set. Its success deletes $MARMOT_STOP_DUE.
# Each line of the input is a command:
#   until N         kill at this value of /proc/uptime, in hundredths of a second
#   forever         no deadline
#   group NAME      send a signal to the process group
#   leader NAME     send a signal to its first process
#   pausing PID...  Marmot is about to stop these processes, or to freeze the cgroup
#   resumed         the pause is over
#   stopped         the stop command has succeeded
# Exit code 0: the input ended. 3: the deadline passed.
group=$1 marker=$2 stop_seconds=$4 stop=${MARMOT_STOP_COMMAND:-}
cgroup='' reaper='' deadline='' resume_at='' paused='' line='' code=0
longest_pause=950
trap '' HUP INT QUIT TERM USR1 PIPE
if [[ $3 == /* ]]; then
  cgroup=$3
else
  reaper=$3
  exec 3<"/proc/$reaper/task/$reaper" # unlike the id, this never comes to mean another process
fi
echo

read_clock() {
  read -r now _ </proc/uptime
  now=$((10#${now/./}))
}

# Here and below, kill and the files of a process or cgroup fail when it has gone already.
resume() {
  [[ -z $cgroup ]] || echo 0 >"$cgroup/cgroup.freeze"
  for pid in $paused; do kill -s CONT "$pid"; done
} 2>/dev/null

# Succeeds once the cgroup is removed. Linux before 5.14 has no cgroup.kill.
kill_cgroup() {
  local inner
  echo 1 >"$1/cgroup.kill" || while read -r pid; do
    ((pid == 0)) || kill -s KILL "$pid"
  done <"$1/cgroup.procs"
  for inner in "$1"/*/; do [[ ! -d $inner ]] || kill_cgroup "$inner"; done
  rmdir "$1" || [[ ! -d $1 ]]
} 2>/dev/null

# Succeeds once the subreaper has no children. It inherits the children of each one that dies.
kill_children() {
  local children=()
  read -r -a children </proc/self/fd/3/children
  kill -s KILL "${children[@]}"
  ((${#children[@]} == 0))
} 2>/dev/null

# Succeeds once no process has the marker. It finds those that were moved to another cgroup.
kill_marked() {
  found=$(grep -lsxzF -e "$marker" /proc/[0-9]*/environ)
  for path in $found; do kill -s KILL "${path//[!0-9]/}"; done
  [[ -z $found ]]
} 2>/dev/null

repeat() {
  for _ in {1..100}; do
    "$@" && return
    sleep 0.005 # a process takes a moment to die
  done
}

while :; do
  read_clock
  if [[ $resume_at ]] && ((now >= resume_at)); then
    resume
    resume_at=$((now + 100)) # Marmot may have hung before it paused anything
  fi
  wake=$deadline limit=()
  if [[ $resume_at ]] && ((resume_at < ${deadline:-resume_at + 1})); then wake=$resume_at; fi
  if [[ $wake ]]; then
    # A later deadline may be waiting in the pipe.
    left=$((wake > now ? wake - now : 1))
    printf -v left '%d.%02d' $((left / 100)) $((left % 100))
    limit=(-t "$left")
  fi
  IFS= read -r "${limit[@]}" part || {
    (($? > 128)) || break
    line+=$part
    [[ $wake == "$deadline" ]] || continue
    code=3
    break
  }
  line+=$part
  value=${line#* }
  case ${line%% *} in
    until) deadline=$value ;;
    forever) deadline='' ;;
    group) kill -s "$value" -- "-$group" 2>/dev/null ;;
    leader) kill -s "$value" "$group" 2>/dev/null ;;
    pausing)
      read_clock
      paused="$value $paused" resume_at=${resume_at:-$((now + longest_pause))}
      ;;
    resumed) paused='' resume_at='' ;;
    stopped) stop='' ;;
  esac
  line=''
done

kill -s KILL -- "-$group" 2>/dev/null
if [[ $stop ]]; then
  (
    trap - HUP INT QUIT TERM USR1 PIPE
    if timeout -s KILL "$stop_seconds" env PATH="${MARMOT_GIVEN_PATH:-$PATH}" "$BASH" --norc -c "$stop"; then
      rm -f -- "$MARMOT_STOP_DUE"
    else
      echo "marmot: the command of --exec-stop failed with code $?; check that the application has stopped"
    fi
  ) </dev/null >&2 &
fi
if [[ $cgroup ]]; then repeat kill_cgroup "$cgroup"; else repeat kill_children; fi
repeat kill_marked
wait
[[ -z $cgroup ]] || repeat kill_cgroup "$cgroup" # freeing much memory takes long
exit $code
