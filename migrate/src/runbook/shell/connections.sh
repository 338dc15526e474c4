# shellcheck shell=sh
# Runs kr with the brokers.
kr_brokers() {
  with_client_options "$@" -b "$BROKERS" ${CLIENT_CONTEXT:+--context "$CLIENT_CONTEXT"} \
    ${COMMAND_CONFIG:+--command-config "$COMMAND_CONFIG"}
}
# Runs kr migrate with the brokers and ZooKeeper.
migrate_zk() {
  kr_brokers migrate "$@" --zookeeper "$ZOOKEEPER" ${ZK_CONFIG:+--zk-config "$ZK_CONFIG"} ${ZK_JAAS:+--zk-jaas "$ZK_JAAS"} \
    ${ZK_AUTH:+--zk-auth "$ZK_AUTH"} ${ZK_TLS_CA:+--zk-tls-ca "$ZK_TLS_CA"} ${ZK_TLS_CERT:+--zk-tls-cert "$ZK_TLS_CERT"} \
    ${ZK_TLS_KEY:+--zk-tls-key "$ZK_TLS_KEY"}
}
# Runs kr migrate with the controllers, too.
migrate() { migrate_zk "$@" --controllers "$CONTROLLERS" ${CONTROLLER_CONFIG:+--controller-config "$CONTROLLER_CONFIG"}; }

# Runs a command of Kafka's ZooKeeper shell. Secrets reach it through pipes.
zk() {
  if [ -n "$ZK_AUTH" ]; then
    printf 'addauth %s "%s"\n%s\n' "${ZK_AUTH%%:*}" "$(read_secret "${ZK_AUTH#*:}")" "$*" | zk_shell
  else
    zk_shell "$@"
  fi
}
zk_shell() (
  zk_tool=zookeeper-shell.sh
  if ! command -v "$zk_tool" >/dev/null && command -v zookeeper-shell >/dev/null; then zk_tool=zookeeper-shell; fi
  [ -z "$ZK_JAAS" ] || export KAFKA_OPTS="${KAFKA_OPTS:-} -Djava.security.auth.login.config=$ZK_JAAS"
  if zk_tls_settings | grep -i '^ *zookeeper\.ssl\.client\.enable *[=:] *true' >/dev/null; then
    exec 4<&0
    zk_tls_settings | "$zk_tool" "$ZOOKEEPER" -zk-tls-config-file /dev/fd/3 "$@" 3<&0 <&4
  else
    "$zk_tool" "$ZOOKEEPER" "$@"
  fi
)
# Prints the TLS settings for the ZooKeeper shell, which does not know config providers. The last value of a key applies.
zk_tls_settings() {
  if [ -n "$ZK_CONFIG" ]; then
    cat -- "$ZK_CONFIG" && echo
    { cat -- "$ZK_CONFIG" && echo; } | sed -n 's/^ *\(zookeeper\.ssl\.[a-z.]*\) *[=:] *[$]{[^:]*:\(.*\)}[[:space:]]*$/\1 \2/p' |
    while read -r key variable; do
      case $variable in
        *:*) [ -d "${variable%:*}" ] && reference=file:${variable%:*}/${variable##*:} || reference=file:${variable%:*}#${variable##*:} ;;
        *) reference=env:$variable ;;
      esac
      printf '%s=%s\n' "$key" "$(read_secret "$reference")" | sed 's/\\/\\\\/g'
    done
  fi
  [ -z "$ZK_TLS_CA$ZK_TLS_KEY" ] ||
    printf 'zookeeper.%s\n' ssl.client.enable=true clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty
  [ -z "$ZK_TLS_CA" ] || printf 'zookeeper.ssl.truststore.%s\n' "location=$ZK_TLS_CA" type=
  [ -z "$ZK_TLS_KEY" ] || printf 'zookeeper.ssl.keystore.%s\n' "location=$ZK_TLS_KEY" type=
}
read_secret() {                                                       # env:NAME, file:PATH, file:PATH#KEY or cmd:COMMAND
  case $1 in
    env:*) printenv "${1#env:}" ;;
    file:*'#'*) set -- "${1#file:}"; sed -n "s/^ *${1#*#} *[=:] *//p" <"${1%%#*}" | tail -n 1 | tr -d '\r' | sed 's/\\\(.\)/\1/g' ;;
    file:*) cat -- "${1#file:}" ;;
    cmd:*) sh -c "${1#cmd:}" ;;
    *) echo "error: the ZooKeeper shell cannot use the secret $1: use env:NAME, file:PATH or cmd:COMMAND" >&2; return 2 ;;
  esac
}
