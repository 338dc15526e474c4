//! Command lines that people type first, with their hints.

use super::rules::Rule;
use super::*;
use crate::syntax::split_line::option_in;

fn guess(root: &Command, line: &str) -> Guess {
    Guess::of(
        root,
        &words(line),
        Surroundings { environment: &Environment::default(), stdin_is_terminal: true },
    )
}

/// Each line has a guess and its translation, or else its hints.
const GUESSES: &str = r"
topics --bootstrap-server a:1 --list => put the options of Kafka's script after `kr kafka-topics --list`, or see `kr topic --help`
topic delete t --unavailable-partitions => for --unavailable-partitions, use `kr topic list --offline`
group reset g -t t --shift-by 2 => group reset g -t t --to +2
metadata-quorum --bootstrap-server a:1 describe --replication => quorum replication --bootstrap-server a:1
consume t --timeout-ms 5 => did you mean `kr consume t`?; --timeout-ms is not needed: reading ends at the current end of the topic
partition leaders elect --election-type PREFERRED --all-topic-partitions => partition leaders elect --all-topic-partitions --preferred
reassign --reassignment-json-file p.json --verify => reassign show p.json
-t t -o 5 => consume t --offset 5 --follow
-t t => did you mean `kr consume t --follow` or `kr produce t --binary --skip-empty`?
group reset g -t t --to-datetime 2026-01-31T12:00:00 => group reset g -t t --to 2026-01-31T12:00:00 --utc
group seek g --to start => group reset g --to start --all-topics
group seek g --to end --topics t => group reset g --to end --topics t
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

/// Each line has a guess and the line that is offered.
const OFFERED: &str = r"
dev up --brokers 3 => dev up --nodes 3
topic describe --under-replicated-partitions => partition list --under-replicated
topic alter-config t --set retention.ms=1 => topic config set t retention.ms=1
topic alter-config t --set cleanup.policy=[compact,delete] => topic config set t cleanup.policy=compact,delete
broker config 1 => broker config get 1
topic alter t --partitions 12 => topic add-partitions t 12
topic delete -r ^ci-.* --yes => topic delete ^ci-.* --yes --regex
topic consume t --offset start -n 3 --timeout 10s -o json => consume t --offset start -n 3 --timeout 10s --json
topics --delete --topic t => kafka-topics --delete --topic t
-c other cluster stop => -c other dev down
topic create t -X brokers=b:1 => topic create t -b b:1
rpk topic produce t -X brokers=b:1 => produce t --compression snappy --binary -b b:1
rpk -X brokers=b:1 topic create t -p3 -c a=b,c => topic create t --partitions 3 -C a=b,c -b b:1
-c prod rpk topic list => -c prod topic list
rpk topic delete t --brokers=b:1 --yes => topic delete t -b b:1 --yes
rpk topic describe t -c --profile prod => topic describe t --section configs --all-configs --context prod
rpk topic alter-config t -s retention.ms=1 --dry => topic config set t retention.ms=1 --dry-run
rpk topic trim-prefix t -o 5 -p 0,1 => topic trim t --to 5 --partition 0,1
rpk topic consume t => consume t --json --uncommitted --follow
rpk topic consume t -o 5:10 -f %v\n --read-committed => consume t --offset 5 --until 10 --format %v\n
rpk topic produce t -H a:b=c -k k -z none => produce t --key k --header a=b=c --compression none --partitioner murmur2 --binary
rpk group seek g --to start --topics a,b --allow-new-topics => group reset g --to earliest --topic a --topic b
rpk security acl delete --allow-principal a,b => acl remove --pattern any --allow a --allow b
-b a:1 -Cet t -o-5 -c1 => consume t --offset -5 --limit 1 -b a:1
kcat -G g t => consume t --group g --commit -X auto.offset.reset=latest --follow
kcat -P -t t -K: => produce t -K : -X ignore.error=true --partitioner consistent --binary --skip-empty
-X partitioner=murmur2_random -P -t t -k a => produce t --key a --partitioner murmur2 --binary --skip-empty";

