# shellcheck shell=sh
# shellcheck disable=SC2016,SC2034,SC2154,SC2317,SC2329 # Containers expand the quoted words, and the other parts use these names.
# Runs Compose with your file and the override of a phase.
compose_in() (                                                        # PHASE_FOLDER ARGUMENTS...
  override=$1/compose.yml
  shift
  # shellcheck disable=SC2086 # COMPOSE is a command with its options.
  COMPOSE_IGNORE_ORPHANS=true $COMPOSE -f "$PROJECT_FILE" -f "$override" "$@"
)
project() { compose_in "$CONTROLLER_FILES" "$@" </dev/null; }
# Runs a script in a new container with the lasting volumes of a node. $1 is its log directory.
with_volumes() {                                                      # NODE SCRIPT [WORD]
  select_container "$1"
  project run --rm --no-deps -T --entrypoint sh "$container" -c "($2); $REPORT" sh "$container_data" ${3:+"$3"} | by_report
}

# Replaces your file by the final one, and applies it one node at a time. Compose keeps the containers that it does not change.
apply_final_file() {                                                  # NODE...
  final=$PREPARED_FOLDER/compose.final.yml
  ! is_own 'put|restart' || fail 'your own functions manage the containers' "apply $final with them, one node at a time"
  if [ -e "$final.new" ] || grep -q '^# Make these edits' "$final"; then
    sed -n '/^#/!q;p' "$final"
    fail "$final needs your edits, so nothing was changed" "make them there, and delete their list at its top and any $final.new"
  fi
  in_project -f "$final" config -q </dev/null
  require_access clean-up

  use_own_file
  wait_for_service() { wait_for_quorum; wait_in_sync; }
  # With your old file, a broker would return to ZooKeeper.
  ! cmp -s -- "$final" "$PROJECT_FILE" || start_unfinished
  [ "$(migrate status -o name 2>/dev/null)" = final ] || pass_gate clean-up
  cmp -s -- "$final" "$PROJECT_FILE" || replace_file "$READ_FILE" "$final"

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
    compose_in "$phase_folder" up -d --no-deps --force-recreate -t "$STOP_SECONDS" "$container" </dev/null
  }
  restart() { start "$@"; }
  stop() { select_container "$1"; project stop -t "$STOP_SECONDS" "$container"; }
  has_ended() { select_container "$1"; running=$(project ps -q --status running "$container" 2>/dev/null) && [ -z "$running" ]; }
  show_log() { select_container "$1"; project logs --no-color --tail 30 "$container"; }

  # Your file stays as it is, and the gates compare it with the folder.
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
  probe_deployment() { probe_project $BROKER_SERVICES; }
  probe() (                                                           # NODE HOST start|restart|stop
    select_container "$1"
    lacks() { printf '%s\n' "missing for the service $container: $1"; exit 1; }
    output=$(compose_in "$KRAFT_FILES" config -q 2>&1) || lacks "files that Compose accepts: $output"
    # Without the id, an image would invent one.
    grep -qs 'CLUSTER_ID=.' "$CONTROLLER_FILES/$1.env" "$KRAFT_FILES/$1.env" || lacks 'the cluster id (--zookeeper)'
    case $3:${DOCKER_HOST:-} in
      start:ssh://* | start:tcp://*) progress "warning: $1 publishes its port only on the Docker host; run this script there" >&2 ;;
    esac
    case $1:$3 in controller-*:start) probe_ports "$1"; exit ;; controller-*) exit 0 ;; esac

    [ -n "$(project ps -a -q "$container" 2>/dev/null)" ] ||
      lacks 'its container (start it with the override of its phase, or set COMPOSE_PROJECT_NAME)'
    # A volume that was only added to the file is still empty.
    case " $LASTING_NODES " in *" $1 "*)
      [ "$(with_volumes "$1" 'test -e "$1/meta.properties" || echo empty' 2>/dev/null)" != empty ] ||
        lacks "its data in the volume of $container_data (copy it there with docker compose cp)" ;;
    esac

    # Later steps and the way back stay open.
    case ${gate_name:-} in controllers | brokers) probe_rollback "$1" || exit 1 ;; esac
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
# Your own functions do not publish the ports of the overrides. A rule without effect replaces the map of the folder.
if is_own 'put|restart'; then ADDRESS_MAP=localhost=localhost; else use_compose; fi
