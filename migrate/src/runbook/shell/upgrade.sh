# shellcheck shell=sh
# shellcheck disable=SC2016,SC2034,SC2086 # Containers expand the quoted words, the other parts use these names, and some are lists.
# Prints the path of your file after a number of changes.
version() { if [ "$1" = 0 ]; then printf '%s\n' "$READ_FILE"; else printf '%s\n' "$PREPARED_FOLDER/upgrade/$1.yml"; fi; }
is_broker() { case " $BROKER_SERVICES " in *" $1 "*) ;; *) return 1 ;; esac; }
show_problems() { :; }

# Leads from the advertised address of each broker to its published port, or else to its container.
address_rules() {
  printf '%s\n' "$BROKER_LISTENERS" | while read -r broker port advertised; do
    address=$(own_project port "$broker" "$port" 2>/dev/null | sed '/^[1-9]/!s/.*:/127.0.0.1:/' | grep -m 1 ':[1-9][0-9]*$') ||
      address=$(${COMPOSE%[ -]compose*} inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}' \
        "$(own_project ps -q "$broker" 2>/dev/null)" 2>/dev/null | sed -n "s/^\([0-9][0-9.]*\).*/\1:$port/p")
    printf '%s\n' "$advertised=${address:-$advertised}"
  done | paste -s -d , -
}
# This is the gate of each restart, and the test of its result.
wait_for_cluster() {                                                  # [MINUTES]
  minutes=${1:-30}
  set -- $BROKER_SERVICES
  ADDRESS_MAP=$(address_rules)
  BROKERS=$(printf '%s\n' "$ADDRESS_MAP" | sed 's/=[^,]*//g')
  wait_until 'every broker answers, and all replicas are in sync' "$minutes" \
    'read the logs of the brokers; if only these changes can repair the cluster, set UNSAFE=1, which restarts without this wait' \
    kr_brokers wait --for "brokers=$#" --for isr-full
}
wait_for_service() {                                                  # SERVICE
  # A broker that stops before it has reconnected to ZooKeeper leaves its registration behind, and then does not start.
  if ! is_broker "$1" || [ "$UNSAFE" = 1 ]; then
    progress 'waiting 30 s for the sessions with ZooKeeper'
    sleep 30
    require_running
  fi
  [ "$UNSAFE" = 1 ] || wait_for_cluster
}

begin_step() {                                                        # STEP
  case $1 in
    services|protocol) step=$1 ;;
    *) echo 'usage: sh FILE STEP, with STEP one of services protocol' >&2; exit 2 ;;
  esac
  take_lock
  [ -w "$PROJECT_FILE" ] || fail "cannot write $PROJECT_FILE, so nothing was changed" 'run this step as its owner'
  probe_project $BROKER_SERVICES || fail 'the project has the problems above, so nothing was changed' 'solve them, and run this step again'
  ! own_project ps -a --format '{{.Labels}}' $BROKER_SERVICES | grep -Eq '/(C-brokers|F-dual-write)/compose\.yml' ||
    fail 'the migration has begun, so nothing was changed' "see kr migrate status $PREPARED_FOLDER"
  use_own_file
  start_unfinished

  applied=0
  until cmp -s -- "$(version "$applied")" "$PROJECT_FILE"; do
    applied=$((applied + 1))
    [ -e "$(version "$applied")" ] || refuse_changed_file
  done
}
# Succeeds if a change is due. Ends the script at the first one of another step.
is_next() {                                                           # STEP NUMBER
  [ "$2" -gt "$applied" ] || return 1
  next_file=$(version "$2")
  case $step:$1 in
    protocol:services) fail 'the services are not upgraded yet' "run sh $0 services first" ;;
    services:protocol) progress "next: when the cluster works well, run sh $0 protocol; that rules out a downgrade"; exit 0 ;;
  esac
}
end_step() {
  [ "$UNSAFE" != 1 ] || wait_for_cluster
  progress "next: $NEXT_COMMAND"
}

begin_change() {                                                      # SERVICE PURPOSE NEW_IMAGE
  service=$1
  progress "$service: $2"
  [ "$(own_project ps -q --status running "$service" | grep -c .)" = 1 ] ||
    fail "the service $service needs exactly one running container, so it was not changed" \
      'start it with docker compose start, or set COMPOSE_PROJECT_NAME; each broker needs a service of its own'
  [ -z "$3" ] || in_project -f "$next_file" pull --policy missing "$service" </dev/null ||
    fail "the image $3 is not available, so $service was not changed" 'pull or load it, and run this step again'
  container_host=$(own_project exec -T "$service" cat /etc/hostname)

  [ "$UNSAFE" = 1 ] || wait_for_cluster 5
  echo "$service old" >"$UNFINISHED"
  trap 'progress "$service: starting it again"; start_unfinished' EXIT
  # ZooKeeper needs no clean shutdown, and some of its images ignore the signal.
  if is_broker "$service"; then own_project stop -t "$STOP_SECONDS" "$service"; else own_project stop "$service"; fi
}
# Runs a script as root, with the volumes of the next container and perhaps a backup.
as_root() {                                                           # BACKUP SCRIPT ARGUMENT...
  mounted=$1 script=$2
  shift 2
  in_project -f "$next_file" run --rm --no-deps -T --user 0 ${mounted:+-v "$mounted:/backup:ro,z"} --entrypoint sh "$service" \
    -c "(set -e; $script); $REPORT" sh "$@" </dev/null | by_report
}
copy_data() {                                                         # VOLUME FROM TO MOUNT OWNER
  case $2 in *-HOSTNAME) from=${2%HOSTNAME}$container_host ;; *) from=$2 ;; esac
  backup=$REPLACED_FILES/$1-$(date +%Y%m%d-%H%M%S)
  progress "$service: copying $from into the volume $1; a backup stays in $backup"
  mkdir -- "$backup"
  own_project cp "$service:$from/." "$backup"
  ! is_broker "$service" || [ -e "$backup/meta.properties" ] ||
    fail "$from of $service has no meta.properties" 'make your file name the log directory of the running container'

  # Only the remains of an interrupted copy may be deleted.
  [ -e "$REPLACED_FILES/$1.filling" ] || as_root '' 'mkdir -p "$1"; grep -rq "" "$1" && exit 1; [ $? = 1 ]' "$3" ||
    fail "the volume $1 cannot be used, or already has data" 'see docker volume ls; remove it if nobody needs it, and run this step again'
  : >"$REPLACED_FILES/$1.filling"
  as_root "$backup" 'mkdir -p "$1"; rm -rf "$1"/* "$1"/.[!.]*; cp -a /backup/. "$1"; chown -R "$3" "$2"' "$3" "$4" "$5" ||
    fail "cannot copy the data into the volume $1" 'check the free space, and run this step again'
}
keep_data() {                                                         # DIRECTORY NEW_OWNER
  # A volume that was only added to the file is still empty.
  as_root '' 'test -e "$1/meta.properties" || test -d "$1/version-2" || test -d "$1/data/version-2"' "$1" ||
    fail "the volume at $1 lacks the data of $service" 'make your file name the volumes of the running container'
  [ -z "$2" ] || as_root '' 'chown -R "$2" "$1"' "$1" "$2"
}
finish_change() {
  replace_file "$(version "$applied")" "$next_file" "$service"
  applied=$((applied + 1))
  trap - EXIT
  start_unfinished
}
