//! Command lines that people type first, with their hints.

use super::rules::Rule;
use super::*;
use crate::syntax::split_line::option_in;

fn guess(root: &Command, line: &str) -> Guess {
    Guess::of(root, &words(line))
}

/// Each line has a guess and its translation, or else its hints.
const GUESSES: &str = r"
topics --bootstrap-server a:1 --list => put the options of Kafka's script after `kr kafka-topics --list`, or see `kr topic --help`
topic delete t --unavailable-partitions => for --unavailable-partitions, use `kr topic list --offline`
group reset g -t t --shift-by 2 => group reset g -t t --to +2
metadata-quorum --bootstrap-server a:1 describe --replication => quorum status --bootstrap-server a:1
consume t --timeout-ms 5 => did you mean `kr consume t`?; --timeout-ms is not needed: reading ends at the current end of the topic
partition leaders elect --election-type PREFERRED --all-topic-partitions => partition leaders elect --all-topic-partitions --preferred
reassign --reassignment-json-file p.json --verify => reassign show p.json
-C -t t => use `kr consume TOPIC`, `kr produce TOPIC` or `kr topic list`, which have their own defaults
group explain g => explain --group g
partition explain t-0 => explain t-0
topic offsets t => offset list t
quota describe --user a => quota list --user a
user describe a => user list a
topic create t -X brokers=b:1 => topic create t -b b:1
topic describe --under-replicated-partitions => partition list --under-replicated
dev up --brokers 3 => dev up --nodes 3
group reset g -t t --to-datetime 2026-01-31T12:00:00 => group reset g -t t --to 2026-01-31T12:00:00 --utc
group seek g --to start => group reset g --to start --all-topics
group seek g --to end --topics t => group reset g --to end --topic t
topic create t -c cleanup.policy=compact => topic create t -C cleanup.policy=compact
topic alter-config t --set retention.ms=1 => topic config set t retention.ms=1
topic alter t retention.ms=1d => topic config set t retention.ms=1d
cluster health => doctor
cluster health --wait => `kr wait --for isr-full` waits until all replicas are in sync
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
broker drain 3 --dry-run => did you mean `kr reassign plan drain 3`?; a plan changes nothing; save it with --out FILE, and execute it with `kr reassign run FILE`
reassign run p.json --wait --yes => did you mean `kr reassign run p.json --yes`?; `kr reassign run` waits until the reassignment is done, unless you add --no-wait
topic list --size --sort-by -size => topic list --size --sort-by size:desc
group lag --sort-by=-lag => group lag --sort-by lag:desc
topic list --sort -size => topic list --sort-by size:desc
topic list --sort-by size --reverse => topic list --sort-by size:desc
topic exists t => did you mean `kr topic describe t`?; it exits with 0 if the topic exists, with 1 if it does not, and with 4 if the cluster is unreachable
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
        let hints = guess(&root, line).hints_or_help().join("; ");
        (hints != wanted && hints != format!("did you mean `kr {wanted}`?"))
            .then(|| format!("{line} => {hints}\n"))
    });
    let wrong: String = wrong.collect();
    assert!(wrong.is_empty(), "{wrong}");
}

fn has_option(root: &Command, command: &str, word: &str) -> bool {
    let line = SplitLine::of(root, &words(command));
    line.command.has_subcommands() || option_in(line.command, word).or(option_in(root, word)).is_some()
}

fn options_in(result: &str) -> impl Iterator<Item = &str> {
    result.split(' ').filter(|word| word.starts_with('-') && !word.contains('$'))
}

#[test]
fn rules_name_existing_options() {
    let root = tree::full();
    for Rule { pattern, result, .. } in rules::hints() {
        for option in options_in(result) {
            assert!(has_option(&root, result, option), "{pattern}: {option}");
        }
    }
}

#[test]
fn suggestion_switches_off_no_question_or_guard_by_itself() {
    for Rule { pattern, result, .. } in rules::hints() {
        assert!(!options_in(result).any(|option| ["-y", "--yes", "--unsafe"].contains(&option)), "{pattern}");
    }
}

#[test]
fn every_rule_has_an_example_that_runs() {
    let root = tree::full();
    let examples =
        include_str!("../../../tests/data/hints.txt").lines().filter(|line| !line.starts_with('#'));
    let typed = examples.filter_map(|line| Some(line.split_once(" => ")?.0.replace('\'', "")));
    let applied: Vec<&str> = typed.flat_map(|line| guess(&root, &line).patterns).collect();

    let patterns = rules::hints().map(|rule| rule.pattern);
    let without_example: Vec<&str> = patterns.filter(|pattern| !applied.contains(pattern)).collect();
    assert_eq!(without_example, [""; 0]);
}
