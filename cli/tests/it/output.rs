//! Tests of output formats, `--watch`, completion and suggestions with complete commands.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use kr_test_support::process::{self, Signal};
use kr_wire::compression::Codec;
use serde_json::Value;

use super::{FakeCluster, Setting, kr, kr_on, kr_with};

fn cluster() -> FakeCluster {
    let cluster = FakeCluster::start(3);
    cluster.state().add_topic("orders", 3);
    cluster.state().add_topic("payments", 1);
    cluster
}

#[test]
fn every_output_format_works_for_an_empty_list() {
    let cluster = cluster();
    let list =
        |form: &str| kr_on(&cluster, &["topic", "list", "-o", form, "--columns", "name,partitions"]).stdout;
    assert_eq!(list("csv"), "name,partitions\norders,3\npayments,1\n");
    assert_eq!(list("tsv"), "name\tpartitions\norders\t3\npayments\t1\n");
    assert_eq!(
        list("jsonl"),
        "{\"name\":\"orders\",\"partitions\":3}\n{\"name\":\"payments\",\"partitions\":1}\n"
    );
    assert_eq!(list("jsonpath=$.items[*].name"), "orders\npayments\n");
    assert_eq!(list("template={{name}} has {{partitions}}"), "orders has 3\npayments has 1\n");
    assert!(list("yaml").starts_with("kind: kr.topic.list/v1\ncontext: null\nitems:\n- name: orders\n"));
    let none = |form: &str| kr_on(&cluster, &["topic", "list", "nope", "-o", form]).stdout;
    assert_eq!(serde_json::from_str::<Value>(&none("json")).unwrap()["items"], Value::Array(Vec::new()));
    assert!(none("yaml").contains("\nitems: []\n"));
    assert_eq!((none("jsonl"), none("name")), (String::new(), String::new()));
    assert_eq!(none("csv").lines().count(), 1);
}

#[test]
fn yaml_quotes_names_that_yaml_1_1_does_not_read_as_text() {
    let cluster = FakeCluster::start(1);
    let names = ["no", "on", "1_000", "2026-01-31"];
    for name in names {
        cluster.state().add_topic(name, 1);
    }
    let list = kr_on(&cluster, &["topic", "list", "-o", "yaml"]).stdout;
    for name in names {
        assert!(list.contains(&format!("- name: '{name}'\n")), "{list}");
    }
}

#[test]
fn table_has_one_header_and_fixed_column_order() {
    let cluster = cluster();
    let wide = kr_on(&cluster, &["topic", "list", "-o", "wide"]).stdout;
    assert_eq!(wide.lines().count(), 3);
    assert!(wide.starts_with("TOPIC ") && !wide.contains("NAME"), "{wide}");
    let list = |args: &[&str]| kr_on(&cluster, &[&["topic", "list"], args].concat());
    assert_eq!(
        list(&["--sort-by", "partitions", "--columns", "PARTITIONS,NAME"]).stdout,
        "PARTITIONS  NAME\n         1  payments\n         3  orders\n"
    );
    assert_eq!(list(&["--no-headers", "--columns", "name"]).stdout, "orders\npayments\n");
    assert!(list(&["--columns", "name,size"]).stdout.contains("SIZE OF LEADERS"));
    let wrong = list(&["--columns", "weight"]);
    assert_eq!((wrong.code, wrong.stdout.as_str()), (2, ""));
}

#[test]
fn table_fits_the_terminal_and_is_complete_in_a_pipe() {
    let cluster = cluster();
    let name = "a".repeat(200);
    cluster.state().add_topic(&name, 1);
    let setting = Setting { is_terminal: true, ..Setting::clean() };
    let seen = kr_with(&cluster, setting, &["topic", "list", "--no-color"]).stdout;
    assert!(seen.lines().all(|line| line.chars().count() <= 120), "{seen}");
    assert!(kr_on(&cluster, &["topic", "list"]).stdout.contains(&name));
}

