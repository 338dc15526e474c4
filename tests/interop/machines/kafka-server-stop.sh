#!/bin/sh
# Stand-in that signals every Kafka process of its machine, as Kafka's script does. Each machine of the suite has its own
# process namespace, and the script refuses to run anywhere else.
set -eu
[ "$(cat /run/machine-processes)" = "$(readlink /proc/self/ns/pid || echo unknown)" ] || exit 1
ps -ww -C java -o pid=,args= | awk '/ kafka\.Kafka / { print $1 }' | xargs -r kill
