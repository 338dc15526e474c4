# shellcheck shell=sh
# shellcheck disable=SC2034,SC2086,SC2317,SC2329 # COMPOSE is a command with its options, and the other parts use these names.
# shellcheck disable=SC2030,SC2031 # The helpers run in the subshells of their callers.
# Time for a controlled shutdown. By default, Compose kills a broker after 10 seconds.
STOP_SECONDS=300
# Your file as kr has read it.
READ_FILE=$PREPARED_FOLDER/compose.read.yml
REPLACED_FILES=$PREPARED_FOLDER/replaced
# Names a service that a step has left stopped, and whether your file describes its old or its new container.
UNFINISHED=$REPLACED_FILES/unfinished

in_project() { COMPOSE_IGNORE_ORPHANS=true $COMPOSE --project-directory "${PROJECT_FILE%/*}/" "$@"; }
own_project() { in_project -f "$PROJECT_FILE" "$@" </dev/null; }
# A tag such as latest may have moved on to a release without ZooKeeper.
apply_to() { own_project up -d --no-deps --pull never -t "$STOP_SECONDS" "$1"; }  # SERVICE
fail() { progress "error: $1" >&2; progress "hint: $2" >&2; exit 1; }  # PROBLEM ADVICE
# Podman loses the exit code of a container that is removed. So its script ends with $REPORT, and succeeds only by that line.
REPORT='echo "exit code $?"'
by_report() { awk '/^exit code 0$/ { is_done = 1 } !/^exit code / { print } END { exit !is_done }'; }

whole_project() { in_project "$@" --profile '*' config </dev/null 2>/dev/null; }
# Prints what is wrong, and fails, unless Compose finds the project that kr has read.
probe_project() (                                                     # SERVICE...
  # Older releases may ignore the tags that remove variables.
  case $($COMPOSE version --short 2>/dev/null | sed 's/^v//') in
    '' | 1.* | 2.?.* | 2.1?.* | 2.2[0-3].* | 2.24.[0-3]) echo 'missing: Docker Compose 2.24.4 or newer (COMPOSE=COMMAND)'; exit 1 ;;
  esac
  own=$(whole_project -f "$PROJECT_FILE") || { own_project --profile '*' config 2>&1; exit 1; }
  cd -- "${PROJECT_FILE%/*}/" || exit 1

  case $IS_DEFAULT_FILE:${COMPOSE_FILE:-$(grep -s '^[^#]*COMPOSE_FILE' .env)} in
    1: | *[:=/\"\']"${PROJECT_FILE##*/}"*) [ "$(whole_project)" = "$own" ] ||
      has_other_files "without -f, Compose merges more files than $PROJECT_FILE" '' ;;
  esac

  label=com.docker.compose.project
  origins=$(own_project ps -a --format "{{.Label \"$label.config_files\"}}|{{.Label \"$label.environment_file\"}}" "$@" 2>/dev/null) ||
    { echo "missing: access to the Docker engine: $(own_project ps 2>&1)"; exit 1; }
  printf '%s\n' "$origins" | sed 's#,[^,|]*/[A-G]-[a-z-]*/compose\.yml##' | sort -u | while IFS='|' read -r files env_files; do
    [ -z "$files" ] || probe_origin "$files" "$env_files" || exit 1
  done
)
# Compares the files from which containers were made with the project in $own.
probe_origin() (                                                      # FILE,FILE... ENV_FILE,ENV_FILE...
  files=$1 env_files=$2
  set --
  set -f
  # A path may contain a comma.
  if [ -f "$env_files" ]; then IFS=; else IFS=,; fi
  for file in $env_files; do
    if [ ! -f "$file" ]; then
      echo "the containers were made with the env file $file, which cannot be read"
      echo "hint: put it back; an empty file is enough if $PROJECT_FILE has all its values"
      exit 1
    fi
    set -- "$@" --env-file "$file"
  done

  IFS=,
  for file in $files; do
    [ -f "$file" ] || { progress "warning: containers were made from $file, which is gone; your file must have its settings" >&2; exit 0; }
    set -- "$@" -f "$file"
  done

  unset IFS
  [ "$(whole_project "$@")" = "$own" ] ||
    has_other_files "the containers were made with $*, but kr has read only $PROJECT_FILE" "$(printf " '%s'" "$@")"
)
has_other_files() {                                                   # PROBLEM OPTIONS
  printf '%s\n' "$1" "hint: merge them: $COMPOSE$2 --profile '*' config >merged.yml" \
    "hint: move the originals to a backup directory, rename merged.yml to ${PROJECT_FILE##*/}, and run kr migrate prepare $PREPARED_FOLDER"
  exit 1
}

# Makes the waits watch services of your file alone. The caller defines wait_for_service.
use_own_file() {
  has_ended() { running=$(own_project ps -q --status running "$1" 2>/dev/null) && [ -z "$running" ]; }
  show_log() { own_project logs --no-color --tail 30 "$1"; }
  (umask 077 && mkdir -p -- "$REPLACED_FILES")
}
refuse_changed_file() {
  fail "$PROJECT_FILE has changed since kr read it, so it was not replaced" "run kr migrate prepare $PREPARED_FOLDER, and this step again"
}
# Replaces your file, which keeps its owner and mode. No signal separates that from the note of the service that needs it.
replace_file() (                                                      # EXPECTED_FILE NEW_FILE [SERVICE]
  cmp -s -- "$1" "$PROJECT_FILE" || refuse_changed_file
  number=1
  while [ -e "$REPLACED_FILES/compose.$number.yml" ]; do number=$((number + 1)); done
  cp -- "$PROJECT_FILE" "$REPLACED_FILES/compose.$number.yml"

  trap '' HUP INT TERM
  cat -- "$2" >"$PROJECT_FILE"
  [ $# = 2 ] || echo "$3 new" >"$UNFINISHED"
  progress "replaced $PROJECT_FILE; the previous one is $REPLACED_FILES/compose.$number.yml"
)
# Starts the unfinished service, and waits for it. An old container may hold the only data, so it is never replaced here.
start_unfinished() {
  [ -s "$UNFINISHED" ] || return 0
  read -r unfinished state <"$UNFINISHED"
  case $state in
    # After Ctrl-C, it may still be shutting down.
    old) own_project stop -t "$STOP_SECONDS" "$unfinished"; own_project start "$unfinished" ;;
    *) rm -f -- "$REPLACED_FILES"/*.filling; apply_to "$unfinished" ;;
  esac

  STARTED="$unfinished localhost"
  wait_for_service "$unfinished"
  rm -- "$UNFINISHED"
}
