# shellcheck shell=sh
# Every change to a node or to ZooKeeper is made here, and only after a gate has allowed it.

# Ends the script if its addresses lead to another cluster. If either id is unknown, the gates decide.
require_own_cluster() {
  [ -n "$OWN_CLUSTER" ] || return 0
  found_cluster=$(migrate_zk export 2>/dev/null | sed -n '\|^"/cluster/id":|s/.*\\"id\\": *\\"\([^\\]*\)\\".*/\1/p') || :
  case $found_cluster in '' | "$OWN_CLUSTER") return 0 ;; esac
  progress "error: this script belongs to cluster $OWN_CLUSTER, but ZooKeeper at $ZOOKEEPER to $found_cluster, so nothing was changed" >&2
  progress 'hint: check where this address leads; for another cluster, prepare a new folder' >&2
  exit 2
}
# Asks a gate once. Its output is in $answer, and the line with its verdict in $verdict.
ask_gate() {                                                          # GATE [NODE]
  gate_code=0
  answer=$(gate "$1" ${2:+--node "$(with_address "$2")"} 2>&1) || gate_code=$?
  verdict=$(printf '%s\n' "$answer" | grep -E '^(GO|DONE|NO-GO)' | tail -n 1) || :
  return "$gate_code"
}
# Adds the address to the name of a controller.
with_address() {                                                      # NODE
  addresses=$CONTROLLERS
  for controller in $CONTROLLER_NODES; do
    if [ "$controller" = "$1" ]; then printf '%s@%s\n' "$1" "${addresses%%,*}"; return; fi
    addresses=${addresses#*,}
  done
  printf '%s\n' "$1"
}
# Ends the script unless a gate opens. It waits for conditions that may soon hold.
pass_gate() {                                                         # GATE [NODE]
  gate_waited=0
  until ask_gate "$@"; do
    [ $((gate_waited % 20)) != 0 ] || require_running
    [ "$gate_waited" != 0 ] || progress "$answer"
    case $verdict in 'NO-GO for now'*) [ "$gate_waited" -lt $((${WAIT_MINUTES:-5} * 60)) ] || gate_closed "$@" ;; *) gate_closed "$@" ;; esac
    [ $((gate_waited % 20)) != 15 ] || progress "still waiting: $verdict"
    sleep 5
    gate_waited=$((gate_waited + 5))
  done
  [ -z "$verdict" ] || progress "$verdict"
}
gate_closed() {                                                       # GATE [NODE]
  [ "$gate_waited" = 0 ] || progress "$answer"
  progress "error: the gate $1 is closed${2:+, so $2 was not changed}" >&2
  progress 'hint: solve the problem above and run this step again: it continues where it stopped' >&2
  case $1:$verdict in
    rollback-*:'NO-GO for now'*) progress 'hint: to leave out nodes that are lost, set WITHOUT=broker-ID,controller-ID' >&2 ;;
  esac
  case $verdict in *' M04 '* | *' M05 '*) progress 'hint: to continue although ZooKeeper lacks changes, set UNSAFE=1' >&2 ;; esac
  exit "$gate_code"
}
# Passes a gate, and fails if there is nothing to do for the node.
is_due() { pass_gate "$@"; case $verdict in DONE*) return 1 ;; esac; }   # GATE NODE

