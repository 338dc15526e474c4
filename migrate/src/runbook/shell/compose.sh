# shellcheck shell=sh
# shellcheck disable=SC2016,SC2034,SC2154,SC2317,SC2329 # Containers expand the quoted words, and the other parts use these names.
# Runs Compose with the file of a phase.
compose_in() (                                                        # PHASE_FOLDER ARGUMENTS...
  phase_file=$1/compose.yml
  shift
  in_project -f "$phase_file" "$@"
)
project() { compose_in "$CONTROLLER_FILES" "$@" </dev/null; }
# Runs a script in a new container with the lasting volumes of a node. $1 is its log directory.
with_volumes() {                                                      # NODE SCRIPT [WORD]
  select_container "$1"
  project run --rm --no-deps -T --entrypoint sh "$container" -c "($2); $REPORT" sh "$container_data" ${3:+"$3"} | by_report
}

# Fails if a file of the folder waits for the edits at its top or for its new version, or if Compose refuses it.
require_usable_file() {                                               # FILE
  if [ -e "$1.new" ] || grep -Eq '^# (Make these edits|Override for phase)' "$1"; then
    sed -n '/^#/!q;p' "$1"
    fail "$1 needs your edits, so nothing was changed" "make them there, and delete their list at its top and any $1.new"
  fi
  in_project -f "$1" config -q </dev/null || fail "Compose refuses $1, so nothing was changed" 'correct it, and run this step again'
}
# Fails if your file has edits that the files of the folder lack.
require_known_file() {
  for known_file in "$READ_FILE" "$PREPARED_FOLDER"/[A-G]-*/compose.yml "$PREPARED_FOLDER/compose.final.yml"; do
    if cmp -s -- "$known_file" "$PROJECT_FILE"; then return; fi
  done
  fail "$PROJECT_FILE has changed since kr read it, so nothing was changed" \
    "run kr migrate prepare $PREPARED_FOLDER, or put back compose.yml from the folder of the current phase; then run this step again"
}
# Puts a file of the folder in the place of yours.
use_file() {                                                          # FILE
  if cmp -s -- "$1" "$PROJECT_FILE"; then return; fi
  require_usable_file "$1"
  require_known_file
  (umask 077 && mkdir -p -- "$REPLACED_FILES")
  replace_file "$PROJECT_FILE" "$1"
}
# Lets a migration begin only if every phase and the way back have a usable file.
probe_phase_files() (
  [ "${gate_name:-}" = controllers ] || exit 0
  require_known_file
  for phase_file in "$PREPARED_FOLDER"/[A-G]-*/compose.yml; do require_usable_file "$phase_file"; done
)
# With your own functions, the containers are yours.
require_rollback_file() { :; }
remove_controllers() { :; }

# Replaces your file by the final one, and applies it one node at a time. Compose keeps the containers that it does not change.
apply_final_file() {                                                  # NODE...
  final=$PREPARED_FOLDER/compose.final.yml
  ! is_own 'put|restart' || fail 'your own functions manage the containers' "apply $final with them, one node at a time"
  require_usable_file "$final"
  require_access clean-up

  use_own_file
  wait_for_service() { wait_for_quorum; wait_in_sync; }
  # With your old file, a broker would return to ZooKeeper.
  ! cmp -s -- "$final" "$PROJECT_FILE" || start_unfinished
  [ "$(migrate status -o name 2>/dev/null)" = final ] || pass_gate clean-up
  use_file "$final"

  # A broker that has returned to ZooKeeper serves nobody, and no wait would end.
  for node; do
    select_container "$node"
    if has_ended "$container" || endpoints_of "$node" >/dev/null; then apply_to "$container"; fi
  done
  wait_for_service
  for node; do
    select_container "$node"
    note_unfinished "$container" new
    start_unfinished
  done
}
# Gives a tool its variables of the final file, so that it disconnects from ZooKeeper. One that is stopped stays so.
renew_if_running() { has_ended "$1" || apply_to "$1"; }               # SERVICE
# Runs Compose for a service that your file no longer has.
with_former_service() {                                               # SERVICE ARGUMENTS...
  former=$1
  shift
  echo "services: {$former: {image: unused}}" | in_project -f "$PROJECT_FILE" -f - "$@"
}
# Fails if a program stays connected to a server of ZooKeeper. It may run outside the project.
require_no_clients() (                                                # SERVICE
  server=$1
  project() { with_former_service "$server" "$@"; }
  ports=$(printf '%s\n' "${PROJECT_ZOOKEEPER%%/*}" :2181 | tr , '\n' | sed -n 's/.*://p' | xargs printf "^$ESTABLISHED %04X \\n")
  running=$(project ps -q --status running "$1" 2>/dev/null) && [ -z "$running" ] && exit 0
  sockets=$(sockets_of "$1" && sleep 5 && sockets_of "$1") ||
    fail "the final file is in use, but $1 was not removed, because its connections cannot be read" \
      'make sure that no client uses it; then stop its container, and run this step again'
  clients=$(printf '%s\n' "$sockets" | grep "$ports" | sort | uniq -d | grep -c .) || exit 0
  fail "the final file is in use, but $1 was not removed, because clients are connected to it ($clients)" \
    "stop them, and run this step again; if they need ZooKeeper, copy its service back into your file from $READ_FILE"
)

