//! Tests that `kr dev` deletes only the cluster that the user means, and says so.

#[cfg(unix)]
mod foreign_files;
mod lines;
#[cfg(unix)]
mod planted_files;
mod random;

use std::net::TcpListener;
use std::time::Duration;

use super::{User, signal, text, within, words};

const HANG_TIMEOUT: Duration = Duration::from_secs(120);

fn status_field(user: &User, name: &str, field: &str) -> String {
    let format = format!("jsonpath=$.items[0].{field}");
    text(&user.kr(&["dev", "status", "--name", name, "-o", &format]).stdout).trim().to_owned()
}

/// Kills the process of a cluster, if it runs.
fn kill_cluster(user: &User, name: &str) {
    let field = |field: &str| status_field(user, name, field);
    if field("state") != "down" {
        signal("-KILL", field("pid").parse().expect("a running cluster has a process"));
        assert!(within(HANG_TIMEOUT, || field("state") == "down"));
    }
}

/// Creates a stopped cluster with three records.
fn stopped_cluster(user: &User, name: &str) {
    user.done(&words(&format!("dev up -d -n 1 --port 0 --topic orders:1 --name {name}")));
    user.produce_with(&["orders", "-c", name], 0..3);
    user.done(&["dev", "down", "--name", name]);
}

fn assert_records_are_kept(user: &User, name: &str) {
    user.done(&words(&format!("dev up -d --port 0 --name {name}")));
    assert_eq!(user.done(&["consume", "orders", "-c", name]), "0\n1\n2\n");
}

/// Returns the standard error of a command, which must succeed.
fn messages(user: &User, line: &str) -> String {
    let output = user.kr(&words(line));
    assert!(output.status.success(), "{line}: {output:?}");
    text(&output.stderr)
}

#[test]
fn replacement_needs_a_name_if_another_cluster_may_be_meant() {
    let user = User::new();
    stopped_cluster(&user, "shop");
    stopped_cluster(&user, "dev");
    let export = user.home.path().join("kafka").display().to_string();
    user.done(&words(&format!("dev export --to properties --data --out {export}")));
    user.done(&words("dev snapshot save seeded --name dev"));
    let import = format!("dev import -d --replace --port 0 {export}");
    let assert_refused = |line: &str| {
        let (code, message) = user.fails(&words(line));
        assert!(code == 2 && message.contains("--name dev or --name shop"), "{line}: {message}");
    };

    for line in [&import, "dev up -d --fresh --port 0", "dev snapshot save seeded --yes"] {
        assert_refused(line);
    }
    // The export still comes from the other cluster.
    user.done(&words("context use dev"));
    assert_refused(&import);
    assert_records_are_kept(&user, "dev");

    let said = messages(&user, &format!("{import} -c shop"));
    assert!(said.contains("deleted the earlier data of cluster \"shop\""), "{said}");
    assert!(!said.contains("no effect"), "{said}");
    assert!(messages(&user, "dev snapshot save seeded --yes").contains("deleted the earlier snapshot"));
}

#[test]
fn fresh_start_of_the_only_cluster_needs_no_name_and_reports_the_deletion() {
    let user = User::new();
    let fresh = "dev up -d -n 1 --port 0 --fresh";
    let report = "deleted the earlier data of cluster \"dev\"";
    assert!(!messages(&user, fresh).contains("deleted"));

    user.done(&words("dev down"));
    assert!(messages(&user, fresh).contains(report));

    user.done(&words("dev down"));
    let (_, message) =
        user.fails(&words(&format!("{fresh} --topic wide:1 --set default.replication.factor=2")));
    assert!(message.contains(report), "{message}");
}

#[test]
fn damaged_cluster_is_deleted_by_the_command_that_the_list_suggests() {
    let user = User::new();
    stopped_cluster(&user, "dev");
    stopped_cluster(&user, "shop");
    let dir = user.home.path().join(".local/share/kr/clusters/shop");
    std::fs::write(dir.join("cluster.json"), "").unwrap();

    let (_, message) = user.fails(&words("dev list"));
    assert!(message.contains("`kr dev down --name shop --delete`"), "{message}");
    user.done(&words("dev down --name shop --delete --yes"));

    assert!(!dir.exists());
    assert_records_are_kept(&user, "dev");
}

#[test]
fn running_cluster_with_a_damaged_state_is_deleted_at_once() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0"));
    let dir = user.home.path().join(".local/share/kr/clusters/dev");
    std::fs::write(dir.join("cluster.json"), "{").unwrap();

    user.done(&words("dev down --name dev --delete --yes"));

    assert!(!dir.exists());
}

#[test]
fn fresh_start_on_a_taken_port_keeps_the_data() {
    let user = User::new();
    stopped_cluster(&user, "dev");
    let other_program = TcpListener::bind(("127.0.0.1", 0)).unwrap();
    let port = other_program.local_addr().unwrap().port();

    user.fails(&words(&format!("dev up -d -n 1 --fresh --port {port}")));

    assert_records_are_kept(&user, "dev");
}

#[test]
fn ephemeral_start_does_not_take_over_a_kept_cluster() {
    let user = User::new();
    stopped_cluster(&user, "dev");
    let assert_refused = |options: &str| {
        let (code, message) = user.fails(&words(&format!("dev up --ephemeral --port 0 {options}")));
        assert!(code == 1 && message.starts_with("error: cannot apply --ephemeral: "), "{message}");
        assert!(message.contains("another --name") && !message.contains("kr dev down"), "{message}");
    };

    for options in ["-d", "-d --topic wide:1:3", ""] {
        assert_refused(options);
    }
    assert_records_are_kept(&user, "dev");
    assert_refused("-d");

    user.done(&words("dev up -d -n 1 --ephemeral --port 0 --name short"));
    let (_, message) = user.fails(&words("dev up -d --set num.partitions=3 --name short"));
    assert!(message.contains("delete this ephemeral cluster with `kr dev down"), "{message}");
    kill_cluster(&user, "short");
    assert!(messages(&user, "dev up -d").contains("deleted the ephemeral cluster \"short\""));
}

#[test]
fn ephemeral_cluster_stops_without_a_name_unless_the_default_one_runs_too() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0"));
    user.done(&words("dev up -d -n 1 --port 0 --ephemeral --name short"));
    user.done(&words("context use short"));
    for line in ["dev down", "dev power-off 1"] {
        assert_eq!(user.fails(&words(line)).0, 2, "{line}");
    }

    user.done(&words("dev down --name dev"));

    user.done(&words("dev power-off 1"));
    user.done(&words("dev down"));
    assert_eq!(user.done(&words("dev list -o name")), "dev\n");
}
