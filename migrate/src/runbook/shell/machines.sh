# shellcheck shell=sh
# These functions change the machines, with ssh and systemd. NODE is a name such as broker-1, HOST is the machine that it
# runs on. Brokers and controllers have separate files and services, so they can share a machine.
settings() { case $1 in controller-*) for_node "$1" "$CONTROLLER_SETTINGS" ;; *) for_node "$1" "$BROKER_SETTINGS" ;; esac; }
service()  { case $1 in controller-*) for_node "$1" "$CONTROLLER_SERVICE" ;; *) for_node "$1" "$BROKER_SERVICE" ;; esac; }
for_node() {                                                          # NODE PATH-OR-NAME
  case $2 in
    *'{id}'*) printf '%s\n' "$2" | sed "s/{id}/${1#*-}/g" ;;
    *.properties) printf '%s\n' "${2%.properties}$(suffix "$1").properties" ;;
    *) printf '%s\n' "$2$(suffix "$1")" ;;
  esac
}
# Nodes with the same role on one machine have their ids in the names of their files and services.
suffix()  { case " ${COLOCATED_NODES:-} " in *" $1 "*) echo "-${1#*-}" ;; esac; }

start()   { start_with start "$1" "$2"; }                             # NODE HOST
# stop and restart must return only after the old process has ended: until then all replicas look in sync, and the next
# broker would restart at the same time.
stop()    { run_as "$2" root systemctl stop "$(service "$1")"; }      # NODE HOST
restart() { start_with restart "$1" "$2"; }                           # NODE HOST
# Starts a service, and notes its count of automatic restarts. systemd keeps the count of a service that was waiting for one.
start_with() {                                                        # start|restart NODE HOST
  run_as "$3" root systemctl "$1" "$(service "$2")" || return
  RESTART_COUNTS="$RESTART_COUNTS $2=$(restart_count "$2" "$3")"
}
RESTART_COUNTS=
# Prints nothing if the count cannot be read.
restart_count() { on "$2" systemctl show -p NRestarts "$(service "$1")" 2>/dev/null | sed -n 's/^NRestarts=//p'; }   # NODE HOST

# Installs the file of a node. An existing file keeps its owner and mode. The group of the service's user can read a new one.
put() (                                                               # NODE HOST FILE
  user=$(acting_user "$1" "$2")
  file=$(settings_in_use "$1" "$2") || { progress "error: cannot read the service of $1 on $2" >&2; exit 1; }
  writer=$(writer_of "$2" "$user" "$file") || { progress "error: cannot write $file on $2" >&2; exit 1; }
  # The size shows that the whole file has arrived, before the old one is overwritten.
  # shellcheck disable=SC2016 # The machine expands these words.
  install='set -e; new=$(mktemp); trap "rm -f $new" EXIT; cat >"$new"; [ $(wc -c <"$new") -eq $3 ];'
  # shellcheck disable=SC2016
  create='[ -e "$1" ] || { umask 022; mkdir -p "${1%/*}"; umask 027; : >"$1"; chgrp "$(id -gn "$2")" "$1"; };'
  run_as "$2" "$writer" sh -c "$install $create cat \"\$new\" >\"\$1\"" sh "$file" "$user" "$(wc -c <"$3")" <"$3"
)
# Prints the file that a node has now, or nothing if it has none.
fetch() {                                                             # NODE HOST
  has_ssh "$2" || return 0
  fetched_path=$(settings_in_use "$1" "$2") || return
  # shellcheck disable=SC2016 # The machine expands these words.
  run_as "$2" "$(acting_user "$1" "$2")" sh -c 'test ! -e "$1" || cat "$1"' sh "$fetched_path"
}
# Creates the directories of a controller, and formats its storage.
format() (                                                            # NODE HOST CLUSTER_ID VERSION
  user=$(acting_user "$1" "$2") unit=$(unit_of "$1" "$2")
  for directory in "$(storage "$1")" "$(unit_variable "$unit" LOG_DIR)"; do
    [ -z "$directory" ] || make_directory "$2" "$user" "$directory" || exit 1
  done
  storage_tool "$2" "$user" "$unit" format --cluster-id="$3" --release-version "$4" -c "$(settings_in_use "$1" "$2")"
)
# Renames the directory of a stopped controller, unless it also has other data, such as that of ZooKeeper or a broker.
archive() (                                                           # NODE HOST DIRECTORY
  has_ssh "$2" || exit 1
  user=$(acting_user "$1" "$2")
  run_as "$2" "$user" grep -qsx "node.id=${1#controller-}" "$3/meta.properties" || exit 1
  names=$(run_as "$2" "$user" ls -- "$3") || exit 1
  other=$(printf '%s\n' "$names" | grep -Evx 'meta\.properties.*|bootstrap\.checkpoint|__cluster_metadata-0|lost\+found' | head -n 1)
  [ -z "$other" ] || { progress "error: $3 on $2 was not moved: $other in it does not belong to $1" >&2; exit 1; }
  writer=$(writer_of "$2" "$user" "${3%/*}/") || exit 1
  run_as "$2" "$writer" mv -- "$3" "$3.rolled-back-$(date +%Y%m%d-%H%M%S)"
)
# Succeeds if a service has ended since this script started it, even if systemd has restarted it.
has_ended() {                                                         # NODE HOST
  ! is_own 'start|restart' || return 1
  case $(on "$2" systemctl is-active "$(service "$1")" 2>/dev/null) in failed | inactive | activating) return 0 ;; esac
  count_at_start=$(printf '%s\n' "$RESTART_COUNTS" | sed -n "s/.* $1=\([0-9]*\).*/\1/p")
  count_now=$(restart_count "$1" "$2")
  [ -n "$count_at_start" ] && [ -n "$count_now" ] && [ "$count_now" -gt "$count_at_start" ]
}
# Prints the end of the log of a node. Without sudo for it, the login may still be allowed to read the journal.
show_log() {                                                          # NODE HOST
  set -- "$2" journalctl --no-pager -o cat -n 30 -u "$(service "$1")"
  log_host=$1
  shift
  run_as "$log_host" root "$@" 2>/dev/null || on "$log_host" "$@"
}

