# shellcheck shell=sh
# Adapt these functions to your machines. NODE is a name such as broker-1, HOST is the machine that it runs on. Brokers
# and controllers have separate files and services, so they can share a machine.
settings() { case $1 in controller-*) echo "/etc/kafka/controller$(suffix "$1").properties" ;; *) echo "/etc/kafka/server$(suffix "$1").properties" ;; esac; }
service()  { case $1 in controller-*) echo "kafka-controller$(suffix "$1")" ;; *) echo "$BROKER_SERVICE$(suffix "$1")" ;; esac; }
# Nodes with the same role on one machine have their ids in the names of their files and services.
suffix()  { case " ${COLOCATED_NODES:-} " in *" $1 "*) echo "-${1#*-}" ;; esac; }
put()     { scp -- "$3" "$2:$(settings "$1")"; }                      # NODE HOST FILE
start()   { ssh -- "$2" sudo systemctl start "$(service "$1")"; }     # NODE HOST
# stop and restart must return only after the old process has ended: until then all replicas look in sync, and the next
# broker would restart at the same time.
stop()    { ssh -- "$2" sudo systemctl stop "$(service "$1")"; }      # NODE HOST
restart() { ssh -- "$2" sudo systemctl restart "$(service "$1")"; }   # NODE HOST
format()  {                                                           # NODE HOST CLUSTER_ID VERSION
  storage_tool=kafka-storage.sh
  # Confluent Platform names its tools without .sh.
  ssh -- "$2" command -v "$storage_tool" >/dev/null || storage_tool=kafka-storage
  ssh -- "$2" "$storage_tool" format --cluster-id="$(remote "$3")" --release-version "$(remote "$4")" -c "$(settings "$1")"
}
# Prints the file that a node has now. If you define your own put or restart, define fetch and probe too.
fetch() {                                                             # NODE HOST
  uses_ssh || { progress "warning: without a function fetch, the file of $1 is neither compared nor kept" >&2; return 0; }
  ssh -- "$2" test ! -e "$(settings "$1")" '||' cat "$(settings "$1")"
}
# Fails unless the functions above can do their work. It changes nothing.
probe() {                                                             # NODE HOST start|restart|stop
  uses_ssh || { progress "warning: without a function probe, the access to $1 is not tested" >&2; return 0; }
  probe_file=$(settings "$1") probe_service=$(service "$1")
  require_on "$2" 'a login with ssh' true &&
    require_on "$2" "the service $probe_service" systemctl cat "$probe_service" &&
    require_on "$2" "sudo for systemctl $3" sudo -n -l systemctl "$3" "$probe_service" &&
    case $3 in
      restart) require_on "$2" "write access to $probe_file" test -w "$probe_file" ;;
      start)
        require_on "$2" "write access to $probe_file" test -w "$probe_file" '||' test -w "${probe_file%/*}" &&
          require_on "$2" 'kafka-storage.sh on the path' command -v kafka-storage.sh '||' command -v kafka-storage ;;
    esac
}
require_on() {                                                        # HOST DESCRIPTION COMMAND...
  required_host=$1 required=$2
  shift 2
  ssh -- "$required_host" "$@" >/dev/null || { progress "missing on $required_host: $required" >&2; return 1; }
}
uses_ssh() { [ -z "${FUNCTIONS:-}" ] || ! grep -Eq '^([^#]*[^#[:alnum:]_])?(put|restart) *[({]' -- "$FUNCTIONS"; }
# Renames the directory of a stopped controller. If you define your own put or restart, define it too.
archive() {                                                           # NODE HOST DIRECTORY
  uses_ssh && ssh -- "$2" grep -qx "node.id=${1#controller-}" "$(remote "$3/meta.properties")" '&&' \
    mv -- "$(remote "$3")" "$(remote "$3.rolled-back-$(date +%Y%m%d-%H%M%S)")"
}
# Quotes a word for the shell that ssh starts.
remote()  { printf '%s\n' "$1" | sed -e "s/'/'\"'\"'/g" -e "1s/^/'/" -e "\$s/\$/'/"; }
