//! Tests of `--secure`: logins in each mode, more users, wrong and renewed certificates, and the privacy of secrets.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use super::{User, text};

const KR: &str = env!("CARGO_BIN_EXE_kr");

fn up(user: &User, more: &[&str]) -> serde_json::Value {
    user.item(&[&["dev", "up", "-d", "--port", "0"], more].concat())
}

/// Returns the path of a user's client file.
fn client_file(user: &User, name: &str, variable: &str) -> String {
    user.item(&["dev", "env", "--user", name])["variables"][variable].as_str().unwrap().to_owned()
}

fn files_below(dir: &Path) -> Vec<PathBuf> {
    let paths = std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}

/// Checks the context, the client files, a new user and its ACLs, a fault, and a restart without the option.
fn works_as_administrator_and_as_new_user(mode: &str) {
    let user = User::new();
    assert_eq!(up(&user, &["--secure", mode, "--topic", "orders:1:3"])["secure"], mode);
    user.produce("orders", 0..2);
    user.done(&["dev", "add-user", "bob"]);
    user.done(&["acl", "add", "--allow", "bob", "--op", "read", "--topic", "orders", "--yes"]);
    user.done(&["dev", "kill", "@leader:orders-0", "--wait"]);
    user.done(&["dev", "down"]);

    up(&user, &[]);
    assert_eq!(user.item(&["dev", "status"])["secure"], mode);
    for variable in ["KR_JAVA_CONFIG", "KR_LIBRDKAFKA_CONFIG", "KCAT_CONFIG"] {
        let file = client_file(&user, "bob", variable);
        assert_eq!(user.done(&["consume", "orders", "--command-config", &file]), "0\n1\n");
    }
    let file = client_file(&user, "bob", "KR_JAVA_CONFIG");
    let (code, error) = user.fails(&["topic", "config", "get", "orders", "--command-config", &file]);
    assert_eq!(code, 5, "{error}");
    assert_eq!(user.consume("orders"), [0, 1]);
}

#[test]
fn tls_works() {
    works_as_administrator_and_as_new_user("tls");
}

#[test]
fn mtls_works() {
    works_as_administrator_and_as_new_user("mtls");
}

#[test]
fn plain_works() {
    works_as_administrator_and_as_new_user("plain");
}

#[test]
fn scram_works() {
    works_as_administrator_and_as_new_user("scram");
}

#[test]
fn oauth_works() {
    works_as_administrator_and_as_new_user("oauth");
}

#[test]
fn secrets_are_only_in_private_files() {
    let user = User::new();
    let ready = up(&user, &["-n", "1", "--secure", "plain"]);
    let password = client_file(&user, "admin", "KAFKA_SASL_PASSWORD");
    assert!(!ready.to_string().contains(&password));
    let mut with_secret = 0;
    for file in files_below(user.home.path()).iter().filter(|file| file.is_file()) {
        let content = text(&std::fs::read(file).unwrap_or_default());
        if content.contains(&password) || content.contains("PRIVATE KEY") {
            with_secret += 1;
            assert!(file.iter().any(|part| part == "security"), "{}", file.display());
            assert_eq!(file.metadata().unwrap().permissions().mode() & 0o077, 0, "{}", file.display());
        }
    }
    assert_eq!(with_secret, 6);
}

#[test]
fn wrong_certificates_are_rejected_until_they_are_renewed() {
    let user = User::new();
    up(&user, &["-n", "1", "--secure", "tls", "--wrong-certificate", "expired", "--topic", "orders"]);
    assert!(user.fails(&["topic", "list"]).1.contains("expired"));
    for (defect, cause) in [("host-name", "wrong-host.invalid"), ("authority", "unknown authority")] {
        user.done(&["dev", "renew", "--wrong-certificate", defect]);
        let (_, error) = user.fails(&["topic", "list"]);
        assert!(error.contains(cause), "{error}");
    }
    user.done(&["dev", "renew"]);
    assert_eq!(user.done(&["topic", "list", "-o", "name"]), "orders\n");
}

#[test]
fn command_of_run_logs_in_as_the_chosen_user() {
    let user = User::new();
    let run = |more: &[&str]| {
        let command = ["--", KR, "topic", "create", "orders"];
        user.kr(&[&["dev", "run", "-n", "1", "--secure", "scram"], more, &command].concat()).status.success()
    };
    assert!(run(&[]));
    assert!(!run(&["--user", "alice"]));
    assert!(run(&["--user", "alice", "--learn-acls"]));
}

#[test]
fn options_that_do_not_fit_the_cluster_are_refused() {
    let user = User::new();
    let refused = |args: &[&str], reason: &str| {
        let (_, error) = user.fails(&[&["dev"], args].concat());
        assert!(error.contains(reason), "{error}");
    };
    refused(&["up", "-d", "--port", "0", "--wrong-certificate", "expired"], "needs a cluster with --secure");
    refused(
        &["up", "-d", "--secure", "tls", "--set", "listeners=PLAINTEXT://:0"],
        "must have the protocol SSL",
    );
    up(&user, &["-n", "1"]);
    refused(&["add-user", "bob"], "not created with --secure");
    refused(&["add-user", "../bob"], "not a valid user name");
    refused(&["up", "-d", "--secure", "tls"], "is running without --secure");
    user.done(&["dev", "down"]);
    refused(&["up", "-d", "--secure", "tls"], "was created without --secure");
}
