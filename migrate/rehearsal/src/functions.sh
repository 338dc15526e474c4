# shellcheck shell=sh
# Functions that run small nodes, each in its own folder of the current directory.

# Java resolves only the names in the file "hosts", and asks no name server.
export KAFKA_JVM_PERFORMANCE_OPTS='-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=hosts'
export KAFKA_HEAP_OPTS='-Xms64m -Xmx384m'
# Any value keeps Kafka's scripts from opening a port for JMX.
export KAFKA_JMX_OPTS=-Djava.awt.headless=true
# The configuration of the distribution could send the logs to another machine.
export KAFKA_LOG4J_OPTS='-Dlog4j.configuration=file:log4j.properties -Dnode.logs=tools'
export LOG_DIR=tools

# Starts a program. The file "pid" exists while it runs, and "exit" gets its exit code if it ends by itself.
run() {                                                               # NODE PROGRAM FILE
  stop "$1"
  rm -f "$1/stopping" "$1/started"
  (
    LOG_DIR=$1/logs KAFKA_LOG4J_OPTS="$KAFKA_LOG4J_OPTS -Dnode.logs=$1/logs" "$KAFKA/bin/$2" "$3" &
    echo $! >"$1/pid"
    : >"$1/started"
    code=0
    wait $! || code=$?
    [ -e "$1/stopping" ] || { echo "$code" >"$1/exit.new" && mv "$1/exit.new" "$1/exit"; }
    rm -f "$1/pid"
  ) >>"$1/server.log" 2>&1 </dev/null &
  until [ -e "$1/started" ]; do sleep 0.1; done
}
signal()  { : >"$1/stopping" && kill -s "$2" "$(cat "$1/pid" 2>/dev/null)" 2>/dev/null || :; }   # NODE SIGNAL
stop() {
  signal "$1" TERM
  tries=0
  while [ -e "$1/pid" ]; do
    tries=$((tries + 1))
    [ "$tries" -lt 600 ] || signal "$1" KILL
    sleep 0.1
  done
}
start()   { run "$1" kafka-server-start.sh "$1/server.properties"; }
start_zookeeper() { run zookeeper zookeeper-server-start.sh zookeeper.properties; }
restart() { start "$1"; }
put()     { mkdir -p "$1" && cp "$3" "$1/server.properties"; }
format() {                                                            # NODE HOST CLUSTER_ID VERSION
  archive "$1"
  "$KAFKA/bin/kafka-storage.sh" format --cluster-id="$3" --release-version "$4" -c "$1/server.properties"
}
fetch()   { :; }
probe()   { :; }
archive() { rm -rf "$1/data"; }
zk()      { "$KAFKA/bin/zookeeper-shell.sh" "$ZOOKEEPER" "$@"; }
# A rehearsal shows what Kafka does, regardless of the findings.
judge()   { :; }
gate()    { :; }
