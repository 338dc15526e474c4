"""Command lines of the suite for partial rights. The suite fills in the words in braces."""

# Commands that send nothing to brokers, and those that need ZooKeeper or a migration in progress. The rights of
# `kr copy` and `kr resend` are tested in cli/tests/dev.
NOT_COVERED = (
    "kr-completion",
    "kr-connect",
    "kr-context-add",
    "kr-context-current",
    "kr-context-edit",
    "kr-context-export",
    "kr-context-import",
    "kr-context-list",
    "kr-context-remove",
    "kr-context-rename",
    "kr-context-show",
    "kr-context-trust",
    "kr-context-use",
    "kr-copy",
    "kr-dev",
    "kr-feature-deps",
    "kr-feature-mapping",
    "kr-group-regex",
    "kr-journal",
    "kr-man",
    "kr-migrate-check",
    "kr-migrate-config",
    "kr-migrate-dry-run",
    "kr-migrate-export",
    "kr-migrate-gate",
    "kr-migrate-plan",
    "kr-migrate-post",
    "kr-migrate-prepare",
    "kr-migrate-rehearse",
    "kr-migrate-rollback",
    "kr-migrate-verify",
    "kr-resend",
    "kr-schema",
    "kr-undo-list",
)

READS = """
acl can consumer read topic:orders
acl lint
acl list
acl who-can read topic:orders
broker can-stop 1
broker config diff 1
broker config get 1
broker describe 1
broker list
broker logger list 1
client-metrics describe latency
client-metrics list
cluster api-versions
cluster balance
cluster id
cluster info
consume orders -p 0
consume wages
context doctor {user}
controller list
decode __consumer_offsets
diff {user} admin
doctor
explain orders
export --section {sections}
feature check --to 4.4
feature list
group config get billing
group describe billing
group describe --all-groups
explain --group billing --interval 10ms
offset export billing
group lag
group lag billing
group lag billing --time
group lag billing -t wages
group list
group list --lagging 8
group list --topic orders
group peek billing
group topology billing
key partition k -t orders
logdir describe 1
logdir list
migrate status
partition describe orders-0
explain orders-0 --interval 10ms
partition list
partition list --at-min-isr
partition verify orders-0
pulse
quorum status
quota effective --user consumer
quota list
reassign plan add 1
reassign plan drain 1
reassign plan leaders
reassign plan racks
reassign plan rebalance
reassign plan set-rf 1 -t orders
reassign show {plan}
reassign status
tail orders -p 0 -n 1
throttle list
token list
topic analyze orders
topic config diff orders
topic config get orders
topic describe orders
topic describe orders --section groups,producers,acls
topic describe --regex .*s
topic groups orders
topic list
topic list --at-min-isr
topic list --unused 1s
offset list orders
topic producers orders
txn describe hr-import
txn describe import
txn hung --older-than 1ms
txn list
user list
wait --for isr-full --timeout 15s
wait --for topic=orders --timeout 15s
wait --for topic=wages --timeout 15s
watch --for 300ms
""".strip().splitlines()

CHANGES = """
acl add --allow bot --op read -t orders
acl remove --principal consumer
apply {file}
broker config set 1 log.cleaner.threads=2
broker config unset 1 log.cleaner.backoff.ms
broker config append 1 log.cleanup.policy=compact
broker config subtract 1 log.cleanup.policy=delete
broker logger reset 1 kafka.server
broker logger set 1 kafka.server=DEBUG
broker demote 1
broker unregister 1 --unsafe=live-broker
client-metrics delete latency
client-metrics set latency --interval 5s
controller unregister 9
feature downgrade transaction.version=1
feature upgrade share.version=2
group clone billing copy
group config set billing consumer.session.timeout.ms=50000
group config unset billing consumer.heartbeat.interval.ms
group create new -t orders --to earliest
group delete billing
group internal-topics delete billing
group member remove billing --all
offset delete billing -t orders
offset import {offsets} billing
offset reset billing -t orders --to latest
group reset billing --all-topics --to earliest
logdir move spare-0@1:{directory}
partition leaders elect orders-0 --preferred
perf -n 1
perf -t spare -n 1 --key k
quorum add 9
quorum remove 1
quota set --user consumer producer_byte_rate=500000000
quota unset --user consumer consumer_byte_rate
reassign cancel --all
reassign run {plan} --no-wait
throttle clear --all
token create --owner User:bot
token expire {token}
token renew {token}
topic add-partitions orders 5
topic config append orders cleanup.policy=compact
topic config set orders retention.ms=900000000
topic config subtract spare cleanup.policy=compact
topic config unset orders segment.ms
topic create new -p 1 -r 1
topic delete orders
topic delete --regex .*s
topic set-rf orders 1
topic trim orders --to end
txn abort orders-1 --start-offset 0 --unsafe=live-transaction
txn terminate hr-import
undo {change}
user delete consumer
user set bot --generate
""".strip().splitlines()

# Everyday tasks of a user who has all rights on the prefix `team.`, and no others. Each builds on the earlier ones.
OWN_TASKS = """
topic create team.orders -p 1 -r 1
topic create team.spare --like team.orders
produce team.orders
topic list
topic list team. --prefix
topic describe team.orders
offset list team.orders
topic config set team.orders max.message.bytes=2000000 --dry-run
topic config set team.orders max.message.bytes=2000000 --yes
topic config get team.orders
undo LAST_ID --yes
topic add-partitions team.spare 2 --yes
topic analyze team.orders
partition describe team.orders-0
consume team.orders
group create team.app -t team.orders --to earliest
group list
group list team. --prefix
group describe team.app
group lag team.app
group lag team. --prefix
group peek team.app
topic groups team.orders
group reset team.app -t team.orders --to latest --dry-run
group reset team.app -t team.orders --to latest --yes
undo LAST_ID --yes
group reset team.app --all-topics --to latest --yes
wait --for lag=team.app<1
explain --group team.app --interval 10ms
offset export team.app
group clone team.app team.twin
group delete team.twin --yes
export team. --prefix
apply {folder}/team.yaml --yes
diff {folder}/team.yaml
copy team. --prefix --to-archive {folder}/team.kra
copy team.orders --as team.copy --yes
resend team.orders --to team.spare -g team.resend --yes
explain team.orders
doctor
topic trim team.spare --to latest --yes
topic delete team.spare --yes
""".strip().splitlines()

# Everyday tasks of a user without rights. Each builds on the earlier ones, and the last ones clean up.
FIRST_TASKS = """
topic create first -p 1 -r 1
produce first
produce first --transactional-id first
consume first
tail first -n 1
consume first -g first --commit
topic describe first
topic analyze first
topic producers first
offset list first
topic config get first
topic config set first max.message.bytes=2000000 --yes
topic config unset first max.message.bytes --yes
topic add-partitions first 2 --yes
group describe first
group reset first -t first --to earliest --yes
group peek first -t first
topic trim first --to end --yes
acl add --allow first --op read -t first --yes
acl remove --principal first --yes
quota set --user first producer_byte_rate=500000000 --yes
quota unset --user first producer_byte_rate --yes
user set first --generate --yes
user delete first --yes
group delete first --yes
topic delete first --yes
""".strip().splitlines()