#[test]
fn similar_names_are_suggested() {
    let cluster = cluster();
    insta::assert_snapshot!(kr_on(&cluster, &["topic", "describe", "ordres", "-o", "name"]).page(), @r#"
    [exit 1]
    [stderr]
    error: cannot find topic "ordres": the topic or partition does not exist (UNKNOWN_TOPIC_OR_PARTITION)
    hint: list the topics with `kr topic list`
    hint: did you mean "orders"?
    "#);
    insta::assert_snapshot!(kr_on(&cluster, &["consume", "paymnets"]).page(), @r#"
    [exit 1]
    [stderr]
    error: cannot find topic "paymnets": the topic or partition does not exist (UNKNOWN_TOPIC_OR_PARTITION)
    hint: list the topics with `kr topic list`
    hint: did you mean "payments"?
    "#);
    assert!(kr(&["topic", "lst"]).stderr.contains("did you mean `kr topic list`?"));
}

#[test]
fn similar_contexts_are_suggested() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("config.toml");
    std::fs::write(&file, "[contexts.prod]\nbootstrap_servers = \"p:1\"\n").unwrap();
    let ran = kr(&["--config", file.to_str().unwrap(), "-c", "prdo", "topic", "list"]);
    assert_eq!(ran.code, 2);
    assert!(ran.stderr.ends_with("hint: did you mean \"prod\"?\n"), "{}", ran.stderr);
}

/// Returns a command that runs the program as its own process, for tests with signals and shells.
fn program(cluster: &FakeCluster) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kr"));
    command.env_clear().env("KR_BOOTSTRAP_SERVERS", cluster.bootstrap().join(","));
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// Interrupts a process like Ctrl-C. Returns its exit code and standard error.
fn interrupt(child: Child) -> (Option<i32>, String) {
    process::signal(Signal::INT, child.id().into());
    let output = child.wait_with_output().unwrap();
    (output.status.code(), String::from_utf8(output.stderr).unwrap())
}

#[test]
fn watched_json_lines_contain_changes() {
    let cluster = cluster();
    let args = ["topic", "list", "-w=100ms", "-o", "jsonl"];
    let mut child = program(&cluster).args(args).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let mut event = || {
        let event: Value = serde_json::from_str(&lines.next().unwrap().unwrap()).unwrap();
        assert!(event["at"].as_str().unwrap().ends_with('Z'));
        format!("{} {}", event["event"].as_str().unwrap(), event["item"]["name"].as_str().unwrap())
    };
    assert_eq!([event(), event()], ["added orders", "added payments"]);
    cluster.state().partition("orders", 0).isr = vec![1];
    assert_eq!(event(), "changed orders");
    cluster.state().topics.remove("payments");
    assert_eq!(event(), "removed payments");
    cluster.state().add_topic("refunds", 1);
    assert_eq!(event(), "added refunds");
    assert_eq!(interrupt(child), (Some(130), String::new()));
}

#[test]
fn watched_tables_are_printed_one_after_another_in_a_pipe() {
    let cluster = cluster();
    let mut child = program(&cluster).args(["topic", "list", "-w=100ms"]).spawn().unwrap();
    // The pipe stays open, because closing it would end the command too.
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let seen: Vec<String> = lines.by_ref().take(10).map(Result::unwrap).collect();
    let is_time = |line: &String| line.parse::<jiff::Timestamp>().is_ok();
    assert_eq!(seen.iter().map(is_time).collect::<Vec<_>>()[..6], [true, false, false, false, false, true]);
    assert_eq!(seen[1..4], seen[6..9]);
    assert!(seen[4].is_empty());
    assert_eq!(interrupt(child).0, Some(130));
}

#[test]
fn watch_fails_if_the_first_run_fails() {
    let cluster = cluster();
    let ran = kr_on(&cluster, &["topic", "describe", "ordres", "-w"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (1, ""));
    assert!(ran.stderr.contains("UNKNOWN_TOPIC_OR_PARTITION"));
    assert_eq!(kr_on(&cluster, &["topic", "list", "-w", "-o", "csv"]).code, 2);
    assert_eq!(kr_on(&cluster, &["topic", "list", "-w=1ms"]).code, 2);
    assert_eq!(kr_on(&cluster, &["topic", "create", "t", "-w"]).code, 2);
}

/// Returns the completions for the last word.
fn completions(cluster: &FakeCluster, words: &[&str]) -> Vec<String> {
    let home = tempfile::tempdir().unwrap();
    let complete = || {
        program(cluster)
            .env("KR_COMPLETE", "bash")
            .env("KR_COMPLETE_LINE", words.join(" "))
            .env("HOME", home.path())
            .arg("--")
            .args(words)
            .output()
            .unwrap()
    };
    // Completion waits only briefly for a cluster, so its cache is filled first.
    for listing in ["refresh-topic", "refresh-group"] {
        let mut refresh = program(cluster);
        refresh.env("KR_COMPLETE", listing).env("HOME", home.path()).args(["--", "kr"]);
        assert!(refresh.output().unwrap().status.success());
    }
    let output = complete();
    assert_eq!((output.status.code(), output.stderr.as_slice()), (Some(0), &b""[..]));
    String::from_utf8(output.stdout).unwrap().lines().map(str::to_owned).collect()
}

#[test]
fn names_of_the_cluster_are_completed() {
    let cluster = cluster();
    cluster.state().add_topic("evil\u{1b}[2J", 1);
    assert_eq!(completions(&cluster, &["kr", "topic", "desc"]), ["describe"]);
    assert_eq!(completions(&cluster, &["kr", "topic", "describe", "pay"]), ["payments"]);
    assert_eq!(completions(&cluster, &["kr", "topic", "describe", "orders", "p"]), ["payments"]);
    assert_eq!(completions(&cluster, &["kr", "consume", "ord"]), ["orders"]);
    assert_eq!(
        completions(&cluster, &["kr", "topic", "create", "x", "-C", "retention.m"]),
        ["retention.ms="]
    );
    assert_eq!(completions(&cluster, &["kr", "topic", "list", "-o", "js"]), ["json", "jsonl", "jsonpath="]);
    assert_eq!(completions(&cluster, &["kr", "topic", "describe", "evil"]), Vec::<String>::new());
}

#[test]
fn completed_names_are_quoted_and_never_become_options() {
    let cluster = cluster();
    for group in ["x$(touch ran)", "--all-of-them"] {
        cluster.state().groups.entry(group.to_owned()).or_default();
    }
    assert_eq!(completions(&cluster, &["kr", "group", "delete", r"x\$"]), [r"x\$\(touch\ ran\)"]);
    assert_eq!(completions(&cluster, &["kr", "group", "delete", "--all-o"]), Vec::<String>::new());
    assert_eq!(completions(&cluster, &["kr", "group", "delete", "--", "--all-o"]), ["--all-of-them"]);
}

#[test]
fn printed_names_and_exports_name_the_same_groups_when_they_are_read() {
    let cluster = cluster();
    let mut names = ["#1", " a", "a", "a b,c;d,e", "-x", "=1+1", "a\nb", r"a\x0ab", "*", "it's \"so\""];
    names.sort_unstable();
    cluster.state().groups.clear();
    for name in names {
        cluster
            .state()
            .groups
            .entry(name.to_owned())
            .or_default()
            .committed
            .insert(("orders".to_owned(), 0), 0);
    }
    let groups_in = |printed: &[&str], reader: &[&str]| {
        let setting = Setting { stdin: kr_on(&cluster, printed).stdout.into(), ..Setting::clean() };
        let ran = kr_with(&cluster, setting, &[reader, &["-o", "json"]].concat());
        assert_eq!(ran.code, 0, "{printed:?}: {}", ran.page());
        let document: Value = serde_json::from_str(&ran.stdout).unwrap();
        let items = document["items"].as_array().unwrap().iter();
        let mut groups: Vec<String> = items.map(|item| item["group"].as_str().unwrap().to_owned()).collect();
        groups.sort();
        groups
    };
    assert_eq!(groups_in(&["group", "list", "-o", "name"], &["group", "describe", "-"]), names);
    for format in ["table", "csv", "tsv", "json", "jsonl", "yaml"] {
        let reset = ["group", "reset", "--all-groups", "--to", "file:-", "--dry-run"];
        assert_eq!(groups_in(&["offset", "export", "--all-groups", "-o", format], &reset), names, "{format}");
    }
    let exported = kr_on(&cluster, &["offset", "export", "--all-groups"]);
    assert!(
        exported.stderr.contains("as a formula") && !exported.stdout.contains("'="),
        "{}",
        exported.page()
    );
}

#[test]
fn completion_is_silent_if_the_cluster_is_unreachable() {
    let cluster = FakeCluster::start(1);
    let words = ["kr", "topic", "describe", "-b", "127.0.0.1:1", "o"];
    assert_eq!(completions(&cluster, &words), Vec::<String>::new());
}

#[test]
fn bash_completes_with_the_script() {
    let cluster = cluster();
    let script = kr(&["completion", "bash"]).stdout;
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("kr.bash"), script).unwrap();
    let programs = std::path::Path::new(env!("CARGO_BIN_EXE_kr")).parent().unwrap();
    let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
    // Bash 3.2 has none of these builtins. Completion waits only briefly for a cluster, so its cache is filled first.
    let line = "KR_COMPLETE=refresh-topic kr -- kr >/dev/null; \
        enable -n mapfile readarray compopt; source ./kr.bash; COMP_WORDS=(kr topic describe pay); COMP_CWORD=3; COMP_TYPE=9; \
        COMP_LINE='kr topic describe pay'; COMP_POINT=21; \
        _clap_complete_kr kr pay describe; printf '%s\\n' \"${COMPREPLY[@]}\"";
    let output = Command::new("bash")
        .args(["--norc", "--noprofile", "-c", line])
        .current_dir(directory.path())
        .env_clear()
        .env("PATH", path)
        .env("HOME", directory.path())
        .env("KR_BOOTSTRAP_SERVERS", cluster.bootstrap().join(","))
        .output()
        .unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(String::from_utf8_lossy(&output.stdout), "payments\n", "{stderr}");
}

/// Starts a cluster in which "worst" has no offset in one of two partitions, so that its lag is only a lower bound.
fn cluster_with_lag() -> FakeCluster {
    let cluster = FakeCluster::start(1);
    let mut state = cluster.state();
    state.add_topic("a-empty", 1);
    state.add_topic("events", 2);
    for partition in 0..2 {
        state
            .partition("events", partition)
            .append(&kr_test_support::fake::batch(&["a", "b"], Codec::None))
            .unwrap();
    }
    for (group, offsets) in [("fine", &[2, 2][..]), ("slow", &[1, 2]), ("worst", &[0])] {
        let committed = &mut state.groups.entry(group.to_owned()).or_default().committed;
        committed.extend((0..).zip(offsets).map(|(index, offset)| (("events".to_owned(), index), *offset)));
    }
    drop(state);
    cluster
}

#[test]
fn sorting_reads_its_field_and_uses_lower_bounds_in_every_format() {
    let cluster = cluster_with_lag();
    for (command, column, wanted) in [
        (["group", "lag"], "lag:desc", &["worst", "slow", "fine"][..]),
        (["group", "list"], "lag:desc", &["worst", "slow", "fine"]),
        (["topic", "list"], "replica_bytes:desc", &["events", "a-empty"]),
        (["topic", "list"], "size:desc", &["events", "a-empty"]),
        (["topic", "list"], "records:desc", &["events", "a-empty"]),
    ] {
        for format in ["table", "name", "csv"] {
            let ran = kr_on(
                &cluster,
                &[&command[..], &["--sort-by", column, "--no-headers", "-o", format]].concat(),
            );
            let names: Vec<&str> =
                ran.stdout.lines().filter_map(|line| line.split([' ', ',']).next()).collect();
            assert_eq!(names, wanted, "{command:?} {column} {format}: {}", ran.page());
        }
    }
}

#[test]
fn sorting_by_a_field_without_values_causes_a_warning() {
    let ran = kr_on(&cluster(), &["partition", "list", "--sort-by", "target_replicas"]);
    assert_eq!(ran.stderr, "warning: --sort-by has no effect: no item has a value for \"target_replicas\"\n");
}

#[test]
fn completion_reads_the_line_like_the_program_and_offers_values() {
    let cluster = cluster();
    for (line, wanted) in [
        ("kr -c dev topic desc", "describe"),
        ("kr --profile group topic -c list desc", "describe"),
        ("kr group reset g --to ear", "earliest"),
        ("kr group reset g --to=la", "--to=latest"),
        ("kr topic create t -C cleanup.policy=d", "cleanup.policy=delete"),
        ("kr topic config set t cleanup.policy=compact,d", "cleanup.policy=compact,delete"),
        ("kr broker config set 1 unclean.leader.election.enable=f", "unclean.leader.election.enable=false"),
        ("kr -X security.protocol=SASL_S", "security.protocol=SASL_SSL"),
        ("kr topic list -X security.prot", "security.protocol="),
        ("kr produce t --property parse.k", "parse.key="),
        ("kr produce t --property parse.key=t", "parse.key=true"),
        ("kr tail t --property print.k", "print.key="),
        ("kr topic config get t retention.m", "retention.ms"),
        ("kr broker config get 1 num.io", "num.io.threads"),
        ("kr topic config get paym", "payments"),
        ("kr topic config get t retention.m", "retention.ms"),
        ("kr man topic desc", "describe"),
    ] {
        assert_eq!(completions(&cluster, &Vec::from_iter(line.split(' '))), [wanted], "{line}");
    }
}

#[test]
fn script_completes_exactly_the_options_in_its_help() {
    let cluster = cluster();
    let scripts = include_str!("../../../packaging/image/scripts.txt").lines();

    let mut count = 0;
    for script in scripts.filter(|script| *script != "kafka-storage") {
        let help = kr(&[script, "--help"]).stdout;
        let Some(listed) = help.strip_prefix(&format!("{script} supports ")) else { continue };
        let mut wanted: Vec<&str> = listed.split(".\n").next().unwrap().split(", ").collect();
        // These work only inside the image.
        wanted.retain(|option| !["--zookeeper", "-z", "--authorizer-properties"].contains(option));
        wanted.extend(["--help", "--version"]);
        wanted.sort_unstable();

        let mut offered = completions(&cluster, &["kr", script, "-"]);
        offered.sort();
        assert_eq!(offered, wanted, "{script}");
        count += 1;
    }
    assert!(count > 10, "{count}");
}

#[test]
fn script_completes_the_values_of_its_options() {
    let cluster = cluster();
    cluster.state().groups.entry("payroll".to_owned()).or_default();

    for (line, wanted) in [
        ("kr kafka-topics --describe --topic pay", "payments"),
        ("kr --utc bin/kafka-topics.sh -describe -topic pay", "payments"),
        ("kr kafka-topics --topic=pay", "--topic=payments"),
        ("kr kafka-topics --create --topic pay", ""),
        ("kr kafka-topics --topic --topic --desc", "--describe"),
        ("kr kafka-topics --list do", ""),
        ("kr kafka-topics --list --he", ""),
        ("kr kafka-topics --list --ut", ""),
        ("kr kafka-topics -y", ""),
        ("kr kafka-topics --create --config cleanup.policy=d", "cleanup.policy=delete"),
        ("kr kafka-consumer-groups --group pay", "payroll"),
        ("kr kafka-consumer-groups --list --state St", "Stable"),
        ("kr kafka-consumer-groups --list --state --verb", "--verbose"),
        ("kr kafka-consumer-groups --from-file Cargo.t", "Cargo.toml"),
        ("kr kafka-configs --entity-type t", "topics"),
        ("kr kafka-configs --entity-type topics --entity-name pay", "payments"),
        ("kr kafka-configs --entity-type groups --entity-name pay", "payroll"),
        ("kr kafka-configs --broker 1 --delete-config num.io", "num.io.threads"),
        ("kr kafka-console-consumer --property print.key=t", "print.key=true"),
        ("kr kafka-console-producer --property parse.k", "parse.key="),
        ("kr kafka-cluster cl", "cluster-id"),
        ("kr kafka-cluster api", "api-versions"),
        ("kr kafka-cluster cluster-id cl", ""),
        ("kr kafka-storage random-uuid -", ""),
        ("kr topic describe kafka-topics pay", "payments"),
    ] {
        assert_eq!(completions(&cluster, &Vec::from_iter(line.split(' '))).join(" "), wanted, "{line}");
    }
}

#[test]
fn shared_argument_completes_the_names_of_each_command() {
    let cluster = cluster();
    cluster.state().groups.entry("payroll".to_owned()).or_default();

    for (line, wanted) in [
        ("kr offset list pay", "payments"),
        ("kr offset list --group pay", "payroll"),
        ("kr topic describe pay", "payments"),
        ("kr topic config get retention.m", ""),
        ("kr topic list --property parse.k", ""),
    ] {
        assert_eq!(completions(&cluster, &Vec::from_iter(line.split(' '))).join(" "), wanted, "{line}");
    }
}
