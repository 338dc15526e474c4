# shellcheck shell=sh
# shellcheck disable=SC2016,SC2034,SC2154 # Containers expand the quoted words, and the other parts set and use these names.
# The data streams from the old container into the new volume, so the engine need not see this folder.
# In replaced/, VOLUME.filling marks a copy that is not in use yet, and VOLUME.old or VOLUME.tar keeps track of the old data.

# Runs a script as root, with the volumes of the next container.
next_container() {                                                    # SCRIPT ARGUMENT...
  script=$1
  shift
  in_project -f "$next_file" run --rm --no-deps -T --user 0 --cap-add=CHOWN --cap-add=DAC_OVERRIDE --cap-add=FOWNER \
    ${with_ports:+--service-ports} --entrypoint sh "$service" -c "(set -e; $script); $REPORT" sh "$@"
}
as_root() { next_container "$@" </dev/null | by_report; }             # SCRIPT ARGUMENT...
# Feeds the output of a command to such a script. Both must succeed.
stream() {                                                            # COMMAND SCRIPT ARGUMENT...
  producer=$1
  shift
  { { if "$producer"; then echo 'exit code 0' >&3; fi; } | next_container "$@"; } 3>&1 | by_report 2
}
read_container() { own_project cp "$service:$from/." -; }
read_archive() { cat -- "$kept.tar"; }

EMPTY='rm -rf "$1"/* "$1"/.[!.]*'
# On a full disk, no other container could start to remove the remains.
EXTRACT='tar -x -f - --numeric-owner -C "$1" || { '$EMPTY'; exit 1; }'
COMPARE='list() { tar -x -f - --to-command "echo \"\$(cksum) /\${TAR_FILENAME#./}\""; }
  source=$(list); copy=$(tar -c -f - -C "$1" . | list)
  differences=$(printf "%s\n" "$source" "$copy" | LC_ALL=C sort | uniq -u)
  [ -z "$differences" ] || { echo "checksum, size and name of files that differ:"; echo "$differences" | head -n 6; exit 1; }'
# The user of the image may have to write to the directories above, which can contain mounts of the host.
HAND_OVER='chown -R "$3" "$1"; while [ "${#1}" -gt "${#2}" ]; do set -- "${1%/*}" "$2" "$3"; chown "$3" "$1"; done'

# Removes the containers that an interrupted run has left. They outlive their client.
remove_copiers() {
  for copier in $(own_project ps -a --format "$IS_ONE_OFF|{{.Label \"$LABEL.project.config_files\"}}|{{.Name}}" 2>/dev/null |
    grep '^True|' | grep -F "|$PREPARED_FOLDER/upgrade/" | sed 's/.*|//'); do
    # It may be ending by itself.
    engine rm -f -v "$copier" >/dev/null 2>&1 || { sleep 5; ! own_project ps -a --format '{{.Name}}' | grep -Fqx -- "$copier"; } || return 1
  done
}

# Succeeds if the volume has an interrupted copy that the same container can replace. Earlier scripts left the mark empty.
has_remains() { [ -e "$kept.filling" ] && { [ ! -s "$kept.filling" ] || [ "$(cat -- "$kept.filling")" = "$old_container" ]; }; }
select_copy() {                                                       # VOLUME FROM
  case $2 in *-HOSTNAME) from=${2%HOSTNAME}$container_host ;; *) from=$2 ;; esac
  kept=$REPLACED_FILES/$1
  # The innermost volume or directory of the host around the data. Without one, the data would end with its container.
  home=$(engine inspect -f '{{range .Mounts}}{{.Destination}}/|{{or .Name .Source}}{{println}}{{end}}' "${old_container%:*}" 2>/dev/null |
    LC_ALL=C sort -t '|' -k 1,1 | FROM=$from/ awk -F '|' 'NF == 2 && index(ENVIRON["FROM"], $1) == 1 { home = $2 } END { print home }')
  if has_remains; then claim=$EMPTY; else claim='grep -rq "" "$1" && exit 3; [ $? = 1 ]'; fi
  claim='mkdir -p "$1"; '$claim
}
refuse_volume() {                                                     # VOLUME
  fail "the volume $1 cannot be used, or already has data" 'see docker volume ls; remove it if nobody needs it, and run this step again'
}
# Prints the size and the free space in the output of df, in KiB.
disk_in() { printf '%s\n' "$1" | sed -n 's/.* \([0-9][0-9]*\)  *[0-9][0-9]*  *\([0-9][0-9]*\)  *[0-9]*% .*/\1 \2/p'; }
size_of_data() { own_project exec -T --user 0 "$service" du -sk "$@" "$from/." 2>/dev/null | grep -o '^[0-9][0-9]*'; }  # [OPTION]
require_space() {                                                     # PLACE NEEDED_KIB FREE_KIB
  # The service goes on writing, and must be able to start afterwards.
  set -- "$1" $(($2 + $2 / 10)) "$3"
  [ "$2" -le "$3" ] ||
    fail "$service was not changed: $1 needs $(($2 / 1024 + 1)) MiB for its data, and has $(($3 / 1024)) MiB free" 'make room, and run this step again'
}

