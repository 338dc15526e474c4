# shellcheck shell=sh
# shellcheck disable=SC2016,SC2154 # Containers expand the quoted words, and select_container sets the variables.
# shellcheck disable=SC2030,SC2031 # The helpers run in the subshells of their callers.
# These functions compare the generated files with the running project. They change nothing, and print what is wrong.

# Prints the result of `docker compose config` for a service. Each line starts with the name of its variable or field.
service_lines() (                                                     # SERVICE PHASE_FOLDER
  merged=$(compose_in "$2" config "$1" </dev/null 2>/dev/null) || exit 1
  printf '%s\n' "$merged" | awk -v service="$1" '
    function key(line) { sub(/^ */, "", line); sub(/:( .*)?$/, "", line); gsub(/["\047]/, "", line); gsub(/ /, "_", line); return line }
    /^[^ ]/ { section = $0; is_own = 0 }
    /^  [^ ]/ { is_own = section == "services:" && key($0) == service; next }
    !is_own { next }
    /^    [^ ]/ { name = field = key($0); if (/:$/) next }
    field == "environment" && /^      [^ ]/ { name = key($0); if (/^ *[^ ]*: null$/) next }
    { print name, ++count[name], $0 }'
)
# Prints the value of a variable. The name without CFG_ takes precedence.
variable_in() {                                                       # LINES NAME
  for variable in "KAFKA_$2" "$container_prefix$2"; do printf '%s\n' "$1" | grep "^$variable 1 "; done |
    sed -n '1s/^[^:]*: *//p' | tr -d "\"'"
}
# Prints the name, the port and the host of each listener. Entries that the container expands are left out.
listeners_in() {                                                      # LINES NAME
  variable_in "$1" "$2" | tr ',' '\n' | sed -n 's|^ *\([A-Za-z0-9_-]*\)://\([][A-Za-z0-9._:-]*\):\([1-9][0-9]*\) *$|\1 \3 \2|p'
}

# Prints the listeners with which a broker is registered in ZooKeeper, one per line.
endpoints_of() {                                                      # NODE
  migrate_zk export 2>/dev/null | grep -F "\"/brokers/ids/${1#broker-}\":" | tr -d "\\\\" | tr '"' '\n' | grep '://'
}
# Prints the TCP sockets of a running service: state, local port, remote address, remote port. The numbers are hexadecimal.
sockets_of() {                                                        # SERVICE
  project exec -T "$1" sh -c 'cat /proc/net/tcp*' 2>/dev/null |
    awk 'split($2, here, ":") == 2 && split($3, there, ":") == 2 { print $4, here[2], there[1], there[2] }' | grep .
}
LISTENING=0A ESTABLISHED=01

# Fails unless a running broker keeps its listeners, and every controller reaches it.
probe_running_broker() (                                              # NODE
  select_container "$1"
  if ! endpoints=$(endpoints_of "$1"); then
    progress "warning: the listeners of $1 are not tested, because its registration in ZooKeeper cannot be read" >&2
    exit 0
  fi
  if ! sockets=$(sockets_of "$container"); then
    [ "$UNSAFE" != 1 ] || exit 0
    echo "cannot read the sockets of the service $container, so its listeners cannot be compared with the generated files"
    echo "hint: docker compose exec $container cat /proc/net/tcp must work; to continue without this test, set UNSAFE=1"
    exit 1
  fi

  moved=$(for files in "$MIGRATION_FILES" "$KRAFT_FILES"; do moved_listeners "$files"; done | sort -u)
  if [ -n "$moved" ]; then
    printf '%s\n' "$moved"
    echo "hint: set ${container_prefix}LISTENERS and ${container_prefix}ADVERTISED_LISTENERS in your Compose file to the values in use,"
    echo "      or apply the file with docker compose up -d --no-deps $container; then run kr migrate prepare $PREPARED_FOLDER"
    exit 1
  fi

  listener=$(sed -n -e 's/^inter\.broker\.listener\.name *= *//p' -e 's/^security\.inter\.broker\.protocol *= *//p' \
    "$MIGRATION_FILES/$1.properties" | head -n 1)
  listener=${listener:-PLAINTEXT}
  if ! address=$(printf '%s\n' "$endpoints" | grep -i "^$listener://"); then
    progress "warning: $1 is registered without the listener $listener, so the access of the controllers is not tested" >&2
    exit 0
  fi
  for controller in $CONTROLLER_NODES; do probe_route "$controller" "$1" "${address#*://}" || exit 1; done
)
# Prints the listeners of a phase that the running broker does not have. It runs in the subshell of probe_running_broker.
moved_listeners() {                                                   # PHASE_FOLDER
  lines=$(service_lines "$container" "$1") || return 0
  listeners_in "$lines" LISTENERS | while read -r name port _; do
    printf '%s\n' "$sockets" | grep -q "^$LISTENING $(printf %04X "$port") " ||
      echo "the generated files would move the listener $name of the service $container to port $port, on which it does not listen now"
  done
  listeners_in "$lines" ADVERTISED_LISTENERS | while read -r name port host; do
    # Without a host, Kafka advertises the name of the container.
    printf '%s\n' "$endpoints" | grep -i "^$name://" | sed 's/$/,/' | grep -qiF -- "${host:+//$host}:$port," ||
      echo "the generated files would advertise $name://$host:$port for the service $container, which is not registered with it now"
  done
}

# Fails unless connections from the container of a controller arrive at a broker. No login is needed: the container
# opens several connections, and they must appear among the sockets of the broker.
probe_route() (                                                       # CONTROLLER BROKER HOST:PORT
  select_container "$2"
  broker=$container
  select_container "$1"
  pipes=$(mktemp -d)
  trap 'rm -rf -- "$pipes"' EXIT
  mkfifo "$pipes/release"

  before=$(sockets_of "$broker") || before=
  # shellcheck disable=SC2094 # This is a named pipe.
  result=$(compose_in "$CONTROLLER_FILES" run --rm --no-deps -T --entrypoint bash "$container" -c "$HOLD_CONNECTIONS" bash \
    "/dev/tcp/$(printf '%s' "${3%:*}" | tr -d '[]')/${3##*:}" <"$pipes/release" 2>/dev/null | observe_connections 3>"$pipes/release")

  case $result:$UNSAFE in
    arrived:* | elsewhere:1) exit 0 ;;
    refused:*) echo "$1 cannot connect to $2 at $3, its address between brokers" ;;
    elsewhere:*)
      echo "$1 reaches another program than $2 at $3, its address between brokers"
      echo 'hint: if that is a proxy which leads to this broker, run this step with UNSAFE=1' ;;
    *) progress "warning: the access of $1 to $2 at $3 could not be tested" >&2; exit 0 ;;
  esac
  echo "hint: advertise the listener between brokers as $broker:PORT, on a network of the controllers; clients can keep their listener"
  echo "hint: apply that with docker compose up -d --no-deps $broker, and run kr migrate prepare $PREPARED_FOLDER"
  exit 1
)
HELD_CONNECTIONS=5
HOLD_CONNECTIONS='command -v timeout >/dev/null || exit; timeout 10 bash -c ": <>\"\$0\"" "$1" || { echo refused; exit; }
  for _ in {1..'$HELD_CONNECTIONS'}; do exec {socket}<>"$1"; done; echo connected; read -r -t 60'
