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
  project run --rm --no-deps -T --entrypoint sh "$container" -c "$2" sh "$container_data" ${3:+"$3"}
}
# Time for a controlled shutdown. By default, Compose kills a broker after 10 seconds.
STOP_SECONDS=300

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

  probe() (                                                           # NODE HOST start|restart|stop
    select_container "$1"
    lacks() { printf '%s\n' "missing for the service $container: $1"; exit 1; }
    # Older releases may ignore the tags that remove variables.
    case $(project version --short 2>/dev/null | sed 's/^v//') in
      '' | 1.* | 2.?.* | 2.1?.* | 2.2[0-3].* | 2.24.[0-3]) lacks 'Docker Compose 2.24.4 or newer (COMPOSE=COMMAND)' ;;
    esac
    output=$(compose_in "$KRAFT_FILES" config -q 2>&1) || lacks "files that Compose accepts: $output"
    output=$(project ps -a -q "$container" 2>&1) || lacks "access to the Docker engine: $output"
    # Without the id, an image would invent one.
    grep -qs 'CLUSTER_ID=.' "$CONTROLLER_FILES/$1.env" "$KRAFT_FILES/$1.env" || lacks 'the cluster id (--zookeeper)'
    case $3:${DOCKER_HOST:-} in
      start:ssh://* | start:tcp://*) progress "warning: $1 publishes its port only on the Docker host; run this script there" >&2 ;;
    esac
    case $1:$3 in controller-*:start) probe_ports "$1"; exit ;; controller-*) exit 0 ;; esac

    # With -f, Compose no longer merges these files.
    ! grep -qs "^ *$container:" "${PROJECT_FILE%.*}.override.yml" "${PROJECT_FILE%.*}.override.yaml" ||
      lacks 'the settings in your override file (replace both files with the output of docker compose config)'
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