# Demands an unused volume and enough space, while the service still runs.
prepare_copy() {                                                      # VOLUME FROM TO
  select_copy "$1" "$2"
  if has_remains; then
    rm -f -- "$kept.tar" "$kept.old"
  elif [ -e "$kept.filling" ] || [ -e "$kept.tar" ]; then
    fail "the volume $1 and $kept.* may hold the only data of an earlier container of $service, so nothing was changed" \
      'to give that data up, move those files away, remove the volume, and run this step again'
  fi
  facts=$(next_container "$claim"'; tar --version | grep -q GNU || exit 4; df -Pk "$1"' "$3" </dev/null 2>/dev/null) || :
  case $facts in
    *'exit code 4') fail "the image of $service lacks GNU tar, so its data was not copied" 'use an image that has it' ;;
    *'exit code '[1-9]*) refuse_volume "$1" ;;
    # With a fixed address, the next container starts only after the stop.
    '') facts=$(own_project exec -T --user 0 "$service" df -Pk "$from/." 2>/dev/null) || : ;;
  esac

  # The copy fills the holes in ZooKeeper's logs. A broker trims its indexes when it stops.
  if is_broker "$service"; then size=$(size_of_data); else size=$(size_of_data --apparent-size || size_of_data); fi || size=
  engine_disk=$(disk_in "$facts") folder_disk=$(disk_in "$(df -Pk "$REPLACED_FILES")")
  if [ -z "$size" ] || [ -z "$engine_disk" ] || [ -z "$folder_disk" ]; then
    progress "warning: the space for a copy of $from is unknown; if it runs out, $service keeps its old data" >&2
    return 0
  fi

  for_volumes=$((for_volumes + size))
  [ -n "$home" ] || for_archives=$((for_archives + size))
  if [ "${engine_disk% *}" = "${folder_disk% *}" ]; then shared=$for_archives; else shared=0; fi
  require_space "the disk of the volume $1" $((for_volumes + shared)) "${engine_disk#* }"
  require_space "$REPLACED_FILES" "$for_archives" "${folder_disk#* }"
}
copy_data() {                                                         # VOLUME FROM TO MOUNT OWNER
  select_copy "$1" "$2"
  progress "$service: copying $from into the volume $1"
  as_root "$claim" "$3" || refuse_volume "$1"
  printf '%s\n' "$old_container" >"$kept.filling"
  copies="$copies$1 $3
"

  if [ -n "$home" ]; then
    printf '%s\n' "$home" >"$kept.old" && stream read_container "$EXTRACT" "$3"
  else
    read_container >"$kept.tar" && stream read_archive "$EXTRACT" "$3"
  fi || fail "cannot copy $from into the volume $1" 'solve the problem above, and run this step again'
  stream read_container "$COMPARE" "$3" ||
    fail "the volume $1 could not be confirmed as a copy of $from" "leave $service stopped while the script copies, and run this step again"
  as_root "$HAND_OVER" "$3" "$4" "$5" || fail "cannot give the volume $1 to the user $5" 'solve the problem above, and run this step again'
  progress "$service: the copy equals its source; the old data stays in ${home:-$kept.tar}"
}
# Removes the copies of this run. After a failure, the next run empties the volume.
discard_copies() {
  printf '%s' "$copies" | while read -r volume directory; do
    rm -f -- "$REPLACED_FILES/$volume.tar" "$REPLACED_FILES/$volume.old"
    if as_root "$EMPTY" "$directory" >/dev/null 2>&1; then
      rm -f -- "$REPLACED_FILES/$volume.filling"
    else
      progress "warning: the volume $volume may still hold an unused copy" >&2
    fi
  done
}

# Compose would remove the old container before it finds that a port is in use.
require_ports() {
  (with_ports=1 && as_root :) ||
    fail "the next container of $service cannot get its ports" "free the port above, or publish another in your file and run $NEXT_COMMAND"
}
# Fails unless the next container finds data. A volume that was only added to the file is still empty.
require_data() {                                                      # FILE
  as_root 'test -e "$1"' "$1" ||
    fail "the next container of $service would not find $1" 'make your file name the volumes and directories of the running container'
}
change_owner() { as_root 'chown -R "$2" "$1"' "$1" "$2"; }            # DIRECTORY OWNER
