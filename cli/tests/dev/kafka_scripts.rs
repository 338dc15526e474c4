//! `kr` under the names of Kafka's scripts. The suite `scripts` compares the output with that of Kafka's own.

use std::io::Write;
use std::os::unix::process::CommandExt;
use std::process::{Output, Stdio};
use std::time::{Duration, Instant};

use super::{User, text, words};

struct Scripts {
    user: User,
    bootstrap: String,
}

impl Scripts {
    fn start(options: &str) -> Self {
        Self::start_nodes(1, options)
    }

    fn start_nodes(nodes: usize, options: &str) -> Self {
        let user = User::new();
        let up = user.item(&words(&format!("dev up -d -n{nodes} --port 0 {options}")));
        Self { bootstrap: up["bootstrap_servers"].as_str().expect("an address").to_owned(), user }
    }

    /// Runs a line in which `BROKER` stands for the address of the cluster.
    fn run(&self, line: &str, input: &str) -> Output {
        let line = line.replace("BROKER", &self.bootstrap);
        let line = words(&line);
        let mut command = self.user.command(&line[1..]);
        command.arg0(line[0]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("kr runs");
        child.stdin.take().expect("it is piped").write_all(input.as_bytes()).expect("the input is read");
        child.wait_with_output().expect("it ends")
    }

    fn done(&self, line: &str) -> String {
        let output = self.run(line, "");
        assert!(output.status.success(), "{line}: {output:?}");
        text(&output.stdout)
    }

    /// Writes a plan for partition 0 of the topic `t`, and returns the start of a line that uses it.
    fn reassign_to(&self, replicas: &str) -> String {
        let file = self.user.home.path().join(format!("to-{replicas}.json"));
        let plan = format!(r#"{{"partitions":[{{"topic":"t","partition":0,"replicas":[{replicas}]}}]}}"#);
        std::fs::write(&file, plan).expect("it is writable");
        format!(
            "kr kafka-reassign-partitions --bootstrap-server BROKER --reassignment-json-file {}",
            file.display()
        )
    }

    /// Returns the committed offsets of all groups.
    fn offsets(&self) -> String {
        self.done("kr offset export --all-groups")
    }

    /// Writes a file, and returns its path.
    fn file(&self, content: &str) -> String {
        let file = self.user.home.path().join("offsets.csv");
        std::fs::write(&file, content).expect("it is writable");
        file.display().to_string()
    }

    /// Returns both streams of a line that must have exit code 1.
    fn fails(&self, line: &str) -> (String, String) {
        let output = self.run(line, "");
        assert_eq!(output.status.code(), Some(1), "{line}: {output:?}");
        (text(&output.stdout), text(&output.stderr))
    }
}

#[test]
fn topics_are_managed_with_kafkas_options_and_appear_in_the_journal() {
    let scripts = Scripts::start("");
    let topics = |rest: &str| format!("/opt/kafka/bin/kafka-topics.sh --bootstrap-server BROKER {rest}");
    let create =
        topics("--create --topic a --partitions 2 --replication-factor -1 --config retention.ms=7000000");
    assert_eq!(scripts.done(&create), "Created topic a.\n");
    assert_eq!(scripts.done(&format!("{create} --if-not-exists")), "");
    assert!(scripts.fails(&create).0.contains("already exists"));
    assert!(scripts.fails(&topics("--create --topic b --partitions 0")).0.contains("at least 1"));
    scripts.done(&topics("--create --topic b"));
    assert_eq!(scripts.done("kafka-topics --zookeeper zk.invalid:2181 --list"), "a\nb\n");

    scripts.done(&topics("--alter --topic a --partitions 3"));
    scripts.done(&topics("--alter --topic a --partitions 3"));
    scripts.done("kafka-configs --bootstrap-server BROKER --alter --topic a --add-config cleanup.policy=[compact,delete]");
    let dash = scripts.run(
        "kafka-configs --bootstrap-server BROKER --alter --topic - --add-config segment.ms=77777777",
        "",
    );
    assert!(!dash.status.success() && text(&dash.stderr).contains("--regex"), "{dash:?}");
    assert!(!scripts.run(&topics("--create --topic -"), "").status.success());
    let described = scripts.done(&topics("--describe --topic a"));
    for part in
        ["\tPartitionCount: 3\t", "cleanup.policy=compact,delete", "\tPartition: 2\tLeader: 1\tReplicas: 1\t"]
    {
        assert!(described.contains(part), "{described}");
    }
    assert_eq!(scripts.done(&topics("--delete --topic a,b")), "");
    assert!(scripts.fails(&topics("--describe --topic a")).0.contains("does not exist"));
    assert_eq!(scripts.done(&topics("--delete --topic a --if-exists")), "");
    assert!(scripts.user.done(&["journal"]).contains("delete 2 topics"));
}

#[test]
fn health_checks_pass_only_while_the_cluster_runs() {
    let scripts = Scripts::start("--cluster-id abc");
    let file = scripts.user.home.path().join("client.properties");
    std::fs::write(&file, "").expect("it is writable");
    let checks = [
        ("kafka-cluster cluster-id -b BROKER --config FILE", "Cluster ID: abc\n"),
        ("kafka-broker-api-versions --bootstrap-server=BROKER", "\n\tApiVersions(18): 0 to "),
        (
            "kafka-metadata-quorum --bootstrap-server BROKER --command-config FILE describe --status",
            "LeaderId:               1\n",
        ),
        ("kafka-cluster api-versions -b BROKER -c FILE", "\n\tApiVersions(18): 0 to "),
        ("kafka-cluster list-endpoints -b BROKER -c FILE --include-fenced-brokers", " unfenced   broker "),
        (
            "kafka-metadata-quorum --bootstrap-server BROKER --command-config FILE describe --status",
            "[{\"id\": 1, \"endpoints\": [\"CONTROLLER://127.0.0.1:",
        ),
        (
            "kafka-metadata-quorum --bootstrap-server BROKER --command-config FILE describe --replication",
            "\tLeader\t\n",
        ),
        ("cub kafka-ready -b BROKER 1 0", ""),
    ];
    let checks = checks.map(|(line, part)| (line.replace("FILE", &file.display().to_string()), part));
    for (line, part) in &checks {
        assert!(scripts.done(line).contains(part), "{line}");
    }
    assert!(scripts.fails("cub kafka-ready -b BROKER 2 0").1.contains("1 active broker"));
    // The cluster keeps the port of a node that is down.
    scripts.user.done(&words("dev kill 1"));
    std::fs::write(&file, "default.api.timeout.ms=1\n").expect("it is writable");
    for (line, _) in &checks {
        assert_eq!(scripts.fails(line).0, "");
    }
}

#[test]
fn console_clients_create_the_topic_and_keep_keys() {
    let scripts = Scripts::start("");
    let producer = "kafka-console-producer --broker-list BROKER --topic a --property parse.key=true --property key.separator=:";
    let produced = scripts.run(producer, "k:1\nl:2\n");
    assert!(produced.status.success() && produced.stdout.is_empty(), "{produced:?}");
    let consumer = "kafka-console-consumer --bootstrap-server BROKER --topic a";
    let with_keys = format!("{consumer} --from-beginning --max-messages 2 --property print.key=true");
    assert_eq!(scripts.done(&with_keys), "k\t1\nl\t2\n");
    assert_eq!(scripts.done(&with_keys.replace("key=true", "value=false")), "");
    assert_eq!(scripts.done(&format!("{consumer} --timeout-ms 100")), "");
}

#[test]
fn console_producer_writes_each_line_as_it_is() {
    let scripts = Scripts::start("--topic t:1");
    let lines = "\u{feff}a\r\n\n{\n}\n \nb\rc\nlast";
    assert!(
        scripts.run("kafka-console-producer --bootstrap-server BROKER --topic t", lines).status.success()
    );
    assert_eq!(scripts.done("kr consume t -f %v|"), "\u{feff}a||{|}| |b\rc|last|");
}

#[test]
fn users_come_from_the_format_of_the_storage_and_from_kafka_configs() {
    let scripts = Scripts { user: User::new(), bootstrap: String::new() };
    let id = scripts.done("kafka-storage random-uuid");
    scripts.done(&format!(
        "kafka-storage format -g -t {id} -c any --add-scram SCRAM-SHA-512=[name=a,password=geheim]"
    ));
    scripts.user.done(&words("dev up -d --container --port 0 --set listeners=PLAINTEXT://localhost:9092"));
    assert_eq!(scripts.user.done(&words("cluster id")), id);
    let found =
        std::process::Command::new("grep").args(["-rl", "geheim"]).arg(scripts.user.home.path()).output();
    assert_eq!(text(&found.expect("grep runs").stdout), "");
    let set = "kafka-configs --zookeeper zk --alter --entity-type users --entity-name c --add-config SCRAM-SHA-256=[iterations=8192,password=d]";
    assert_eq!(scripts.done(set), "Completed updating config for user c.\n");
    let names = scripts.user.done(&words("user list -o name"));
    assert!(names.starts_with("a\n") && names.ends_with("c\n"), "{names}");
}

#[test]
fn other_options_and_scripts_print_the_translated_line() {
    let scripts = Scripts { user: User::new(), bootstrap: "broker.invalid:1".to_owned() };
    for (line, hint) in [
        ("kafka-metadata-quorum --bootstrap-server BROKER remove-controller -i 3", "`kr quorum remove"),
        (
            "kafka-metadata-quorum --bootstrap-server BROKER describe --status --replication",
            "support --replication",
        ),
        (
            "kafka-metadata-quorum --bootstrap-server BROKER describe --status --human-readable",
            "support --human-readable",
        ),
        ("kafka-cluster cluster-id -b BROKER --include-fenced-brokers", "support --include-fenced-brokers"),
        ("kafka-configs --bootstrap-server BROKER --alter --ip-defaults --add-config a=1", "`kr quota set`"),
        ("kafka-consumer-groups --bootstrap-server BROKER --list --type share", "classic or consumer"),
        ("kafka-topics --bootstrap-server BROKER --list --partitions 3", "`kr topic"),
        ("kafka-topics --zookeeper zk.invalid --list", "--bootstrap-server"),
        ("kafka-cluster unregister --id 3", "`kr broker unregister 3`"),
        ("kafka-share-groups.sh --describe --group g", "`kr group describe g`"),
    ] {
        assert!(scripts.fails(line).1.contains(hint), "{line}");
    }
}

#[test]
fn api_versions_names_a_dead_node_and_succeeds() {
    let scripts = Scripts::start_nodes(3, "");
    let status = scripts.user.item(&words("dev status"));
    let line = format!("kafka-cluster api-versions -C 127.0.0.1:{}", status["nodes"][0]["controller_port"]);
    let counts = || {
        let printed = scripts.done(&line);
        [" -> (\n", "(id: 3 rack: null isFenced: false) -> ERROR: "].map(|part| printed.matches(part).count())
    };
    assert_eq!(counts(), [3, 0]);

    scripts.user.done(&words("dev kill 3 --wait"));
    scripts.user.done(&words("wait --for broker=3:fenced"));
    assert_eq!(counts(), [2, 1]);
}

#[test]
fn reading_options_select_by_id_type_and_entity() {
    let scripts = Scripts::start("--topic t:1 --topic other:1");
    let done = |line: &str| scripts.done(&format!("{line} --bootstrap-server BROKER"));
    done("kr group create g --topic t --to earliest");
    done("kr quota set --ip-default connection_creation_rate=500 --yes");
    done("kr client-metrics set m --interval 5s --yes");

    let topic = scripts.user.item(&words("topic describe t"));
    let by_id = format!("kafka-topics --describe --topic other --topic-id={}", topic["id"].as_str().unwrap());
    assert_eq!(done(&by_id), done("kafka-topics --describe --topic t").replace("Elr: ", "Elr: N/A"));
    assert!(scripts.done("kafka-configs --bootstrap BROKER --describe --topic t").contains("for topic t"));
    let absent = "kafka-topics --describe --topic-id AAAAAAAAAAAAAAAAAAAAAg --bootstrap-server BROKER";
    assert!(scripts.fails(absent).1.contains("does not exist"));
    assert_eq!(scripts.done(&format!("{absent} --if-exists")), "");

    for (line, wanted) in [
        ("kafka-consumer-groups --list --state --type classic", "GROUP TYPE STATE g Classic Empty"),
        ("kafka-consumer-groups --list --type consumer", "GROUP TYPE"),
        ("kafka-get-offsets --topic t --time earliest-local", "t:0:0"),
        (
            "kafka-configs --describe --ip-defaults",
            "Quota configs for the default ip are connection_creation_rate=500.0",
        ),
        (
            "kafka-configs --describe --entity-type client-metrics",
            "Dynamic configs for client-metric m are: interval.ms=5000 sensitive=false \
             synonyms={DYNAMIC_CLIENT_METRICS_CONFIG:interval.ms=5000}",
        ),
    ] {
        assert_eq!(done(line).split_whitespace().collect::<Vec<_>>().join(" "), wanted);
    }
}

#[test]
fn console_consumer_continues_in_its_group_until_the_offsets_are_reset() {
    let scripts = Scripts::start("");
    let done = |line: &str| scripts.done(&format!("{line} --bootstrap-server BROKER"));
    scripts.run(
        "kafka-console-producer --bootstrap-server BROKER --topic t --property parse.headers=true",
        "h:1\ta\nh:2\tb\n",
    );
    let next = || done("kafka-console-consumer --topic t --from-beginning --max-messages 1 --group g");
    assert_eq!([next(), next()], ["a\n", "b\n"]);
    let reset = "kafka-consumer-groups --reset-offsets --group g --all-topics --shift-by -1";
    for (mode, row) in [("", "g t 0 2 2 0 - - -"), ("--execute", "g t 0 1 2 1 - - -")] {
        done(&format!("{reset} {mode}"));
        assert!(words(&done("kafka-consumer-groups --describe --group g")).ends_with(&words(row)));
    }
    let fields = "--property print.headers=true --property print.key=true --property print.value=true";
    assert_eq!(
        done(&format!("kafka-console-consumer --topic t --partition 0 --offset 1 --max-messages 1 {fields}")),
        "h:2\tnull\tb\n"
    );
    assert_eq!(done("kafka-get-offsets --topic t"), "t:0:2\n");
}

#[test]
fn acls_are_removed_only_with_their_operation() {
    let scripts = Scripts::start("");
    let acls = |line: &str| scripts.done(&format!("kafka-acls --bootstrap-server BROKER --topic t {line}"));
    acls("--add --allow-principal User:a --operation Read");
    acls("--remove --force --allow-principal User:a");
    assert!(acls("--list").contains("\t(principal=User:a, host=*, operation=READ, permissionType=ALLOW)\n"));
    acls("--remove --force --allow-principal User:a --operation Read");
    assert_eq!(acls("--list"), "");
}

#[test]
fn script_after_kr_uses_the_context_and_needs_confirmation() {
    let scripts = Scripts::start("");
    assert_eq!(
        scripts.done("kr kafka-topics.sh --create --topic kafka-topics"),
        "Created topic kafka-topics.\n"
    );
    let delete = "kr -c dev bin/kafka-topics.sh --delete --topic kafka-.*";

    assert!(scripts.fails(delete).1.contains("repeat with --yes"));
    assert!(scripts.done(&format!("{delete} --dry-run")).contains("kafka-topics"));
    assert_eq!(scripts.done("kr topic list kafka-topics -o name"), "kafka-topics\n");

    scripts.done(&format!("{delete} --yes"));
    assert_eq!(scripts.done("kr kafka-topics --bootstrap-server BROKER --list"), "\n");
    assert!(scripts.done("kr journal").contains("delete"));
}

#[test]
fn script_after_kr_obeys_a_read_only_context() {
    let scripts = Scripts::start("--topic t:1");
    scripts.done("kr context add prod -b BROKER --read-only");

    for line in [
        "kafka-topics --delete --topic t --yes",
        "kafka-topics --bootstrap-server BROKER --create --topic u",
        "kafka-configs --alter --topic t --add-config segment.ms=77777777",
        "kafka-consumer-groups --reset-offsets --group g --topic t --to-latest --execute",
        "kafka-acls --add --allow-principal User:a --topic t",
        "kafka-console-consumer --topic t --group g --timeout-ms 60000",
    ] {
        assert!(scripts.fails(&format!("kr -c prod {line}")).1.contains("read-only"), "{line}");
    }
    let produced = scripts.run("kr -c prod kafka-console-producer --topic t", "a\n");
    assert!(text(&produced.stderr).contains("read-only"), "{produced:?}");
    assert_eq!(scripts.done("kr -c prod kafka-topics --list --exclude-internal"), "t\n");
}

#[test]
fn script_after_kr_changes_nothing_if_its_meaning_would_differ() {
    let scripts = Scripts::start("--topic t:1 --topic u:1");
    let journal = scripts.done("kr journal");

    for (line, advice) in [
        ("kafka-topics --zookeeper zk.invalid --delete --topic t --yes", "--bootstrap-server"),
        ("kafka-topics --bootstrap-server= --delete --topic t --yes", "--bootstrap-server"),
        ("kafka-topics --delete --topic t --yes -c other", "options of kr first"),
        ("kafka-topics --alter --topic t,u --partitions 2", "one topic"),
        (
            "kafka-configs --alter --topic t --add-config segment.ms=77777777 --delete-config x",
            "separate calls",
        ),
        (
            "kafka-consumer-groups --reset-offsets --group g --topic t --to-datetime 2026-01-31 --execute",
            "a time",
        ),
        ("kafka-consumer-groups --reset-offsets --group g --topic t --by-duration 5 --execute", "PT1H"),
        (
            "kafka-consumer-groups --reset-offsets --group g --topic t --topic x --to-latest --execute",
            "\"x\"",
        ),
        ("kafka-consumer-groups --reset-offsets --group g --topic t:0,7 --to-latest --execute", "t-7"),
        ("kafka-consumer-groups --delete-offsets --group g --all-topics", "needs --topic"),
        ("kafka-topics --alter --topic t --config retention.ms=1", "kafka-configs"),
        ("kafka-topics --alter --topic t --partitions 2 --config retention.ms=1", "kafka-configs"),
        ("kafka-console-producer --topic t --dry-run", "--dry-run"),
        ("kafka-console-producer --topic t --producer-property parse.key=true", "--reader-property"),
        ("kafka-storage format -t abc -c server.properties", "does not format"),
    ] {
        assert!(scripts.fails(&format!("kr {line}")).1.contains(advice), "{line}");
    }
    assert_eq!(scripts.done("kr journal"), journal);
}

/// Starts a cluster in which `billing` has read the two records of `orders`, and `web` reads only `clicks`.
fn two_groups() -> Scripts {
    let scripts = Scripts::start("--topic orders:1 --topic clicks:2");
    assert!(scripts.run("kr produce orders", "a\nb\n").status.success());
    let file = scripts.file(TWO_GROUPS);
    scripts.done(&format!("kr offset import {file} --yes"));
    scripts
}

const TWO_GROUPS: &str = "billing,orders,0,2\nweb,clicks,0,0\nweb,clicks,1,0\n";
const RESET: &str = "kr kafka-consumer-groups --reset-offsets";

#[test]
fn offsets_are_listed_for_those_partitions_that_exist() {
    let scripts = Scripts::start("--topic a:1 --topic b:2");

    assert_eq!(scripts.done("kr kafka-get-offsets --topic a|b --partitions 1,7"), "b:1:0\n");
    assert!(scripts.fails("kr kafka-get-offsets --topic a|b --partitions 7").1.contains("no partition"));
}

#[test]
fn reset_of_all_groups_also_selects_those_that_never_read_the_topic() {
    let scripts = two_groups();

    scripts.done(&format!("{RESET} --all-groups --topic orders --to-offset 1 --execute"));
    assert_eq!(scripts.offsets(), "billing,orders,0,1\nweb,clicks,0,0\nweb,clicks,1,0\nweb,orders,0,1\n");

    scripts.done("kr undo LAST_ID --yes");
    assert_eq!(scripts.offsets(), TWO_GROUPS);
}

#[test]
fn exported_reset_changes_offsets_only_with_execute_and_can_be_applied_from_its_file() {
    let scripts = two_groups();

    // No record is this recent, of which Kafka's tool would warn in the file.
    let latest = format!("{RESET} --group web --topic orders --by-duration PT0S --export");
    assert_eq!(scripts.done(&latest), "orders,0,2\n\n");
    let one = scripts.done(&format!("{RESET} --group billing --all-topics --shift-by -1 --export --dry-run"));
    assert_eq!(one, "orders,0,1\n\n");
    let several =
        scripts.done(&format!("{RESET} --group billing --group new --topic orders --to-earliest --export"));
    assert_eq!(several, "billing,orders,0,0\nnew,orders,0,0\n\n");
    assert_eq!(scripts.offsets(), TWO_GROUPS);

    let from_one = format!("{RESET} --group billing --from-file {} --execute --export", scripts.file(&one));
    assert_eq!(scripts.done(&from_one), one);
    assert!(scripts.offsets().starts_with("billing,orders,0,1\n"));
    scripts.done(&format!(
        "{RESET} --group billing --group new --from-file {} --execute",
        scripts.file(&several)
    ));
    assert!(scripts.offsets().starts_with("billing,orders,0,0\nnew,orders,0,0\n"));
}

#[test]
fn reset_from_a_file_reaches_only_the_groups_that_it_is_for() {
    let scripts = two_groups();
    let from = |content: &str| format!("{RESET} --from-file {} --execute", scripts.file(content));

    let (output, _) = scripts.fails(&format!("{} --all-groups", from("orders,0,1\n")));
    assert!(output.contains("\nError: No reset plan for group web found.\n"), "{output}");
    scripts.done(&format!("{} --group web --topic clicks", from("orders,0,1\nclicks,0,0\n")));
    scripts.fails(&format!("{} --group web --topic clicks", from("orders,0,1\n")));
    assert_eq!(scripts.offsets(), TWO_GROUPS);

    scripts.fails(&format!("{} --all-groups", from("billing,orders,0,1\n")));
    assert_eq!(scripts.offsets(), TWO_GROUPS.replace("0,2", "0,1"));

    scripts.done(&format!("{} --group billing --group new", from("orders,0,0\n")));
    assert!(scripts.offsets().starts_with("billing,orders,0,0\nnew,orders,0,0\n"));
}

#[test]
fn deletion_of_offsets_needs_confirmation_and_can_be_undone() {
    let scripts = two_groups();
    let delete = "kr kafka-consumer-groups --delete-offsets --group web --topic clicks";

    assert!(scripts.fails(delete).1.contains("--yes"));
    assert!(!scripts.done(&format!("{delete} --dry-run")).contains("Successful"));
    assert_eq!(scripts.offsets(), TWO_GROUPS);

    assert_eq!(
        scripts.done(&format!("{delete}:1 --yes")),
        "Request succeeded for deleting offsets from group web.\n\n\
         TOPIC           PARTITION  STATUS         \n\
         clicks          1          Successful     \n"
    );
    assert_eq!(scripts.offsets(), "billing,orders,0,2\nweb,clicks,0,0\n");
    scripts.done("kr undo LAST_ID --yes");
    assert_eq!(scripts.offsets(), TWO_GROUPS);
}

#[test]
fn offsets_that_cannot_be_deleted_are_rows_of_the_result() {
    let scripts = two_groups();
    let mut member = scripts.user.command(&words("consume clicks --group billing --follow"));
    let mut member = member.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("kr runs");
    let deadline = Instant::now() + Duration::from_secs(120);
    while !scripts.done("kr group list").contains("Stable") {
        assert!(Instant::now() < deadline, "the member has not joined");
    }
    let delete =
        |rest: &str| scripts.fails(&format!("kr kafka-consumer-groups --delete-offsets --yes {rest}")).0;

    let no_group = delete("--group absent --topic orders");
    let no_topic = delete("--group web --topic absent");
    let no_partition = delete("--group web --topic clicks:0,7");
    let subscribed = delete("--group billing --topic clicks:0 --topic orders");
    let (reset, _) = scripts.fails(&format!("{RESET} --all-groups --topic orders --to-latest"));
    member.kill().expect("it runs");
    member.wait().expect("it ends");

    for (output, parts) in [
        (no_group, ["\nError: The group id does not exist.\n", "GroupIdNotFoundException"]),
        (no_topic, ["Request succeeded", "absent          -          Error: "]),
        (no_partition, ["0          Successful", "7          Error: "]),
        (subscribed, ["GroupSubscribedToTopicException", "orders          0          Successful"]),
        (reset, ["if the group 'billing' is inactive", "web             orders          0          2"]),
    ] {
        assert!(parts.iter().all(|part| output.contains(part)), "{output}");
    }
    let offsets = scripts.offsets();
    assert!(!offsets.contains("orders") && offsets.ends_with("web,clicks,1,0\n"), "{offsets}");
    assert!(!offsets.contains("web,clicks,0"), "{offsets}");
}

#[test]
fn reset_to_a_datetime_reads_utc_in_any_time_zone() {
    let scripts = Scripts::start("");
    scripts.run("kr kafka-console-producer --topic t", "unread\n");
    let an_hour_ago = jiff::Timestamp::now() - jiff::SignedDuration::from_hours(1);
    let time = an_hour_ago.strftime("%Y-%m-%dT%H:%M:%S.000");

    let reset =
        format!("kafka-consumer-groups --reset-offsets --group g --topic t --to-datetime {time} --execute");
    let output = scripts.user.command(&words(&reset)).env("TZ", "EST5").output().expect("kr runs");

    assert!(output.status.success(), "{output:?}");
    assert_eq!(scripts.done("kr offset export g"), "t,0,0\n");
}

#[test]
fn throttled_move_is_not_under_replicated_and_its_cancellation_restores_the_earlier_rate() {
    let scripts = Scripts::start_nodes(2, "--enforce-quotas");
    scripts.done("kr topic create t --assign 1");
    let records = format!("{}\n", "x".repeat(100_000)).repeat(50);
    assert!(scripts.run("kr produce t -X compression.type=none", &records).status.success());
    scripts
        .done("kr kafka-configs --alter --broker 1 --add-config leader.replication.throttled.rate=70000000");
    let configs = || scripts.done("kr kafka-configs --describe --entity-type brokers");
    let before = configs();
    let reassign = scripts.reassign_to("2");

    assert!(
        !scripts.done(&format!("{reassign} --execute --throttle 1000 --dry-run")).contains("Successfully")
    );
    assert!(
        scripts.done(&format!("{reassign} --execute --throttle 1000")).ends_with("reassignment for t-0\n")
    );
    assert!(scripts.fails(&format!("{reassign} --execute")).0.contains("Use --additional"));
    assert!(scripts.done(&format!("{reassign} --verify")).ends_with("t-0 is still in progress.\n\n"));
    assert_eq!(scripts.done("kr kafka-topics --describe --under-replicated-partitions"), "");
    assert!(
        scripts.done("kr kafka-topics --describe").contains("\tAdding Replicas: 2\tRemoving Replicas: 1\t")
    );

    scripts.done(&format!("{reassign} --cancel --preserve-throttles"));
    assert!(configs().contains("rate=1000 "));
    assert!(scripts.done(&format!("{reassign} --verify")).contains("replica set is 1 rather than 2."));
    assert_eq!(configs(), before);
}

#[test]
fn new_preferred_leader_is_elected_unless_the_context_is_read_only() {
    let scripts = Scripts::start_nodes(2, "");
    scripts.done("kr topic create t --assign 1:2");
    scripts.done("kr context add prod -b BROKER --read-only");
    let execute = |replicas| {
        format!("{} --execute --disallow-replication-factor-change", scripts.reassign_to(replicas))
    };
    let elect = "kr kafka-leader-election --bootstrap-server BROKER --election-type preferred --topic t --partition 0";
    let refusal = |line: &str| scripts.fails(&line.replacen("kr", "kr -c prod", 1)).1;

    assert!(scripts.fails(&execute("2")).0.ends_with("t-0: The replication factor is changed from 2 to 1\n"));
    assert!(refusal(&execute("2,1")).contains("read-only"));
    scripts.done(&execute("2,1"));

    assert!(refusal(elect).contains("read-only"));
    assert_eq!(
        scripts.done(elect),
        "Successfully completed leader election (PREFERRED) for partitions t-0\n"
    );
    assert_eq!(scripts.done(elect), "Valid replica already elected for partitions t-0\n");
}

#[test]
fn console_producer_needs_only_rights_on_its_topic() {
    let scripts = Scripts::start("--secure scram --topic p-old:1");
    scripts.done("kr acl add --allow alice --producer --topic p- --prefix --yes");
    let login = scripts.user.login("alice");
    let errors = |topic: &str| {
        let line = format!(
            "kafka-console-producer --bootstrap-server BROKER --producer.config {login} --topic {topic}"
        );
        text(&scripts.run(&line, "").stderr)
    };
    assert_eq!(errors("p-old"), "");
    assert!(errors("p-new").contains("kr topic create"), "{}", errors("p-new"));
    assert!(errors("other").contains("Describe on"), "{}", errors("other"));
}

#[test]
fn stored_format_yields_to_a_serializer_and_is_named_by_the_console_producer() {
    let scripts = Scripts::start("--topic t:1");
    let errors = |line: &str| text(&scripts.run(line, "12\n").stderr);
    assert_eq!(errors("kr kafka-console-producer --topic t"), "");
    scripts.done("kr context edit dev --topic t --value-type long");
    assert!(errors("kr kafka-console-producer --topic t").contains("format that the context stores"));
    errors("kr produce t -X value.serializer=org.apache.kafka.common.serialization.StringSerializer");
    errors("kr produce t");
    assert_eq!(scripts.done("kr consume t -f %V,"), "2,8,2,8,");
}

#[test]
fn hints_name_the_command_for_quotas_and_the_timeout_of_a_transaction() {
    let scripts = Scripts::start("--topic t:1");
    let refused =
        scripts.run("kr kafka-configs --alter --user a --client b --add-config producer_byte_rate=1", "");
    assert!(text(&refused.stderr).contains("kr quota set"), "{refused:?}");

    scripts.done("kr dev fault add --from kr --api EndTxn --error PRODUCER_FENCED");
    let fenced = scripts.run("kr produce t --transactional-id a", "v\n");
    assert!(text(&fenced.stderr).contains("--transaction-timeout"), "{fenced:?}");
}