# Formats and starts a controller. Before the copy its storage holds nothing of value, so storage that an interrupted
# run or an earlier attempt has left is moved away. Storage of another cluster stays.
set_up() {                                                            # NODE HOST CLUSTER_ID VERSION DIRECTORY FILE
  is_due controllers "$1" || return 0
  # From now on, kr migrate prepare does not take an export for the state of the cluster.
  [ -z "$PREPARED_FOLDER" ] || true >"$PREPARED_FOLDER/.started" || :
  keep_file "$1" "$2"
  put "$1" "$2" "$6"
  if formatted=$(format "$1" "$2" "$3" "$4" 2>&1); then progress "$formatted"; else
    progress "$formatted"
    case $formatted in *'Invalid cluster.id'*) false ;; *) stop "$1" "$2" && archive "$1" "$2" "$5" ;; esac || {
      progress "error: cannot format $1 on $2" >&2
      case $formatted in *'already formatted'*) progress "hint: if an earlier run has left $5, delete $STORAGE_FILES in it" >&2 ;; esac
      exit 1
    }
    format "$1" "$2" "$3" "$4"
  fi
  progress "$1: starting"
  start "$1" "$2"
  STARTED="$STARTED $1 $2"
}
# Restarts a node with a file, and waits until it is back in service.
roll() {                                                              # GATE NODE HOST FILE
  is_due "$1" "$2" || return 0
  # A node that is down may have a damaged file.
  case $verdict in 'GO (down)'*) ;; *) compare_files "$1" "$2" "$3" ;; esac
  restart_with "$2" "$3" "$4"
  wait_for_node "$1" "$2"
}
restart_with() {                                                      # NODE HOST FILE
  keep_file "$1" "$2"
  progress "$1: restarting"
  put "$1" "$2" "$3"
  restart "$1" "$2"
  STARTED="$STARTED $1 $2"
}
# Fails if the files for some nodes differ from those on their machines, which show the values that brokers hide. The
# gates of a rollback do not compare settings, so there it runs even without such a file.
compare_files() (                                                     # GATE NODE HOST NODE HOST ...
  compared_gate=$1 fetched=$(mktemp -d)
  trap 'rm -rf -- "$fetched"' EXIT
  shift
  while [ $# -gt 0 ]; do
    fetch "$1" "$2" >"$fetched/$1.properties" || {
      progress "error: cannot read the file of $1 on $2" >&2
      progress 'hint: the login needs read access, or sudo for the user of the service; see --service-user and --broker-file' >&2
      exit 1
    }
    if ! grep -q . "$fetched/$1.properties"; then
      rm -- "$fetched/$1.properties"
      warn_of_no_file "$1" "$2" >&2
    fi
    shift 2
  done
  for fetched_file in "$fetched"/*; do [ ! -e "$fetched_file" ] || set -- "$@" "--installed=$fetched_file"; done
  case $compared_gate:$UNSAFE:$# in rollback-*:1:*) exit 0 ;; rollback-*) ;; *:0) exit 0 ;; esac
  differences=$(judge check --only=B35 "$@" 2>&1) && exit 0
  compare_code=$?
  progress "$differences"
  case $compared_gate:$compare_code in
    rollback-*:3) progress 'hint: to roll back with these differences, set UNSAFE=1' >&2 ;;
    rollback-*) progress 'warning: the files were not compared' >&2; exit 0 ;;
  esac
  progress 'error: the comparison of the files has failed, so the step stops before its next change' >&2
  exit "$compare_code"
)
warn_of_no_file() {                                                   # NODE HOST
  if uses_systemd && ! is_own fetch; then
    progress "warning: the file ${fetched_path:-} of $1 on $2 is missing or empty, so it is neither compared nor kept"
    progress "hint: give its path to kr migrate prepare with --${1%-*}-file"
  else
    progress "warning: the function fetch prints no file of $1, so it is neither compared nor kept"
    progress 'hint: only this comparison finds a changed super.users or password; define fetch in FUNCTIONS'
  fi
}
# Saves the file that a node has now under the next free number. Only the owner can read the copy.
keep_file() {                                                         # NODE HOST
  kept_text=$(fetch "$1" "$2") kept_number=1
  [ -n "$kept_text" ] || return 0
  while [ -e "$REPLACED_FILES/$1.$kept_number" ]; do kept_number=$((kept_number + 1)); done
  (umask 077 && mkdir -p -- "$REPLACED_FILES" && printf '%s\n' "$kept_text" >"$REPLACED_FILES/$1.$kept_number")
  progress "$1: its previous file is in $REPLACED_FILES/$1.$kept_number"
}
wait_for_node() {                                                     # GATE NODE
  case $1:$2:$WITHOUT$WAIVERS in
    *:controller-*) wait_for_quorum ;;
    # Some replicas never get in sync. The next gate waits for the others.
    rollback-*:broker-*:?*) wait_until "$2 is back" 30 'read its log' is_back "$1" "$2" ;;
    *) wait_in_sync ;;
  esac
  STARTED=
}
is_back() {                                                           # GATE NODE
  for _ in 1 2 3 4; do
    if ask_gate "$1" "$2"; then case $verdict in GO*) ;; *) return 0 ;; esac; fi
    sleep 5
  done
  return 3
}
# Starts the nodes that are down with their files, because no other node may restart before they are back.
down_first() {                                                        # GATE FOLDER NODE HOST NODE HOST ...
  down_gate=$1 down_folder=$2 down_nodes=
  shift 2
  while [ $# -gt 0 ]; do
    if ask_gate "$down_gate" "$1" && [ "${verdict%%:*}" = 'GO (down)' ]; then
      progress "$verdict"
      case $down_gate in rollback-*) progress "note: if $1 is lost, run this step again with WITHOUT=$1" ;; esac
      restart_with "$1" "$2" "$down_folder/$1.properties"
      down_nodes="$down_nodes $1"
    fi
    shift 2
  done
  for down_node in $down_nodes; do wait_for_node "$down_gate" "$down_node"; done
}
# Restarts the controllers with their last files one after the other, the active one last.
active_last() {                                                       # FOLDER NODE HOST NODE HOST ...
  last_folder=$1
  shift
  while [ $# -gt 0 ]; do
    # Without a leader, the gate reports the reason.
    leader=$(kr_brokers quorum status -o name 2>/dev/null) || leader=
    if [ "$1" = "controller-$leader" ]; then set -- "$@" "$1" "$2"; shift 2; fi
    roll finalize "$1" "$2" "$last_folder/$1.properties"
    shift 2
  done
}
take_down() {                                                         # NODE HOST
  is_due rollback-handover "$1" || return 0
  progress "$1: stopping; if its machine is lost, run this step again with WITHOUT=$1"
  stop "$1" "$2"
}
# Prints a node of ZooKeeper and deletes it. A broker that takes over needs an epoch as high as those of the partitions.
delete_znode() {                                                      # GATE PATH
  is_due "$1" "$2" || return 0
  if [ "$1 $2" = 'rollback-handover /controller' ]; then raise_epoch; fi
  zk_quietly get "$2"
  zk_quietly delete "$2"
}
raise_epoch() {
  epoch=$(migrate_zk rollback epoch -o name)
  [ -z "$epoch" ] || zk_quietly set /controller_epoch "$epoch"
}
# Prints a command of the ZooKeeper shell and its result. Its messages about the connection matter only if it fails.
zk_quietly() {
  progress "ZooKeeper: $*"
  zk_output=$(zk "$@" 2>&1) || { zk_code=$?; progress "$zk_output" >&2; return "$zk_code"; }
  zk_output=$(printf '%s\n' "$zk_output" | grep -vE "$ZK_CHATTER") || return 0
  progress "$zk_output"
}
ZK_CHATTER='^(Connecting to |Welcome to |JLine |WATCHER::|WatchedEvent |SLF4J|log4j:|$)| (INFO|DEBUG) '
# Moves the storage of a controller out of the way: the next attempt must not start with its metadata log.
retire() {                                                            # NODE HOST DIRECTORY
  ! uses_systemd || progress "note: so that a reboot does not start $1, run on $2: sudo systemctl disable $(service "$1")"
  is_due rollback-zookeeper "$1" || return 0
  archive "$@" || echo "warning: before the next attempt, delete the storage of $1 on $2 if it still exists: $STORAGE_FILES in $3" >&2
}
STORAGE_FILES='meta.properties, bootstrap.checkpoint and __cluster_metadata-0'
