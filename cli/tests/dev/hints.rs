//! Hints and completion for a dev cluster that is not the current context.

use std::time::{Duration, Instant};

use super::{User, text, words};

/// Starts the cluster `test` for a user whose current context is another one.
fn user_with_other_context(options: &str) -> User {
    let user = User::new();
    user.done(&words("context add prod -b 127.0.0.1:1"));
    user.done(&words("context use prod"));
    user.done(&words(&format!("dev up -d --port 0 --name test {options}")));
    user
}

fn completions(user: &User, line: &str, variables: &[(&str, &str)]) -> Vec<String> {
    let mut command = user.command(&["--"]);
    command
        .args(line.split(' '))
        .env("KR_COMPLETE", "bash")
        .env("KR_COMPLETE_LINE", line.strip_prefix("-- ").unwrap_or(line))
        .envs(variables.iter().copied());
    text(&command.output().unwrap().stdout).lines().map(str::to_owned).collect()
}

/// Completes a line until there are candidates, as a user would.
fn eventual_completions(user: &User, line: &str, variables: &[(&str, &str)]) -> Vec<String> {
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let found = completions(user, line, variables);
        if !found.is_empty() || Instant::now() > deadline {
            return found;
        }
    }
}

#[test]
fn every_command_in_a_hint_of_a_verb_acts_on_its_cluster() {
    let user = user_with_other_context("-n 2 --topic orders:1:2");
    for selection in ["--name test", "-c test"] {
        let (_, stderr) = user.fails(&words(&format!("dev node remove 1 {selection}")));
        for command in [
            "`kr reassign plan drain 1 --out - -c test | kr reassign run - --yes -c test`",
            &format!("`kr dev node add {selection}`"),
        ] {
            assert!(stderr.contains(command), "{stderr}");
        }
    }
    // Without its context, the cluster is selected by its address.
    let servers =
        user.item(&words("dev up -d --name test"))["bootstrap_servers"].as_str().unwrap().to_owned();
    std::fs::remove_file(user.home.path().join(".config/kr/config.toml")).unwrap();
    let (_, stderr) = user.fails(&words("dev node replace-disk 1 --name test"));
    assert!(stderr.contains(&format!("`kr feature upgrade kraft.version=1 -b {servers}`")), "{stderr}");
}

#[test]
fn advice_in_a_document_acts_on_the_selected_cluster() {
    let user = user_with_other_context("-n 2 --topic orders:1:1");
    for format in ["table", "json", "jsonl", "yaml", "csv"] {
        let output = text(&user.kr(&["doctor", "--only", "P05", "-c", "test", "-o", format]).stdout);
        assert!(output.contains("`kr topic set-rf TOPIC N -c test`"), "{output}");
    }
    let output = user.command(&["doctor", "--only", "P05"]).env("KR_CONTEXT", "test").output().unwrap();
    assert!(text(&output.stdout).contains("`kr topic set-rf TOPIC N -c test`"), "{output:?}");
}

#[test]
fn names_of_a_slow_cluster_are_completed_at_a_later_attempt() {
    let user = user_with_other_context("-n 1 --topic orders");
    user.done(&words("dev fault add --name test --from kr --api Metadata --delay 1s"));
    assert_eq!(eventual_completions(&user, "kr -c test consume or", &[]), ["orders"]);
}

#[test]
fn arguments_complete_their_kind_of_name_as_the_login_sees_it() {
    let user = user_with_other_context("-n 1 --secure scram --topic orders:1 --topic other:1");
    user.done(&words("group create billing -t orders --to earliest -c test"));
    user.done(&words("acl add --allow alice --op read -t other -c test"));
    for (line, wanted) in [
        ("topic config set ord", "orders"),
        ("topic config set orders retention.m", "retention.ms="),
        ("group reset billing --topic ord", "orders"),
        ("group clone bi", "billing"),
        ("group list --state Sta", "Stable"),
        ("acl add --allow al", "alice"),
        ("acl can alice read group:b", "group:billing"),
        ("broker config set 1 log.cleaner.thr", "log.cleaner.threads="),
        ("topic list --sort-by partiti", "partitions"),
        ("dev status --name te", "test"),
        ("dev env --user al", "alice"),
        ("dev kill @leader:ord", "@leader:orders-0"),
        ("dev fault add --api Produc", "Produce"),
    ] {
        let found = eventual_completions(&user, &format!("kr -c test {line}"), &[]);
        assert!(found.iter().any(|name| name == wanted), "{line}: {found:?}");
    }
    for (name, visible) in [("admin", &["orders", "other"][..]), ("alice", &["other"])] {
        let item = user.item(&["dev", "env", "--name", "test", "--user", name]);
        let variables = item["variables"].as_object().unwrap();
        let variables: Vec<_> =
            variables.iter().map(|(name, value)| (name.as_str(), value.as_str().unwrap())).collect();
        assert_eq!(eventual_completions(&user, "kr consume o", &variables), visible);
    }
}

#[test]
fn stopped_cluster_is_not_blamed_on_a_firewall() {
    let user = user_with_other_context("-n 1");
    user.done(&words("dev down --name test"));
    for line in ["context doctor test", "topic list -c test --timeout 1s"] {
        let (_, stderr) = user.fails(&words(line));
        assert!(stderr.contains("`kr dev status --name test`") && !stderr.contains("firewall"), "{stderr}");
    }
    assert!(user.fails(&words("context doctor prod")).1.contains("firewall"));
}

#[test]
fn unknown_time_zone_refuses_only_local_times() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0 --topic orders:1"));
    let code = |zone, options| {
        let line = format!("offset list orders --at {options}");
        user.command(&words(&line)).env("TZ", zone).output().unwrap().status.code()
    };

    assert_eq!(code("Europe/Berln", "2026-01-31"), Some(2));
    for options in ["2026-01-31 --utc", "2026-01-31T12:00Z", "-1h"] {
        assert_eq!(code("Europe/Berln", options), Some(0), "{options}");
    }
    for zone in ["EST5", "UTC", "Etc/UTC", ""] {
        assert_eq!(code(zone, "2026-01-31"), Some(0), "{zone}");
    }
}