#[test]
fn equivalent_lines_are_offered() {
    let root = tree::full();
    let wrong = OFFERED.trim().lines().filter_map(|row| {
        let (line, wanted) = row.split_once(" => ").expect(row);
        let offered = guess(&root, line).equivalent.unwrap_or_default().join(" ");
        (offered != wanted).then(|| format!("{line} => {offered}\n"))
    });
    let wrong: String = wrong.collect();
    assert!(wrong.is_empty(), "{wrong}");
}

/// Each line has a guess that is not offered, a part of its error, and the nearest guess that is offered.
const REFUSED: &str = r"
rpk topic produce t -X tls.enabled=true => -X tls.enabled of rpk => rpk topic produce t -X bootstrap.servers=b:1
rpk topic list -X pass=secret => option -X pass of rpk => rpk topic list -X brokers=b:1
rpk topic produce t -o %o => option -o of rpk => rpk topic produce t -p 1
rpk topic consume t -b range => option -b range of rpk => rpk topic consume t -b b:1
rpk topic consume -r t => option -r of rpk => rpk topic consume t
rpk topic delete -r a|b => argument 'a|b' of rpk => rpk topic delete -r a b
rpk topic delete a --regex=false => --regex false of rpk => rpk topic delete a --regex
rpk topic alter-config t --set a=b --delete c => option --delete c of rpk => rpk topic alter-config t --delete c
rpk group describe -c g => option -c of rpk => rpk group describe -s g
rpk group seek g --to 1622505600000000000 --topics t --allow-new-topics => option --to 1622505600000000000 => rpk group seek g --to 1622505600000 --topics t --allow-new-topics
rpk group seek g --to end => option --to end => rpk group seek g --to 1622505600000 --topics t --allow-new-topics
rpk group seek g --to end --topics t => option --topics t => rpk group seek g --to 1622505600000 --topics t --allow-new-topics
rpk group seek g --to end --topics t:0 --allow-new-topics => option --topics t:0 => rpk group seek g --to 1622505600000 --topics t --allow-new-topics
rpk topic add-partitions _schemas -n 1 => argument _schemas => rpk topic add-partitions t -n 1
rpk acl create --topic * --resource-pattern-type prefixed => --resource-pattern-type prefixed => rpk acl create --topic t --resource-pattern-type prefixed
rpk acl delete --cluster --resource-pattern-type prefixed => --resource-pattern-type prefixed => rpk acl delete --cluster
rpk acl delete --deny-principal Group:a => --deny-principal Group:a => rpk acl delete --deny-principal User:a,b
rpk acl create --allow-principal a --deny-principal b --allow-host h => --allow-host h => rpk acl create --allow-principal a --allow-host h
rpk profile list => this command of rpk has no exact => profile list
kcat -G g t -o beginning => option -o beginning of kcat => kcat -G g t -o stored
kcat -G g t -o end => option -o end of kcat => kcat -C -t t -o end
kcat -C -t t -p 1 -p 2 => if it is repeated => kcat -C -t t -p 1
kcat -C -t t -Z => option -Z of kcat => kcat -C -t t
kcat -C -t t -J => option -J of kcat => kcat -C -t t
kcat -C -t t -f %h => option -f %h of kcat => kcat -C -t t -f %k
kcat -C -t t -c 0 => option -c 0 of kcat => kcat -C -t t -c 5
kcat -C -P -t t => option -P of kcat => kcat -P -t t
kcat -P -t t -T => option -T of kcat => kcat -P -t t
kcat -P -t t -Z => option -Z of kcat => kcat -P -t t -Z -K:
kcat -P -t t -c 5 => option -c 5 of kcat => kcat -P -t t -c dev
kcat -L => this command of kcat has no exact => kcat -L -t t
kcat -t t -s key=s => option -s key=s of kcat => kcat -t t -o 5
-t t =>  => kcat -t t
topic alter-config t --set a=b --dry => option --dry has no translation for `kr topic config set` => topic alter-config t --set a=b --dry-run
topic alter-config t --set a=b -X tls.enabled=true =>  => topic alter-config t --set a=b -X client.id=a
topic alter t --partitions 5 --config retention.ms=1 =>  => topic alter t --partitions 5
group seek g --to end =>  => rpk group seek g --to 1622505600000 --topics t --allow-new-topics
group seek g --to 1622505600 --topics t =>  => rpk group seek g --to 1622505600000 --topics t --allow-new-topics
consume t -G g -o beginning =>  => read t -g g
read t --timeout-ms 5 =>  => read t
kafkactl consume t =>  => read t
topic purge t --yse =>  => topic purge t --yes
topic purge -- t =>  => topic purge t
tpoic list =>  => list topics
topics --list --frobnicate =>  => topics --list";

