# shellcheck shell=sh
# Functions of earlier releases. Only a file in FUNCTIONS still calls them.
uses_ssh() { ! is_own 'put|restart'; }
require_on() (                                                        # HOST DESCRIPTION COMMAND...
  host=$1 description=$2
  shift 2
  ssh -- "$host" "$@" >/dev/null || { progress "missing on $host: $description" >&2; exit 1; }
)
mode() {                                                              # NODE
  kr_brokers migrate status -o json | tr -d ' \n' |
    sed -n "s/.*{\"id\":${1#broker-},\"address\":\"[^\"]*\",\"mode\":\"\([a-z]*\)\".*/\1/p"
}
to_mode() { [ "$(mode "$2")" = "$1" ] || restart_with "$2" "$3" "$4"; }   # MODE NODE HOST FILE
