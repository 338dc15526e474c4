# shellcheck shell=sh
# These functions read the systemd unit of a node. UNIT is its text, followed by its drop-ins.
unit_of() { on "$2" systemctl cat "$(service "$1")" 2>/dev/null; }    # NODE HOST
# Prints a unit without comments, with each setting on one line. As in systemd, a CR alone also ends a line,
# and a backslash continues it only if it is the last character and is not escaped.
unit_lines() {                                                        # UNIT
  printf '%s\n' "$1" | awk '{ sub(/\r$/, ""); gsub(/\r/, "\n"); print }' | awk '
    function finish() { gsub(/^[ \t]+|[ \t]+$/, "", line); sub(/[ \t]*=[ \t]*/, "=", line); print line; line = "" }
    { sub(/^[ \t]+/, "") }
    /^[#;]/ { next }
    match($0, /\\+$/) && RLENGTH % 2 { line = line substr($0, 1, length($0) - 1) " "; next }
    { line = line $0; finish() }
    END { if (line != "") finish() }'
}
# Prints the values of a setting. An empty one discards those before it.
unit_values() {                                                       # UNIT SETTING
  unit_lines "$1" | sed -n "s/^$2=//p" | awk '{ values = ($0 == "") ? "" : values $0 "\n" } END { printf "%s", values }'
}
# Removes the quotes from its input. In a quoted text that starts as the pattern does, $BLANK replaces each blank.
unquote() {                                                           # PATTERN
  awk -v start="^($1)" -v blank="$BLANK" '{
    for (rest = $0; match(rest, /"[^"]*"|\047[^\047]*\047/); rest = substr(rest, end)) {
      end = RSTART + RLENGTH
      printf "%s", substr(rest, 1, RSTART - 1)
      text = substr(rest, RSTART + 1, RLENGTH - 2)
      if (text ~ start) gsub(/ /, blank, text)
      printf "%s", text
    }
    print rest }'
}
BLANK=$(printf '\001')
unit_variable() {                                                     # UNIT NAME
  unit_values "$1" Environment | unquote . | tr -d "\"'" | tr " $BLANK" '\n ' | sed -n "s/^$2=//p" | tail -n 1
}
# Prints the start command without quotes and prefixes. The command of a shell is split into words, and a path is not.
unit_command() {                                                      # UNIT
  unit_values "$1" ExecStart | sed -E "s/ -[a-z]*c +'([^']*)'/ \\1/; s/ -[a-z]*c +\"([^\"]*)\"/ \\1/" | unquote '[-+!@:]*[/$]' |
    tr -d "\"'" | sed 's/^[-+!@:]*//'
}
unit_program() { unit_command "$1" | sed -n 's/^\(\/[^ ]*\).*/\1/p' | tail -n 1 | tr "$BLANK" ' '; }   # UNIT
# Prints the keys that the start command overrides, also through variables of the unit. Their values may be secrets.
unit_overrides() {                                                    # UNIT
  {
    unit_command "$1"
    for used_variable in $(unit_command "$1" | grep -Eo '[$][{]?[A-Za-z0-9_]+' | tr -d '{$'); do unit_variable "$1" "$used_variable"; done
  } | sed 's/--override=/--override /g' | awk '
    { for (i = 2; i <= NF; i++) if ($(i - 1) == "--override" && match($i, /^[A-Za-z0-9._-]+/)) print substr($i, 1, RLENGTH) }'
}

# Prints the line by which a unit stops with ZooKeeper. A drop-in cannot remove it.
unit_dependency() { unit_lines "$1" | grep -Ei '^(Requires|Requisite|BindsTo|PartOf)=(.*zookeeper|(.* )?zk)' | head -n 1; }  # UNIT

# Prints the properties file that a unit starts Kafka with, or nothing if the unit does not show it.
unit_settings() (                                                     # UNIT
  path=$(unit_command "$1" | grep -Ev '(docker|podman) ' | tr ';>&' '   ' | awk '
    { for (i = 2; i <= NF; i++) {
        if ($(i - 1) ~ /(kafka-server-start(\.sh)?|kafka\.Kafka|^-daemon)$/ && $i !~ /^-/) argument = $i
        if ($i ~ /^\/[^:]*\.properties$/ && $i !~ /log4j/) other = $i
    } }
    END { print (argument ~ /[\/$]|\.properties$/) ? argument : other }' | tr "$BLANK" ' ')

  # A variable can be overridden by an EnvironmentFile, which is not read.
  variable=$(printf '%s\n' "$path" | sed -n 's/^[$]{\{0,1\}\([A-Za-z0-9_]*\)}\{0,1\}\(\/.*\)\{0,1\}$/\1/p')
  if [ -n "$variable" ] && [ -z "$(unit_values "$1" EnvironmentFile)" ]; then
    value=$(unit_variable "$1" "$variable")
    [ -z "$value" ] || path=$value${path#"${path%%/*}"}
  fi

  case $path in
    '' | *[\$%\\~]*) ;;
    /*) printf '%s\n' "$path" ;;
    *)
      unit_values "$1" ExecStart | grep -qw cd && exit 0
      directory=$(unit_values "$1" WorkingDirectory | tail -n 1)
      case $directory in *%*) ;; /*) printf '%s\n' "${directory%/}/$path" ;; esac
      ;;
  esac
)
# Prints the path of a node's file: that of its unit, unless you have chosen one.
settings_in_use() (                                                   # NODE HOST
  path=$(settings "$1") used=
  case $1 in controller-*) pattern=$CONTROLLER_SETTINGS ;; *) pattern=$BROKER_SETTINGS ;; esac
  case $pattern in
    /etc/kafka/server.properties | /etc/kafka/controller.properties)
      if ! is_own 'settings|put|restart|fetch|format'; then
        # Exit code 255 is a failure of ssh, after which the path is unknown.
        unit=$(unit_of "$1" "$2") || [ $? != 255 ] || exit 1
        used=$(unit_settings "$unit")
      fi
      ;;
  esac
  # A controller's unit that was copied from a broker may still name the broker's file, which must not be overwritten.
  case $1 in controller-*) [ "${used##*/}" = "${path##*/}" ] || used= ;; esac
  printf '%s\n' "${used:-$path}"
)

# Prints the commands of its input that select Kafka processes by name, and so end other nodes too (KAFKA-15471).
host_wide_stops() {                                                   # NODE
  awk -v has_same_role="$(suffix "$1")" '
    { line = " " tolower($0) " " }
    line ~ /(docker|podman) / { next }
    line ~ /kafka-server-stop/ {
      if (line !~ /--node-id=/ && (line !~ /--process-role=/ || has_same_role != "")) print
      next
    }
    line ~ /mainpid|\.pid|pidfile|\.properties/ { next }
    line ~ /pkill|killall/ || (line ~ /kill/ && line ~ /[^a-z](pgrep|pidof|jps|ps)[ |]/) {
      if (line ~ /[^a-z\/-](java|kafka)[^a-z\/-]/) print
    }'
}