#[test]
fn line_with_a_part_outside_the_table_is_not_offered() {
    let root = tree::full();
    let wrong = REFUSED.trim().lines().filter_map(|row| {
        let [line, wanted, nearest] = row.split(" => ").collect::<Vec<_>>()[..] else { panic!("{row}") };
        let Guess { equivalent, message, .. } = guess(&root, line);
        let message = message.unwrap_or_default();
        let is_right = equivalent.is_none() && message.contains(wanted) && !message.contains("secret");
        let is_nearest_offered = guess(&root, nearest).equivalent.is_some();
        (!is_right || !is_nearest_offered).then(|| format!("{row}\n    {equivalent:?} {message}\n"))
    });
    let wrong: String = wrong.collect();
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
fn kcat_without_a_mode_consumes_at_a_terminal_and_produces_from_a_pipe() {
    let root = tree::full();
    let command = |line, stdin_is_terminal| {
        let surroundings = Surroundings { environment: &Environment::default(), stdin_is_terminal };
        Guess::of(&root, &words(line), surroundings).equivalent.expect(line).remove(0)
    };

    assert_eq!(command("kcat -b a:1 -t t", true), "consume");
    assert_eq!(command("kcat -b a:1 -t t", false), "produce");
    assert_eq!(command("kcat -b a:1 -Ct t", false), "consume");
    assert_eq!(command("kcat -b a:1 -Pt t", true), "produce");
}

/// Lines of both tools, each with every short option and every long option of its `kr` command added in turn.
#[test]
fn option_of_kr_is_passed_on_only_if_the_table_names_it() {
    let root = tree::full();
    for line in
        ["kcat -C -t t", "kcat -P -t t", "rpk topic consume t", "rpk topic create t", "rpk acl delete"]
    {
        let translated = guess(&root, line).equivalent.expect(line);
        let tool = line.split(' ').next().unwrap();
        let rows = tools::blocks_of(tool).into_iter().flat_map(|block| block.rows);
        let named: Vec<&str> = rows.flat_map(|row| row.pattern.split([' ', '|', '='])).collect();

        let command = SplitLine::of(&root, &translated).command;
        let long = command.get_arguments().chain(root.get_arguments()).filter_map(clap::Arg::get_long);
        let short = ('A'..='Z').chain('a'..='z').map(|letter| format!("-{letter}"));
        let options = long.map(|name| format!("--{name}")).chain(short);
        for option in options.filter(|option| !named.contains(&option.as_str())) {
            let refused = guess(&root, &format!("{line} {option} 1"));
            assert_eq!(refused.equivalent, None, "{line} {option}");
            assert!(refused.message.unwrap().contains(&format!("option {option} of")), "{line} {option}");
        }
    }
}

#[test]
fn settings_that_only_the_other_tool_reads_prevent_the_offer() {
    let root = tree::full();
    let refusal = |line, variables: &[(&str, &str)]| {
        let variables = variables.iter().map(|(name, value)| (name.to_string(), value.to_string()));
        let surroundings = Surroundings { environment: &Environment::of(variables), stdin_is_terminal: true };
        let guess = Guess::of(&root, &words(line), surroundings);
        if guess.equivalent.is_some() { String::new() } else { guess.message.expect(line) }
    };

    for name in ["RPK_BROKERS", "RPK_PROFILE", "RPK_TLS_ENABLED", "REDPANDA_BROKERS"] {
        assert!(refusal("rpk topic list", &[(name, "a")]).contains(name));
        assert_eq!(refusal("rpk topic list", &[(name, ""), ("REDPANDA_VERSION", "1")]), "");
        assert_eq!(refusal("kcat -C -t t", &[(name, "a")]), "");
    }
    assert!(refusal("-C -t t", &[("KCAT_CONFIG", "a")]).contains("$KCAT_CONFIG"));

    let home = tempfile::tempdir().unwrap();
    let in_home = [("HOME", home.path().to_str().unwrap())];
    std::fs::create_dir_all(home.path().join(".config/rpk")).unwrap();
    std::fs::write(home.path().join(".config/rpk/rpk.yaml"), "").unwrap();
    assert!(refusal("rpk topic list", &in_home).contains("rpk.yaml"));
    assert_eq!(refusal("rpk topic list --profile prod", &in_home), "");
    assert_eq!(refusal("kcat -C -t t -b a:1", &in_home), "");

    std::fs::write(home.path().join(".config/kcat.conf"), "").unwrap();
    assert!(refusal("kcat -C -t t -b a:1", &in_home).contains("kcat.conf"));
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
    for Rule { pattern, result } in rules::equivalents().chain(rules::hints()) {
        for option in options_in(result) {
            assert!(has_option(&root, result, option), "{pattern}: {option}");
        }
    }
}

#[test]
fn rows_of_tools_have_valid_patterns_and_name_existing_options() {
    let root = tree::full();
    for block in ["kcat", "rpk"].into_iter().flat_map(tools::blocks_of) {
        for row in block.rows.iter().filter(|row| row.advice().is_none()) {
            let subject = tools::with_forms(row.pattern.split(' ').next().unwrap());
            let captures = vec![String::new(); regex::Regex::new(&subject).unwrap().captures_len() - 1];
            rules::fill(row.result, &captures, Vec::new());

            for option in options_in(row.result) {
                assert!(has_option(&root, block.heading.result, option), "{}: {option}", row.pattern);
            }
        }
    }
}

#[test]
fn every_row_of_rpk_cites_its_source() {
    let table = rules::parts_of_equivalents().1;
    let rows =
        table[table.find("[rpk ").unwrap()..].lines().filter_map(|line| Some((line, Rule::parse(line)?)));
    let without_source: Vec<&str> =
        rows.filter(|(line, _)| !line.contains(".go")).map(|(_, row)| row.pattern).collect();

    let options_of_kr =
        ["-X=(bootstrap.servers", "-b|--bootstrap-server", "-c|--context", "-y|--yes", "--dry-run"];
    let is_of_kr = |pattern: &&str| options_of_kr.iter().any(|start| pattern.starts_with(start));
    assert!(without_source.iter().all(is_of_kr), "{without_source:?}");
}

#[test]
fn equivalent_switches_off_no_question_or_guard_by_itself() {
    let rows = ["kcat", "rpk"].into_iter().flat_map(tools::blocks_of).flat_map(|block| block.rows);
    for Rule { pattern, result } in rules::equivalents().chain(rows) {
        let is_override = options_in(result).any(|option| ["-y", "--yes", "--unsafe"].contains(&option));
        assert!(!is_override || ["-y|--yes", "--no-confirm"].contains(&pattern), "{pattern}");
        assert!(!result.contains("||"), "{pattern}");
    }
}

#[test]
fn every_rule_has_an_example_that_runs() {
    let root = tree::full();
    let examples =
        include_str!("../../../tests/data/hints.txt").lines().filter(|line| !line.starts_with('#'));
    let typed = examples
        .filter_map(|line| Some(line.trim_start_matches("~ ").split_once(" => ")?.0.replace('\'', "")));
    let applied: Vec<&str> = typed.flat_map(|line| guess(&root, &line).patterns).collect();

    let patterns = rules::equivalents().chain(rules::hints()).map(|rule| rule.pattern);
    let without_example: Vec<&str> = patterns.filter(|pattern| !applied.contains(pattern)).collect();
    assert_eq!(without_example, [""; 0]);
}
