//! Command lines that people type first, with their hints.

use super::*;

/// Each line has a guess and its translation, or else its hints.
const GUESSES: &str = r"
topics --bootstrap-server a:1 --list => put the options of Kafka's script after `kr kafka-topics --list`, or see `kr topic --help`
topic delete t --unavailable-partitions => for --unavailable-partitions, use `kr topic list --offline`
group reset g -t t --shift-by 2 => group reset g -t t --to +2
metadata-quorum --bootstrap-server a:1 describe --replication => quorum replication --bootstrap-server a:1
consume t --timeout-ms 5 => did you mean `kr consume t`?; --timeout-ms is not needed: reading ends at the current end of the topic
partition leaders elect --election-type PREFERRED --all-topic-partitions => partition leaders elect --all-topic-partitions --preferred
reassign --reassignment-json-file p.json --verify => reassign show p.json
-b a:1 -C -t t -o -5 -e -c1 => -b a:1 consume t -o -5 -e --limit 1
kcat -t t => did you mean `kr consume t --follow` or `kr produce t`?
kcat -t t -o end => consume t -o end --follow
kcat -P -t t -K: => produce t -K: --partitioner consistent
kcat -P -t t -K: -X partitioner=murmur2 => produce t -K: -X partitioner=murmur2
-G g t => consume t --group g --commit --offset end --follow
kcat -C -t t => consume t --follow
rpk topic consume t -o 5:10 => consume t -o 5:10
group reset g -t t --to-datetime 2026-01-31T12:00:00 => group reset g -t t --to 2026-01-31T12:00:00 --utc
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
lag => group lag
offsets t => offset list t
reset offsets g => group reset g --to <POSITION>
topic alter --help => topic config set --help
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
fn translation_that_drops_or_changes_something_is_not_offered() {
    let root = tree::full();
    for (inexact, exact) in [
        ("read t --timeout-ms 5", "read t"),
        ("read t --frobnicate x", "read t --avro"),
        ("kcat -t t", "kcat -C -t t"),
        ("kcat -P -t t -T -z", "kcat -P -t t"),
        ("kcat -P -t t -c 5", "kcat -C -t t -c 5"),
        ("kafkactl consume t", "rpk topic consume t"),
        ("topic purge t --yse", "topic purge t --yes"),
        ("topic alter t --partitions 5 --config retention.ms=1", "topic alter t --partitions 5"),
        ("topic create t --if-not", "topic create t --partitons 3"),
        ("topics --list --frobnicate", "topics --list"),
        ("security user create u -p secret", "security user create u"),
    ] {
        let is_offered = |line| Guess::of(&root, &words(line)).into_offer().is_some();
        assert_eq!([inexact, exact].map(is_offered), [false, true], "{inexact}");
    }
}

#[test]
fn rules_name_existing_options() {
    let root = tree::full();
    for (pattern, result) in rules::all() {
        let line = SplitLine::of(&root, &words(result.trim_start_matches('~')));
        for word in line
            .rest
            .iter()
            .filter(|word| word.starts_with('-') && !word.contains('$') && !line.command.has_subcommands())
        {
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
    let typed = examples
        .filter_map(|line| Some(line.trim_start_matches("~ ").split_once(" => ")?.0.replace('\'', "")));
    let applied: Vec<&str> = typed.flat_map(|line| Guess::of(&root, &words(&line)).patterns).collect();

    let without_example: Vec<&str> =
        rules::all().map(|(pattern, _)| pattern).filter(|pattern| !applied.contains(pattern)).collect();
    assert_eq!(without_example, [""; 0]);
}
