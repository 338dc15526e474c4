//! Denials on a secured dev cluster: each names all that the command needs on its object.

use std::io::Write as _;
use std::process::{Output, Stdio};

use kr_test_support::sample::sample;

use super::{User, text, words};

const SETUP: &str = "\
topic create orders -p 1 -r 1
topic create spare -p 1 -r 1
group create billing -t orders --to earliest
group config set queue share.auto.offset.reset=earliest --yes";

/// Commands in an order in which each one has something to do.
const COMMANDS: &str = "\
produce orders
produce orders --transactional-id import
produce spare
consume orders
consume orders -g audit -n 1 --commit
consume orders --share queue -n 1
resend orders --to spare --yes
topic create copy --like orders
topic add-partitions spare 2 --yes
topic trim spare --to latest --yes
topic set-rf orders 2 --yes
topic set-rf spare 2 --throttle 10M --yes
topic config get orders
topic config set orders retention.ms=30d --yes
topic producers orders
topic delete copy --yes
partition verify orders-0
group peek billing
group reset billing -t orders --to latest --yes
group create fresh -t orders --to earliest
group clone billing twin
offset delete fresh -t orders --yes
group delete twin --yes
group config set billing consumer.session.timeout.ms=50000 --yes
txn terminate import --yes
acl add --allow bob --op read -t spare --yes
acl remove --principal bob --yes
user set carol --generate --yes
quota set --user bob producer_byte_rate=1000000 --yes
broker config set 1 log.cleaner.threads=2 --yes
client-metrics set latency --interval 9s --yes
throttle list";

/// Commands with two objects of one type.
const TWO_OBJECTS: [&str; 3] = ["resend", "topic create copy", "group clone"];

/// Warning for a user who may describe a group, but not its topics. Kafka then omits the offsets without a denial.
const HIDDEN_OFFSETS: &str = "committed offsets and lag may be missing";

/// Starts a cluster, and returns the client file of `alice`, who has no ACLs.
pub(super) fn start(user: &User, options: &str) -> String {
    let ready = user.item(&words(&format!("dev up -d --port 0 --secure plain {options}")));
    format!("{}/security/users/alice/java.properties", ready["data_dir"].as_str().unwrap())
}

/// Runs a command with one line of input, in a shell that `kr dev env` has set up for a user.
pub(super) fn run_with(user: &User, login: &str, line: &str) -> Output {
    let file = std::fs::read_to_string(login).unwrap();
    let servers = file.lines().find_map(|line| line.strip_prefix("bootstrap.servers=")).unwrap();
    let mut command = user.command(&words(line));
    command.env("KR_JAVA_CONFIG", login).env("KR_BOOTSTRAP_SERVERS", servers);
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    // The command may end without reading its input.
    let _ = child.stdin.take().unwrap().write_all(b"record\n");
    child.wait_with_output().unwrap()
}

/// Returns the options of `kr acl add` for the right in the first denial.
fn named_right(stderr: &str) -> String {
    if stderr.contains(HIDDEN_OFFSETS) && !stderr.contains("_AUTHORIZATION_FAILED)") {
        assert!(stderr.contains("Read on the topics"), "{stderr}");
        return "-t * --op Read".to_owned();
    }

    let denial = stderr.lines().find(|line| line.contains("_AUTHORIZATION_FAILED)")).expect(stderr);
    let right = denial.split_once("this user needs ").unwrap().1.split_once(" (").unwrap().0;
    let (operation, resource) = right.split_once(" on the ").expect(right);
    let resource = match resource {
        "topic" => "-t *",
        "group" => "-g *",
        "transactional id" => "--transactional-id *",
        "cluster" => "--cluster",
        _ => panic!("not a single right: {denial}"),
    };
    format!("{resource} --op {}", operation.replace(" and ", ",").replace(' ', ""))
}

#[test]
fn no_object_is_denied_again_after_the_named_rights_are_granted() {
    let user = User::new();
    let login = start(&user, "-n 2");
    SETUP.lines().for_each(|line| _ = user.done(&words(line)));

    let admin_login = login.replace("/users/alice/", "/users/admin/");
    let sampled = sample("denials", 5, COMMANDS.lines());
    for line in COMMANDS.lines() {
        if !sampled.contains(&line) {
            // Later commands need the effect of this one.
            let output = run_with(&user, &admin_login, line);
            assert!(output.status.success(), "{line}: {output:?}");
            continue;
        }

        let mut granted: Vec<String> = Vec::new();
        let mut output = run_with(&user, &login, line);
        while !output.status.success() || text(&output.stderr).contains(HIDDEN_OFFSETS) {
            let right = named_right(&text(&output.stderr));
            let resource = right.split(" --op").next().unwrap();
            let objects = if TWO_OBJECTS.iter().any(|start| line.starts_with(start)) { 2 } else { 1 };
            let earlier = granted.iter().filter(|earlier| earlier.starts_with(resource)).count();
            assert!(earlier < objects && !granted.contains(&right), "{line} with {granted:?}: {output:?}");
            user.done(&words(&format!("acl add --allow alice {right} --yes")));
            granted.push(right);
            output = run_with(&user, &login, line);
        }
        assert!(!granted.is_empty(), "{line}");
        user.done(&words("acl remove --principal alice --yes"));
    }
}

#[test]
fn diagnosis_names_all_missing_rights_at_once() {
    let user = User::new();
    let login = start(&user, "-n 3");
    SETUP.lines().for_each(|line| _ = user.done(&words(line)));

    for line in ["doctor", "pulse --fail-on alarm", "broker can-stop 3 --allow-unavoidable"] {
        let denied = text(&run_with(&user, &login, line).stderr);
        let rights = denied
            .lines()
            .find_map(|line| line.strip_prefix("hint: to read all of this data, this user needs "));
        for right in rights.expect(&denied).split("; ") {
            let (operations, resource) = right.split_once(" on ").unwrap();
            let resource = match resource {
                "all topics" => "-t *",
                "all groups" => "-g *",
                _ => "--cluster",
            };
            let operations = operations.replace(" and ", ",");
            user.done(&words(&format!("acl add --allow alice {resource} --op {operations} --yes")));
        }

        let output = run_with(&user, &login, line);
        assert!(output.status.success() && !text(&output.stderr).contains("needs"), "{line}: {output:?}");
        user.done(&words("acl remove --principal alice --yes"));
    }
}

#[test]
fn commands_in_the_log_work_in_the_shell_of_the_denied_user_and_are_enough() {
    let user = User::new();
    let login = start(&user, "-n 1 --topic orders");
    for (line, client) in [("produce orders", "a producer"), ("consume orders", "a consumer")] {
        assert_eq!(run_with(&user, &login, line).status.code(), Some(5));
        let log = user.done(&["dev", "logs"]);
        let denial = log.lines().rfind(|line| line.contains(client)).expect(&log);
        let granted = run_with(&user, &login, denial.split_once("to allow it: kr ").unwrap().1);
        assert!(granted.status.success(), "{denial}: {granted:?}");
        let output = run_with(&user, &login, line);
        assert!(output.status.success(), "{denial}: {output:?}");
        user.done(&words("acl remove --principal alice --yes"));
    }
}
