# shellcheck shell=sh
# shellcheck disable=SC2030,SC2031,SC2154 # The helpers run in the subshell of probe, and ask_gate sets $verdict.
# Prints everything that the functions above lack for a node, and fails if there is something. It changes nothing.
probe() (                                                             # NODE HOST start|restart|stop
  node=$1 host=$2 is_complete=true
  if is_own 'put|restart'; then
    progress "warning: without a function probe, the access to $1 is not tested" >&2
    if ! is_own restart && has_ssh "$host" && unit=$(unit_of "$node" "$host"); then probe_unit; fi
    "$is_complete"
    exit
  fi
  if [ -n "$HAS_CONTAINERS" ]; then
    missing "functions that install the env file of $node and restart its container (FUNCTIONS=FILE)"
    exit 1
  fi
  login=$(on "$host" id -un) || { missing 'a login with ssh (--ssh-user, or ~/.ssh/config)'; exit 1; }

  probe_service "$3"
  probe_unit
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
  file=$(settings_in_use "$node" "$host") owner=$(service_user "$node" "$host") user=$(acting_user "$node" "$host")
  used=$(unit_settings "$unit")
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

  program=$(unit_program "$unit")
  jaas_file=$(unit_values "$unit" Environment | sed -n 's/.*auth\.login\.config=\(\/[^ "]*\).*/\1/p' | tail -n 1)
  # An earlier attempt may have left the file of the controller.
  left=$(on "$host" ls -d -- "$file" 2>/dev/null | grep -Fx -- "$file") || :
  unreadable=$(printf '%s\n' "$program" "$jaas_file" "$left" "$(stores "$node")" | while read -r path; do
    [ -z "$path" ] || can_read "$path" </dev/null || missing "the file $path, readable by $user"
  done)
  [ -z "$unreadable" ] || { printf '%s\n' "$unreadable"; is_complete=false; }
}
can_read() { run_as "$host" "$user" test -r "$1" >/dev/null 2>&1; }   # PATH

