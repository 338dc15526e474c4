# shellcheck shell=sh
# Runs a command that judges the cluster, with the folder or the files that the nodes use next, the secret and the waivers.
judge() {                                                             # check, dry-run or gate PHASE
  [ "$1" != gate ] || { ask_kr "$@"; return; }
  judged=$(ask_kr "$@" 2>&1) || { code=$?; printf '%s\n' "$judged"; return "$code"; }
  # The dry run would repeat the findings of the checks, and the step names its own next command.
  case $1 in
    dry-run) echo 'done: the dry run completes' ;;
    *) printf '%s\n' "$judged" | sed '/^Next/,$d' ;;
  esac
}
ask_kr() {
  case "$*" in 'gate dual-write'* | 'gate final'*) broker_files=$KRAFT_FILES ;; *) broker_files=$MIGRATION_FILES ;; esac
  case $1 in gate) set -- migrate "$@" ;; *) set -- migrate_zk "$@" ;; esac
  if [ -n "$PREPARED_FOLDER" ]; then
    set -- "$@" "$PREPARED_FOLDER"
  else
    set -- "$@" --properties "$CONTROLLER_FILES"/*.properties "$broker_files"/*.properties
  fi
  # shellcheck disable=SC2086 # LOGS is a list of patterns.
  with_check_options with_secret "$@" ${WAIVERS:+--waivers "$WAIVERS"} ${LOGS:+--logs $LOGS}
}
with_secret() { "$@" ${ENCODER_SECRET:+--password-encoder-secret "$ENCODER_SECRET"}; }
# Fails unless a step, or its change to one node, is safe now. Findings do not stop a rollback or the clean-up.
gate() {                                                              # GATE [--node NODE]
  case $1:$UNSAFE in dual-write:1 | finalize:1 | rollback-handover:1) set -- "$@" --unsafe ;; esac
  case $1 in
    rollback-*) with_secret migrate gate "$@" ${WITHOUT:+--without "$WITHOUT"} ${WAIVERS:+--waivers "$WAIVERS"} ;;
    clean-up) migrate gate "$@" ;;
    *) judge gate "$@" ;;
  esac
}
# Stops unless ZooKeeper, the metadata log and the brokers match.
verify()  { [ "$UNSAFE" = 1 ] || with_secret migrate verify; }

# Repeats a command that waits, and reports every 20 seconds what is missing. Exit code 3 of the command means "not yet".
wait_until() {                                                        # WHAT MINUTES ADVICE COMMAND...
  what=$1 limit=$((${WAIT_MINUTES:-$2} * 60)) advice=$3 waited=0 alarms=0 problems=
  shift 3
  progress "waiting until $what, for up to $((limit / 60)) min"
  while :; do
    code=0
    seen=$("$@" --timeout 20s 2>&1) || code=$?
    if [ "$code" = 0 ]; then progress "done: $what"; return; fi
    waited=$((waited + 20))
    require_running
    # A failover can raise an alarm for a moment, so only the second one in a row ends the wait.
    if printf '%s\n' "$seen" | grep '^ALARM' >/dev/null; then alarms=$((alarms + 1)); else alarms=0; fi
    if [ "$code" != 3 ] || [ "$waited" -ge "$limit" ] || [ "$alarms" = 2 ]; then break; fi
    progress "still waiting after $waited s until $what"
    progress "  $(printf '%s\n' "$seen" | grep -E '^(phase [^ ]|isr-full:|quorum:)' | tail -n 1)"
    # This reads all of ZooKeeper, so it runs only once a minute.
    [ $((waited % 60)) != 20 ] || show_problems
    case $problems in *'ALARM M14:'*) code=outage; break ;; esac
    [ "$waited" != 120 ] || progress "hint: if there is no progress, $advice"
  done
  progress "$(printf '%s\n' "$seen" | grep -vE '^(error: .* (within|after) 20s|hint: wait longer)')"
  case $code in
    outage) code=3 advice='waiting does not end an outage: take the way out that the alarm M14 names' ;;
    3) [ "$alarms" != 0 ] || show_problems; advice="$advice; set WAIT_MINUTES to wait longer" ;;
    5) advice='the credentials need the right above; give others to kr migrate prepare with -c or --command-config' ;;
    *) advice="check the addresses and credentials at the top of the script" ;;
  esac
  progress "error: stopped waiting until $what" >&2
  progress "hint: $advice" >&2
  return "$code"
}
# Ends the script if the service of a node that it has started is no longer running.
require_running() {
  # shellcheck disable=SC2086 # This is a list of names and hosts.
  set -- $STARTED
  while [ $# -gt 0 ]; do
    if has_ended "$1" "$2"; then
      progress "$1: its service on $2 has ended; this is the end of its log:"
      progress "$(show_log "$1" "$2" 2>&1 | sed 's/^/  /')"
      progress "error: $1 does not run" >&2
      progress 'hint: solve the problem in its log, and run this step again' >&2
      exit 1
    fi
    shift 2
  done
}
STARTED=
# Prints words so that they can be pasted into a shell.
as_command() {
  printf '%s\n' "$@" | sed "/[^A-Za-z0-9_./:=@+-]/{s/'/'\\\\''/g;s/.*/'&'/;}" | paste -s -d ' ' -
}
progress() { printf '%s\n' "$1"; [ -z "${PROGRESS_LOG:-}" ] || printf '%s\n' "$1" >>"$PROGRESS_LOG"; }
show_problems() {
  # shellcheck disable=SC2086 # LOGS is a list of patterns.
  problems=$(with_secret migrate status ${WAIVERS:+--waivers "$WAIVERS"} ${LOGS:+--logs $LOGS} 2>/dev/null | grep -A 1 -E '^(ALARM|STUCK)') || return 0
  progress "$problems"
  case $problems in *' M07:'*) progress 'note: a broker that is still starting is also reported in this way' ;; esac
}
wait_in_sync() {
  wait_until 'all replicas are in sync' 30 \
    'do not restart another broker, unless O11 names it; set LOGS to current logs of all nodes, to find a thread that has died' \
    kr_brokers wait --for isr-full
}
wait_for_quorum() {
  wait_until 'all controllers follow their leader' 10 \
    'do not restart another controller; read the log of the last restarted one' kr_brokers wait --for quorum
}
wait_for_phase() {                                                    # PHASE MINUTES
  wait_until "the migration is in phase $1" "$2" \
    'solve the problems above, and read the logs of the controllers; or roll back' migrate status --wait "$1"
}

cluster_id() { zk get /cluster/id | sed -n 's/.*"id":"\([^"]*\)".*/\1/p'; }
# Fails unless the ZooKeeper shell works. With zookeeper.set.acl, reading this node needs the same identity as a deletion.
probe_zk() {
  if zk_output=$(zk get /config/brokers 2>&1); then
    case $zk_output in *'Insufficient permission'* | *'Authentication is not valid'*) ;; *) return 0 ;; esac
  fi
  progress "$(printf '%s\n' "$zk_output" | tail -n 3)" >&2
  return 1
}
try_zk() {
  probe_zk || progress 'warning: the function zk cannot read ZooKeeper: a rollback needs it, so fix it before you continue' >&2
}
require_zk() {
  ! probe_zk || return 0
  progress 'error: the function zk cannot read ZooKeeper, so nothing was changed' >&2
  progress "hint: put zookeeper-shell.sh on the path, and set ZK_JAAS or ZK_AUTH to the login of the brokers" >&2
  exit 1
}