# Reads the report of HOLD_CONNECTIONS, prints the result, and releases the container through descriptor 3.
observe_connections() {
  read -r report || return 0
  [ "$report" = connected ] || { printf '%s\n' "$report"; return; }

  if [ -n "$before" ] && during=$(sockets_of "$broker" 3>&-); then
    printf '%s\n' "$before" -- "$during" | awk -v listening="$LISTENING" -v established="$ESTABLISHED" -v held="$HELD_CONNECTIONS" '
      $0 == "--" { is_during = 1 }
      !is_during { old[$0]; if ($1 == listening) ports[$2]; next }
      $1 == established && ($2 in ports) && !($0 in old) && ++new[$2, $3] == held { has_arrived = 1 }
      END { print has_arrived ? "arrived" : "elsewhere" }'
  fi
  echo >&3
}

# Fails if a port of a controller that does not run yet is in use, on the host or in a network that the controller shares.
probe_ports() (                                                       # NODE
  select_container "$1"
  has_ended "$1" && lines=$(service_lines "$container" "$CONTROLLER_FILES") || exit 0
  addresses=$(listeners_in "$lines" LISTENERS | while read -r _ port host; do echo "${host:-0.0.0.0}/$port"; done | tr -d '[]'
    printf '%s\n' "$lines" | grep -E '^[A-Z_]*(JMX_?PORT|_OPTS|_ARGS) ' | tr -d "\"'" |
      grep -Eo '(JMX_?PORT: |jmxremote(\.rmi)?\.port=|-javaagent:[^ =]*=)[0-9]+' | sed 's|.*[ =]|127.0.0.1/|')

  name=kr-probe-$container-$$
  # shellcheck disable=SC2086 # This is a list of addresses.
  if ! output=$(project run --rm --name "$name" --no-deps -T --service-ports --entrypoint bash "$container" -c \
    'for address; do if timeout 5 bash -c ": <>/dev/tcp/$address" 2>/dev/null; then echo "taken ${address#*/}"; fi; done' bash $addresses 2>&1)
  then
    # Podman keeps a container that never started, and only the engine's own command removes it.
    engine rm -v "$name" >/dev/null 2>&1 || :
    echo "the engine cannot start a container of the service $container: $(printf '%s\n' "$output" | tail -n 1)"
    # Not every engine names the port.
    printf '%s\n' "$lines" | tr -d '"' | sed -n 's/^ports .* published: //p' | while read -r port; do
      echo "hint: if port $port of the host is in use, free it, or run kr migrate prepare $PREPARED_FOLDER --voters ID@HOST:PORT"
    done
    exit 1
  fi
  taken=$(printf '%s\n' "$output" | sed -n 's/^taken / /p' | sort -u | tr -d '\n')
  [ -n "$taken" ] || exit 0
  echo "the service $container cannot start, because these ports are in use on its network:$taken"
  echo "hint: change them in $1.env of each phase, and run kr migrate prepare $PREPARED_FOLDER; for its listener, add --voters ID@HOST:PORT"
  exit 1
)