probe_unit() {
  [ -n "${unit:-}" ] || return 0
  name=$(service "$node")
  dependency=$(unit_dependency "$unit")
  if [ -n "$dependency" ]; then
    progress "warning: the service $name on $host has $dependency, so stopping ZooKeeper also stops $node" >&2
    progress "hint: remove ZooKeeper from that line before you stop it: sudo systemctl edit --full $name" >&2
  fi
  for setting in ExecCondition ExecStartPre ExecStartPost; do
    if unit_values "$unit" "$setting" | grep -Eiq 'zookeeper|zkserver|zkcli|[^a-z]zk[^a-z]|ruok|[ :/]218[12]([^0-9]|$)'; then
      progress "warning: $setting of the service $name on $host seems to need ZooKeeper, so $node may not start without it" >&2
      progress "hint: remove that command before you move the brokers to KRaft: sudo systemctl edit --full $name" >&2
    fi
  done
  probe_overrides
  probe_stop_timeout
  if shares_host; then probe_stop; fi
}
# Ends the script if stopping ZooKeeper would stop a node.
require_independent_units() {                                         # NODE HOST NODE HOST ...
  uses_systemd || return 0
  dependents=
  while [ $# -gt 0 ]; do
    if ! unit=$(unit_of "$1" "$2"); then
      progress "warning: cannot read the service of $1 on $2; make sure that it does not require ZooKeeper" >&2
    elif dependency=$(unit_dependency "$unit") && [ -n "$dependency" ]; then
      progress "the service $(service "$1") on $2 has $dependency"
      dependents="$dependents $1"
    fi
    shift 2
  done
  [ -n "$dependents" ] || return 0
  progress "error: stopping ZooKeeper would also stop$dependents, so nothing was changed" >&2
  progress 'hint: remove ZooKeeper from these lines with sudo systemctl edit --full SERVICE, which restarts nothing' >&2
  exit 1
}
# Warns if systemd may kill a broker during its shutdown. The default of 90 seconds is enough for most.
probe_stop_timeout() {
  case $node in broker-*) ;; *) return 0 ;; esac
  limit=$(on "$host" systemctl show -p TimeoutStopUSec "$name" 2>/dev/null | sed -n 's/^TimeoutStopUSec=//p') || return 0
  case $limit in '' | 0 | infinity | *min* | *h* | *d* | *w* | *y*) return 0 ;; esac
  progress "warning: systemd kills $node on $host after $limit, which may cut its shutdown short and force a recovery of its logs" >&2
  progress "hint: set TimeoutStopSec=300 in the section [Service], which restarts nothing: sudo systemctl edit $name" >&2
}
# An --override takes precedence over the file of every phase.
probe_overrides() {
  refused_keys='' warned_keys=''
  for overridden in $(unit_overrides "$unit"); do
    case ${node%-*}:$overridden in
      *:zookeeper.* | *:process.roles | *:controller.quorum.* | *:controller.listener.names | *:control.plane.listener.name | \
        *:inter.broker.protocol.version | *:broker.id.generation.enable | *:listener.security.protocol.map | \
        *:authorizer.class.name | *:super.users | controller:*listeners | controller:*log.dir* | controller:broker.id)
        refused_keys="$refused_keys $overridden" ;;
      *:broker.* | *:node.id | *:reserved.* | *log.dir* | *listener* | *:security.* | *:sasl.* | *:ssl.* | *:password.* | \
        *.class* | *:allow.everyone.* | *replication.factor | *:min.insync.replicas | *:num.partitions | *leader.* | *:delete.topic.*)
        warned_keys="$warned_keys $overridden" ;;
    esac
  done
  # The way back stays open.
  case ${gate_name:-} in rollback-*) warned_keys=$refused_keys$warned_keys refused_keys='' ;; esac

  [ -z "$warned_keys" ] ||
    progress "warning: the service $name on $host has --override for$warned_keys; the files of $node must have the same values" >&2
  [ -n "$refused_keys" ] || return 0
  missing "a service $name without --override for$refused_keys, which the migration sets in the file of $node"
  case $node in broker-*) echo "hint: put these settings in the broker's file, and in the copy that kr migrate prepare reads" ;; esac
  printf '%s\n' "hint: remove these options from ExecStart, which restarts nothing: sudo systemctl edit --full $name"
}
# Succeeds if the plan has another node on the host, or if several run there: a host can have several names.
shares_host() {
  [ -z "$(suffix "$node")" ] || return 0
  case $node:${gate_name:-} in
    *:rollback-zookeeper) others= ;; # The controllers have stopped.
    controller-*) others=$BROKERS ;;
    *) others=$CONTROLLERS ;;
  esac
  printf '%s\n' ",$others" | grep -qiF -- ",$host:" ||
    [ "$(on "$host" ps -ww -C java -o args= 2>/dev/null | grep -c ' kafka\.Kafka ')" -gt 1 ]
}
# Refuses a unit that ends other nodes, and prints the drop-in that repairs it. Its other commands stay.
probe_stop() {
  drop_in=
  for setting in ExecStartPre ExecStop ExecStopPost; do
    harmful=$(unit_values "$unit" "$setting" | while read -r line; do
      if ends_other_nodes "$setting" "$line" </dev/null; then printf '%s\n' "$line"; fi
    done)
    [ -n "$harmful" ] || continue
    missing "a service $name that stops only $node: $setting=$harmful also ends the other Kafka nodes on this host"
    drop_in=$(printf '%s\n' "${drop_in:-[Service]}" "$setting="
      unit_values "$unit" "$setting" | grep -vxF -- "$harmful" | sed "s/^/$setting=/")
  done

  if [ -n "$drop_in" ]; then
    # Drop-ins apply in the order of their names, and this one must follow override.conf.
    directory=/etc/systemd/system/${name%.service}.service.d
    printf '%s\n' "hint: run these lines on $host, so that systemd signals only this service; they restart nothing" \
      "sudo mkdir -p $directory" "sudo tee $directory/zz-stop.conf <<'END'" \
      "$drop_in" KillMode=control-group KillSignal=SIGTERM SuccessExitStatus=143 END 'sudo systemctl daemon-reload'
    return
  fi
  loaded=$(on "$host" systemctl show -p ExecStop "$name" 2>/dev/null | sed -n 's/.*argv\[\]=//p' | sed 's/ ; ignore_errors.*//')
  if [ -n "$loaded" ] && ends_other_nodes ExecStop "$loaded" 2>/dev/null; then
    missing "sudo systemctl daemon-reload: systemd still stops $name with $loaded"
  fi
}
# Judges a command of the unit, and the script that a stop command runs.
ends_other_nodes() {                                                  # SETTING COMMAND
  [ -z "$(printf '%s\n' "$2" | host_wide_stops "$node")" ] || return 0
  [ "$1" = ExecStop ] || return 1
  stop_script=$(printf '%s\n' "$2" | tr -d "\"';" | sed -E 's/^[-+!@:]*//; s/^([^ ]*\/)?(ba)?sh +(-[a-z]+ +)?//; s/ .*//')
  case $stop_script in *kafka-server-stop* | *kill | */sleep | */docker | */podman | [!/]*) return 1 ;; esac

  stop_text=$(run_as "$host" "$(acting_user "$node" "$host")" grep -Iv '^[[:space:]]*#' "$stop_script" 2>/dev/null) || :
  [ -z "$(printf '%s\n' "$stop_text" | host_wide_stops "$node")" ] || return 0
  progress "warning: make sure that $stop_script on $host stops only $node, because another Kafka node shares the host" >&2
  return 1
}

# Lists what is missing on the machines of the nodes, and fails if there is something. Nodes that the gate of the first
# action finds done need no access.
list_missing() (                                                      # GATE ACTION NODE HOST NODE HOST ... ACTION ...
  gate_name=$1 first_action=${2:-} is_complete=true
  shift
  # The way back stays open.
  lacking=$(probe_deployment) || { progress "$lacking"; case $gate_name in rollback-*) ;; *) exit 1 ;; esac; }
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
probe_deployment() { :; }
try_access() { list_missing "$@" || progress 'warning: the next steps need what is missing' >&2; }
# Ends the script unless it has access to every node that it still has to change.
require_access() {
  ! list_missing "$@" || return 0
  progress "error: $ACCESS_ERROR, so nothing was changed" >&2
  progress "hint: $ACCESS_HINT" >&2
  exit 1
}
ACCESS_ERROR='the machines lack what is listed above'
ACCESS_HINT='provide it, or give the option in brackets to kr migrate prepare; then run this step again'
