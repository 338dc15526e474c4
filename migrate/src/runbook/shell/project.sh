# shellcheck shell=sh
# shellcheck disable=SC2034,SC2086,SC2317,SC2329 # COMPOSE is a command with its options, and the other parts use these names.
# shellcheck disable=SC2030,SC2031 # The helpers run in the subshells of their callers.
# Time for a controlled shutdown. By default, Compose kills a broker after 10 seconds.
STOP_SECONDS=300
# Your file as kr has read it.
READ_FILE=$PREPARED_FOLDER/compose.read.yml
REPLACED_FILES=$PREPARED_FOLDER/replaced
# Has the service of an unfinished step and its state: old or new for the container that your file describes, or started.
# The old container and the number of the previous file may follow.
UNFINISHED=$REPLACED_FILES/unfinished
LABEL=com.docker.compose
IS_ONE_OFF="{{.Label \"$LABEL.oneoff\"}}"

in_project() { COMPOSE_IGNORE_ORPHANS=true $COMPOSE --project-directory "${PROJECT_FILE%/*}/" "$@"; }
own_project() { in_project -f "$PROJECT_FILE" "$@" </dev/null; }
engine() { ${COMPOSE%[ -]compose*} "$@" </dev/null; }
# A tag such as latest may have moved on to a release without ZooKeeper.
apply_to() { own_project up -d --no-deps --pull never -t "$STOP_SECONDS" "$1"; }  # SERVICE
fail() { progress "error: $1" >&2; progress "hint: $2" >&2; exit 1; }  # PROBLEM ADVICE
# Podman loses the exit code of a container that is removed. So its script ends with $REPORT, and succeeds only by that line.
REPORT='echo "exit code $?"'
by_report() {                                                         # [NUMBER_OF_REPORTS]
  awk -v due="${1:-1}" '/^exit code 0$/ { due-- } !/^exit code / { print } END { exit due != 0 }'
}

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

  label=$LABEL.project
  origins=$(own_project ps -a --format "$IS_ONE_OFF|{{.Label \"$label.config_files\"}}|{{.Label \"$label.environment_file\"}}" "$@" 2>/dev/null) ||
    { echo "missing: access to the Docker engine: $(own_project ps 2>&1)"; exit 1; }
  # A container of `run` is no node. Scripts of earlier folders have added a file of their phase.
  printf '%s\n' "$origins" | sed '/^True|/d; s#,[^,|]*/[A-G]-[a-z-]*/compose\.yml##' | sort -u | while IFS='|' read -r _ files env_files; do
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
# A full disk leaves the previous note.
note_unfinished() { printf '%s\n' "$*" >"$UNFINISHED.new" && mv -- "$UNFINISHED.new" "$UNFINISHED"; }  # SERVICE STATE [WORD...]
# Replaces your file, which keeps its owner and mode.
replace_file() (                                                      # EXPECTED_FILE NEW_FILE [SERVICE OLD_CONTAINER]
  cmp -s -- "$1" "$PROJECT_FILE" || refuse_changed_file
  number=1
  while [ -e "$REPLACED_FILES/compose.$number.yml" ]; do number=$((number + 1)); done
  previous=$REPLACED_FILES/compose.$number.yml
  cp -- "$PROJECT_FILE" "$previous" || exit 1

  trap '' HUP INT PIPE TERM
  [ $# = 2 ] || note_unfinished "$3" new "${4:--}" "$number" || exit 1
  cat -- "$2" >"$PROJECT_FILE" || { cat -- "$previous" >"$PROJECT_FILE"; fail "cannot write $PROJECT_FILE" "its content is in $previous"; }
  progress "replaced $PROJECT_FILE; the previous one is $previous" || :
)
# Starts the unfinished service. An old container may hold the only data, so it is never replaced here.
resume_unfinished() {
  read -r unfinished state _ <"$UNFINISHED"
  case $state in
    # After Ctrl-C, it may still be shutting down.
    old) own_project stop -t "$STOP_SECONDS" "$unfinished" || :; own_project start "$unfinished" ;;
    new) apply_to "$unfinished" && rm -f -- "$REPLACED_FILES"/*.filling ;;
    *) ! has_ended "$unfinished" || own_project start "$unfinished" ;;
  esac || return 1
  note_unfinished "$unfinished" started || :
}
# Also waits for it.
start_unfinished() {
  [ -s "$UNFINISHED" ] || return 0
  resume_unfinished
  STARTED="$unfinished localhost"
  wait_for_service "$unfinished"
  rm -- "$UNFINISHED"
}
