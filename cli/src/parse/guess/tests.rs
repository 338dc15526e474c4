//! Command lines that people type first, with their hints.

use super::*;

/// Each line has a guess and its translation, or else its hints.
const GUESSES: &str = r"
topics --bootstrap-server a:1 --list => topic list --bootstrap-server a:1
kafka-topics.sh --create --topic t --partitions 3 --config retention.ms=1 => topic create t --partitions 3 -C retention.ms=1
topics --topic t --delete => topic delete t
topics --alter --topic t --partitions 6 => topic add-partitions t 6
topics --describe --under-replicated-partitions => topic list --under-replicated
topics --list --exclude-internal => topic list
topic delete t --unavailable-partitions => for --unavailable-partitions, use `kr topic list --offline`
consumer-groups --list => group list
consumer-groups --describe --group g --members => group describe g --section members
consumer-groups --group g --topic t --reset-offsets --to-earliest => group reset g --topic t --to earliest --dry-run
consumer-groups --reset-offsets --group g --all-topics --shift-by -2 --execute => group reset g --all-topics --to -2 --yes
group reset g -t t --shift-by 2 => group reset g -t t --to +2
consumer-groups --delete-offsets --group g --topic t => offset delete g --topic t
configs --alter --entity-type topics --entity-name t --add-config a=[x,y],b=1 => topic config set t a=x,y b=1
configs --describe --entity-type brokers --entity-name 1 --all => broker config get 1 --all
configs --alter --topic t --delete-config a,b => topic config unset t a b
configs --alter --add-config SCRAM-SHA-256=[password=p] --entity-type users --entity-name u => user set u --mechanism SCRAM-SHA-256
metadata-quorum --bootstrap-server a:1 describe --replication => quorum replication --bootstrap-server a:1
console-consumer --topic t --from-beginning --max-messages 5 => consume t --from-beginning --max-messages 5
consume t --timeout-ms 5 => did you mean `kr consume t`?; --timeout-ms is not needed: reading ends at the current end of the topic
console-producer --topic t --property parse.key=true --property key.separator=: => produce t --property parse.key=true --property key.separator=:
acls --add --allow-principal User:a --operation Read --topic t => acl add --allow-principal User:a --operation Read --topic t
leader-election --election-type PREFERRED --all-topic-partitions => partition leaders elect --all-topic-partitions --preferred
reassign-partitions --reassignment-json-file p.json --verify => reassign show p.json
-b a:1 -C -t t -o -5 -e -c1 => -b a:1 consume t -o -5 -e --limit 1
kcat -t t => did you mean `kr consume t` or `kr produce t`?
kcat -t t -o end => consume t -o end --follow
kcat -P -t t -K: => produce t -K: --partitioner consistent
kcat -P -t t -K: -X partitioner=murmur2 => produce t -K: -X partitioner=murmur2
kafka-console-consumer --topic t --group g => consume t --group g --commit --offset end --follow
kafka-topics --delete --topic a,b => topic delete 'a|b' --regex
-G g t => consume t --group g --commit
-Q -t t:0:-1 => offset list t --partition 0 --at -1
group seek g --to start => group reset g --to start --all-topics
group seek g --to end --topics t => group reset g --to end --topics t
topic create t -c cleanup.policy=compact => topic create t -C cleanup.policy=compact
topic alter-config t --set retention.ms=1 => topic config set t retention.ms=1
topic alter t retention.ms=1d => topic config set t retention.ms=1d
cluster health => doctor
cluster logdirs describe => logdir describe
security user create u -p secret => user set u --password-stdin
config use-context prod => context use prod
get topics -o json => topic list -o json
get nodes => broker list
describe topic/t => topic describe t
apply -f a.yaml => apply a.yaml
up -d => dev up -d
start => dev up
lag => group lag
use dev => context use dev
topics --describe -b a:1 => partition list -b a:1
consumer-groups --list --state => group list
offsets t => offset list t
reset offsets g => offset reset g --to <POSITION>
topic help => topic --help
version => --version
-c tpoic tpoic lst => -c tpoic topic list
topic create t --partitons 3 => topic create t --partitions 3
-vv describe group $(x) => -vv group describe '$(x)'
list topics -X sasl.password=a => topic list -X sasl.password=SECRET
ksql list => list the commands with `kr --help`
group leek => list the commands with `kr group --help`
broker trim 1 => list the commands with `kr broker --help`
-c dev frobnicate => list the commands with `kr --help`
up --no-such-option => list the options with `kr dev up --help`";

#[test]
fn guesses_get_the_command_with_their_meaning() {
    let root = tree::full();
    let wrong = GUESSES.trim().lines().filter_map(|row| {
        let (line, wanted) = row.split_once(" => ").expect(row);
        let hints = Guess::of(&root, &words(line)).hints_or_help().join("; ");
        (hints != wanted && hints != format!("did you mean `kr {wanted}`?"))
            .then(|| format!("{line} => {hints}\n"))
    });
    let wrong: String = wrong.collect();
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
fn rules_name_existing_options() {
    let root = tree::full();
    for (pattern, result) in rules::all() {
        let line = SplitLine::of(&root, &words(result));
        for word in line.rest.iter().filter(|word| word.starts_with('-') && !line.command.has_subcommands()) {
            assert!(
                crate::syntax::split_line::option_in(line.command, word)
                    .or(crate::syntax::split_line::option_in(&root, word))
                    .is_some(),
                "{pattern}: {word}"
            );
        }
    }
}

#[test]
fn every_rule_has_an_example_that_runs() {
    let root = tree::full();
    let examples =
        include_str!("../../../tests/data/hints.txt").lines().filter(|line| !line.starts_with('#'));
    let typed = examples.filter_map(|line| Some(line.split_once(" => ")?.0.replace('\'', "")));
    let applied: Vec<&str> = typed.flat_map(|line| Guess::of(&root, &words(&line)).patterns).collect();

    let without_example: Vec<&str> =
        rules::all().map(|(pattern, _)| pattern).filter(|pattern| !applied.contains(pattern)).collect();
    assert_eq!(without_example, [""; 0]);
}