# Replaces the functions for ssh and systemd.
use_compose() {
  uses_systemd() { false; }
  put() { phase_folder=${3%/*}; }
  start() {
    select_container "$1"
    # The later phases have the same controllers, and their brokers must not go back.
    if [ "$phase_folder" != "$CONTROLLER_FILES" ] || ! grep -q '^# Phase [CFG] ' "$PROJECT_FILE"; then
      use_file "$phase_folder/compose.yml"
    fi
    own_project up -d --no-deps --force-recreate -t "$STOP_SECONDS" "$container"
  }
  # A refusal after the controllers have stopped would leave the cluster without any.
  require_rollback_file() { require_usable_file "$ROLLBACK_FILES/compose.yml"; require_known_file; }
  # Neither a reboot nor Compose may start a controller once its nodes in ZooKeeper are deleted.
  remove_controllers() {
    use_file "$ROLLBACK_FILES/compose.yml"
    for controller in $CONTROLLER_NODES; do select_container "$controller"; project rm -f "$container"; done
  }
  restart() { start "$@"; }
  stop() { select_container "$1"; project stop -t "$STOP_SECONDS" "$container"; }
  has_ended() { select_container "$1"; running=$(project ps -q --status running "$container" 2>/dev/null) && [ -z "$running" ]; }
  show_log() { select_container "$1"; project logs --no-color --tail 30 "$container"; }

  # The gates compare your file with the folder, and use_file keeps the previous one.
  if ! is_own fetch; then
    keep_file() { :; }
    compare_files() { :; }
  fi

  # The image formats the storage when it starts, so this only demands that it is unused.
  format() {
    with_volumes "$1" 'mkdir -p "$1" && test -w "$1" || { echo "cannot write to $1"; exit 1; }
      test -e "$1/meta.properties" || { echo "$1 is unused"; exit 0; }
      if grep -qx "cluster.id=$2" "$1/meta.properties"; then echo "$1 is already formatted"; else echo "Invalid cluster.id in $1"; fi
      exit 1' "$3"
  }
  # A mount point cannot be renamed, so its content moves. Without its container, no restart policy revives a controller.
  archive() {
    select_container "$1"
    project rm -f "$container" && with_volumes "$1" 'set -e; cd "$1"; grep -qsx "node.id=$2" meta.properties
      old=.rolled-back-$(date +%Y%m%d-%H%M%S); mkdir "$old"; mv -- * "$old"' "${1#controller-}"
  }

  # shellcheck disable=SC2086 # This is a list.
  probe_deployment() { probe_project $BROKER_SERVICES && probe_phase_files 2>&1; }
  probe() (                                                           # NODE HOST start|restart|stop
    select_container "$1"
    lacks() { printf '%s\n' "missing for the service $container: $1"; exit 1; }
    # Without the id, an image would invent one.
    grep -qs 'CLUSTER_ID=.' "$CONTROLLER_FILES/$1.env" "$KRAFT_FILES/$1.env" || lacks 'the cluster id (--zookeeper)'
    case $3:${DOCKER_HOST:-} in
      start:ssh://* | start:tcp://*) progress "warning: $1 publishes its port only on the Docker host; run this script there" >&2 ;;
    esac
    case $1:$3 in controller-*:start) probe_ports "$1"; exit ;; controller-*) exit 0 ;; esac

    [ -n "$(project ps -a -q "$container" 2>/dev/null)" ] ||
      lacks 'its container (start it with docker compose up -d, or set COMPOSE_PROJECT_NAME)'
    # A volume that was only added to the file is still empty.
    case " $LASTING_NODES " in *" $1 "*)
      [ "$(with_volumes "$1" 'test -e "$1/meta.properties" || echo empty' 2>/dev/null)" != empty ] ||
        lacks "its data in the volume of $container_data (copy it there with docker compose cp)" ;;
    esac

    [ "${gate_name:-}" != controllers ] || probe_running_broker "$1"
  )
  ACCESS_ERROR='the project has the problems above' ACCESS_HINT='solve them, and run this step again'

  # The image has the ZooKeeper shell. Files with credentials are on the host, so they need the shell there.
  if [ -z "$ZK_JAAS" ] && ! zk_tls_settings | grep -i '^ *zookeeper\.ssl\.client\.enable *[=:] *true' >/dev/null; then
    zk_shell() (
      select_container "${CONTROLLER_NODES%% *}"
      [ $# = 0 ] || exec </dev/null
      # On the host's network, the controller has the JMX port.
      compose_in "$CONTROLLER_FILES" run --rm --no-deps -T -e JMX_PORT= --entrypoint "$container_zk" "$container" "$PROJECT_ZOOKEEPER" "$@"
    )
  fi
}
# Your own functions do not publish the ports of the controllers. A rule without effect replaces the map of the folder.
if is_own 'put|restart'; then ADDRESS_MAP=localhost=localhost; else use_compose; fi