# Runs a command on a machine, as the user of the login.
on() (                                                                # HOST COMMAND...
  host=${SSH_USER:+$SSH_USER@}$1 line=
  shift
  for word; do
    case $word in '' | *[!A-Za-z0-9_./=:@-]*) word=$(remote "$word") ;; esac
    line="$line${line:+ }$word"
  done
  ssh -- "$host" "$line"
)
# Runs a command on a machine as a user, with sudo unless the login is that user or root.
run_as() (                                                            # HOST USER COMMAND...
  host=$1
  shift
  # shellcheck disable=SC2016 # The machine expands these words.
  switch='cd /; u=$1; shift; case $(id -un) in "$u") ;; root) set -- runuser -u "$u" -- "$@" ;; *) set -- sudo -n -u "$u" "$@" ;; esac'
  on "$host" sh -c "$switch; exec \"\$@\"" sh "$@"
)
# Quotes a word for the shell that ssh starts.
remote()  { printf '%s\n' "$1" | sed -e "s/'/'\"'\"'/g" -e "1s/^/'/" -e "\$s/\$/'/"; }

# Prints the user of a node's service. A service without one runs as root.
service_user() (                                                      # NODE HOST
  user=${SERVICE_USER:-$(unit_values "$(unit_of "$1" "$2")" User | tail -n 1)}
  printf '%s\n' "${user:-root}"
)
# Prints the user of the service, or that of the login if it cannot act as that user.
acting_user() (                                                       # NODE HOST
  user=$(service_user "$1" "$2")
  if run_as "$2" "$user" true >/dev/null 2>&1; then printf '%s\n' "$user"; else on "$2" id -un; fi
)
# Prints the user who can write or create a path: this one, or else root.
writer_of() (                                                         # HOST USER PATH
  for user in "$2" root; do
    if can_write "$1" "$user" "$3"; then printf '%s\n' "$user"; exit 0; fi
  done
  exit 1
)
can_write() {                                                         # HOST USER PATH
  # shellcheck disable=SC2016 # The machine expands these words.
  run_as "$1" "$2" sh -c 'until test -e "$1"; do set -- "$(dirname "$1")"; done; test -w "$1"' sh "$3" >/dev/null 2>&1
}
# Creates a directory that a user can write to. Root hands over a new or an empty one, such as a fresh mount point.
make_directory() {                                                    # HOST USER DIRECTORY
  if can_write "$@"; then run_as "$1" "$2" mkdir -p -- "$3"; return; fi
  # shellcheck disable=SC2016 # The machine expands these words.
  run_as "$1" root sh -c 'umask 022; mkdir -p "$1" && test -z "$(ls -A "$1" | grep -vx lost+found)" && chown "$2:" "$1"' sh "$3" "$2" ||
    { echo "$3 on $1 has files, and user $2 cannot write to it"; return 1; }
}
# Runs kafka-storage.sh with the Java of the service. Confluent Platform names its tools without .sh.
storage_tool() (                                                      # HOST USER UNIT ARGUMENTS...
  host=$1 user=$2 java_home=$(unit_variable "$3" JAVA_HOME)
  shift 3
  # shellcheck disable=SC2016 # The machine expands these words.
  tool=$(on "$host" sh -c 'PATH=$1/bin:$PATH; command -v kafka-storage.sh || command -v kafka-storage' sh "$REMOTE_KAFKA_HOME") || :
  run_as "$host" "$user" env ${java_home:+"JAVA_HOME=$java_home"} "${tool:-$REMOTE_KAFKA_HOME/bin/kafka-storage.sh}" "$@"
)

# Succeeds if the file in FUNCTIONS defines a function whose name matches a regular expression.
is_own() { [ -n "${FUNCTIONS:-}" ] && grep -Eq "^([^#]*[^#[:alnum:]_])?($1) *[({]" -- "$FUNCTIONS"; }
# Succeeds if the functions above manage the nodes.
uses_systemd() { [ -z "${HAS_CONTAINERS:-}" ] && ! is_own 'put|restart'; }
# Fails if you manage the nodes with your own functions, and ssh does not reach them.
has_ssh() {                                                           # HOST
  ! is_own 'put|restart' || ssh -o BatchMode=yes -o ConnectTimeout=10 -- "${SSH_USER:+$SSH_USER@}$1" true >/dev/null 2>&1
}
