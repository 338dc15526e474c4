# shellcheck shell=sh
# shellcheck disable=SC2030,SC2031,SC2154 # The helpers run in the subshell of probe, and ask_gate sets $verdict.
# Prints everything that the functions above lack for a node, and fails if there is something. It changes nothing.
probe() (                                                             # NODE HOST start|restart|stop
  if is_own 'put|restart'; then
    progress "warning: without a function probe, the access to $1 is not tested" >&2
    exit 0
  fi
  node=$1 host=$2 is_complete=true
  if [ -n "$HAS_CONTAINERS" ]; then
    missing "functions that install the env file of $node and restart its container (FUNCTIONS=FILE)"
    exit 1
  fi
  login=$(on "$host" id -un) || { missing 'a login with ssh (--ssh-user, or ~/.ssh/config)'; exit 1; }

  probe_service "$3"
  [ "$3" = stop ] || probe_files "$3"
  "$is_complete"
)
missing() { printf '%s\n' "missing on $host: $1"; is_complete=false; }

probe_service() {                                                     # ACTION
  name=$(service "$node")
  if ! unit=$(unit_of "$node" "$host"); then
    case $node in
      controller-*) missing "the service $name (install the example in services/, or use --controller-service)" ;;
      *) missing "the service $name (--broker-service)" ;;
    esac
  fi
  [ "$login" = root ] || on "$host" sudo -n -l systemctl "$1" "$name" >/dev/null 2>&1 ||
    missing "sudo without a password for systemctl $1 $name"
}
probe_files() {                                                       # ACTION
  file=$(settings "$node") owner=$(service_user "$node" "$host") user=$(acting_user "$node" "$host")
  used=$(printf '%s\n' "$unit" | sed -n 's/^ExecStart=.*[ "'\'']\(\/[^ "'\''$%]*\.properties\).*/\1/p' | tail -n 1)
  if [ -n "$used" ] && [ "$used" != "$file" ] && ! on "$host" test "$used" -ef "$file"; then
    missing "agreement on the file of $node: its service uses $used, and this script $file (--${node%-*}-file)"
    return
  fi
  writer_of "$host" "$user" "$file" >/dev/null || missing "write access to $file, or sudo"

  if [ "$1" = start ]; then
    probe_new_controller
  else
    can_read "$file" || missing "the file $file, readable by $user (--${node%-*}-file, --service-user, or sudo -u $owner)"
  fi
}
probe_new_controller() {
  on "$host" id -u "$owner" >/dev/null 2>&1 || { missing "the user $owner (--service-user)"; return; }
  [ "$user" = "$owner" ] || [ "$owner" = root ] || missing "sudo without a password for commands as $owner"

  storage_tool "$host" "$user" "$unit" random-uuid >/dev/null 2>&1 ||
    missing "kafka-storage.sh in $REMOTE_KAFKA_HOME/bin, and Java, which $user can run (--kafka-home)"
  for directory in "$(storage "$node")" "$(unit_variable "$unit" LOG_DIR)"; do
    [ -z "$directory" ] || writer_of "$host" "$user" "$directory" >/dev/null || missing "write access to $directory, or sudo"
  done

  program=$(printf '%s\n' "$unit" | sed -n 's/^ExecStart=\(\/[^ ]*\).*/\1/p' | tail -n 1)
  jaas_file=$(printf '%s\n' "$unit" | sed -n 's/^Environment=.*auth\.login\.config=\(\/[^ "]*\).*/\1/p' | tail -n 1)
  # An earlier attempt may have left the file of the controller.
  left=$(on "$host" ls -d -- "$file" 2>/dev/null | grep -Fx -- "$file") || :
  unreadable=$(printf '%s\n' "$program" "$jaas_file" "$left" "$(stores "$node")" | while read -r path; do
    [ -z "$path" ] || can_read "$path" </dev/null || missing "the file $path, readable by $user"
  done)
  [ -z "$unreadable" ] || { printf '%s\n' "$unreadable"; is_complete=false; }
}
can_read() { run_as "$host" "$user" test -r "$1" >/dev/null 2>&1; }   # PATH

# Lists what is missing on the machines of the nodes, and fails if there is something. Nodes that the gate of the first
# action finds done need no access.
list_missing() (                                                      # GATE ACTION NODE HOST NODE HOST ... ACTION ...
  gate_name=$1 first_action=$2 is_complete=true
  shift
  while [ $# -gt 0 ]; do
    case $1 in start | restart | stop) action=$1; shift; continue ;; esac
    node=$1 host=$2
    shift 2
    case $gate_name,$WITHOUT, in rollback-*,"$node",*) continue ;; esac

    if lacking=$(probe "$node" "$host" "$action"); then continue; fi
    if [ "$action" = "$first_action" ] && ask_gate "$gate_name" "$node" && [ "${verdict%%[ :]*}" = DONE ]; then continue; fi
    progress "${lacking:-missing on $host: what the function probe needs for $node}"
    case $gate_name in rollback-*) progress "hint: if its machine is lost, run this step again with WITHOUT=$node" >&2 ;; esac
    is_complete=false
  done
  "$is_complete"
)
try_access() { list_missing "$@" || progress 'warning: the next steps need what is missing' >&2; }
# Ends the script unless it has access to every node that it still has to change.
require_access() {
  ! list_missing "$@" || return 0
  progress 'error: the machines lack what is listed above, so nothing was changed' >&2
  progress 'hint: provide it, or give the option in brackets to kr migrate prepare; then run this step again' >&2
  exit 1
}
