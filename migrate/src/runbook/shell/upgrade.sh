# shellcheck shell=sh
# shellcheck disable=SC2034,SC2086,SC2153,SC2154 # The other parts set and use these names, and some are lists.
# Prints the path of your file after a number of changes.
version() { if [ "$1" = 0 ]; then printf '%s\n' "$READ_FILE"; else printf '%s\n' "$PREPARED_FOLDER/upgrade/$1.yml"; fi; }
is_broker() { case " $BROKER_SERVICES " in *" $1 "*) ;; *) return 1 ;; esac; }
show_problems() { :; }

# Leads from the advertised address of each broker to its published port, or else to its container.
address_rules() {
  printf '%s\n' "$BROKER_LISTENERS" | while read -r broker port advertised; do
    address=$(own_project port "$broker" "$port" 2>/dev/null | sed '/^[1-9]/!s/.*:/127.0.0.1:/' | grep -m 1 ':[1-9][0-9]*$') ||
      address=$(engine inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}' \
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

# The Compose file proves nothing, because somebody may have put an old one back.
has_migrated_broker() {
  # shellcheck disable=SC2016 # The container expands the variables.
  modes='echo $KAFKA_PROCESS_ROLES $KAFKA_ZOOKEEPER_METADATA_MIGRATION_ENABLE $KAFKA_CFG_PROCESS_ROLES $KAFKA_CFG_ZOOKEEPER_METADATA_MIGRATION_ENABLE'
  for broker in $BROKER_SERVICES; do own_project exec -T "$broker" sh -c "$modes" 2>/dev/null || true; done | grep -Eq 'broker|true'
}

begin_step() {                                                        # STEP
  case $1 in
    services|protocol) step=$1 ;;
    *) echo 'usage: sh FILE STEP, with STEP one of services protocol' >&2; exit 2 ;;
  esac
  take_lock
  [ -w "$PROJECT_FILE" ] || fail "cannot write $PROJECT_FILE, so nothing was changed" 'run this step as its owner'
  probe_project $BROKER_SERVICES || fail 'the project has the problems above, so nothing was changed' 'solve them, and run this step again'
  ! has_migrated_broker || fail 'the migration has begun, so nothing was changed' "see kr migrate status $PREPARED_FOLDER"
  use_own_file
  remove_copiers || fail "cannot remove the container $copier of an interrupted copy" "run docker rm -f $copier, and this step again"
  take_back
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
  service=$1 copies='' for_volumes=0 for_archives=0
  progress "$service: $2"
  [ "$(own_project ps -q --status running "$service" | grep -c .)" = 1 ] ||
    fail "the service $service needs exactly one running container, so it was not changed" \
      'start it with docker compose start, or set COMPOSE_PROJECT_NAME; each broker needs a service of its own'
  [ -z "$3" ] || in_project -f "$next_file" pull --policy missing "$service" </dev/null ||
    fail "the image $3 is not available, so $service was not changed" 'pull or load it, and run this step again'
  container_host=$(own_project exec -T "$service" cat /etc/hostname)
  old_container=$(containers_of "$service")

  [ "$UNSAFE" = 1 ] || wait_for_cluster 5
  trap recover EXIT
}
containers_of() { own_project ps -a --format "$IS_ONE_OFF|{{.Name}}:{{.ID}}" "$1" | sed '/^True|/d; s/^[^|]*|//'; }  # SERVICE
stop_service() {
  note_unfinished "$service" old "$old_container"
  # ZooKeeper needs no clean shutdown, and some of its images ignore the signal.
  if is_broker "$service"; then own_project stop -t "$STOP_SECONDS" "$service"; else own_project stop "$service"; fi
}
finish_change() {
  replace_file "$(version "$applied")" "$next_file" "$service" "$old_container"
  applied=$((applied + 1))
  resume_unfinished || fail "the new container of $service did not start" 'solve the problem above, and run this step again'
  trap - EXIT
  start_unfinished
}

# Restores your file unless the old container has been replaced. It could otherwise be started, and get ahead of the copy.
take_back() {
  [ -s "$UNFINISHED" ] || return 0
  read -r unfinished state container number <"$UNFINISHED"
  [ "$state" = new ] && [ -n "$container" ] && [ "$(containers_of "$unfinished")" = "$container" ] || return 0
  previous=$REPLACED_FILES/compose.$number.yml
  for known in "$previous" "$PREPARED_FOLDER"/upgrade/*.yml ''; do
    [ -n "$known" ] || fail "$PROJECT_FILE was edited during the change of $unfinished" \
      "do not run docker compose up, which may use an outdated copy: save your edits, put $previous back, and run this step again"
    ! cmp -s -- "$known" "$PROJECT_FILE" || break
  done
  cat -- "$previous" >"$PROJECT_FILE" && note_unfinished "$unfinished" old "$container" &&
    progress "restored $PROJECT_FILE, because $unfinished still has its old container"
}
# Leaves the service running after a failure or a signal. The terminal may be gone, and Compose ends if it cannot write.
recover() {
  trap '' HUP INT PIPE TERM
  set +e
  remove_copiers
  [ -s "$UNFINISHED" ] || return 0
  take_back
  read -r _ state _ <"$UNFINISHED"
  if [ "$state" = old ]; then discard_copies; data='its old data'; else data='the new settings'; fi

  progress "$service: starting it with $data"
  output=$(resume_unfinished 2>&1) && { revive_brokers; return 0; }
  progress "$output" >&2
  progress "error: $service is stopped" >&2
  progress 'hint: solve the problem above, and run this step again' >&2
}
# A full disk also ends the other brokers. They all ran before the change, unless its wait was skipped.
revive_brokers() {
  for broker in $BROKER_SERVICES; do
    if [ "$UNSAFE" = 1 ] || [ "$broker" = "$service" ] || ! has_ended "$broker"; then continue; fi
    progress "$broker: it has ended too; starting it in 30 s, when its session with ZooKeeper has expired"
    sleep 30
    output=$(own_project start "$broker" 2>&1) || progress "$output" >&2
  done
}
