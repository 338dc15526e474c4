# shellcheck shell=sh
# Prints the start time of a process, so that a later one with its id is not taken for it. Prints nothing if it has ended.
start_of() {                                                          # PROCESS_ID
  if [ -r /proc/self/stat ]; then
    sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | awk '$1 != "Z" { print $20 }'
  else
    LC_ALL=C TZ=UTC ps -o lstart= -p "$1" 2>/dev/null || :
  fi
}
# Ends the script while another one of this migration runs. Each run announces itself before it looks for others, so two
# never both go on. The file of a run that has ended, even by a crash, counts for nothing.
take_lock() {
  runs=${PREPARED_FOLDER:-$(dirname -- "$0")}/.runs
  if ! { mkdir -p -- "$runs" && start_of $$ >"$runs/$$"; } 2>/dev/null; then
    progress "warning: cannot write to $runs, so make sure that no other step is running" >&2
    return 0
  fi

  for run in "$runs"/*; do
    other=${run##*/}
    [ "$other" != $$ ] || continue
    started=$(start_of "$other")
    if [ -z "$started" ]; then
      rm -f -- "$run"
    elif [ "$started" = "$(cat -- "$run" 2>/dev/null)" ]; then
      rm -f -- "$runs/$$"
      progress "error: process $other is running a step of this migration, so nothing was changed" >&2
      progress 'hint: wait for its end, or stop it with Ctrl-C; then run this step again' >&2
      exit 1
    fi
  done
}
