//! Tests of `--secure`: logins in each mode, more users, wrong and renewed certificates, and the privacy of secrets.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use kr_test_support::process;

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
fn users_that_are_added_together_can_all_log_in() {
    let user = &User::new();
    up(user, &["-n", "1", "--secure", "plain"]);
    let names = ["ann", "ann", "bob", "bob", "cy", "dee", "eve", "flo"];

    std::thread::scope(|scope| {
        for name in names {
            scope.spawn(move || user.done(&["dev", "add-user", name]));
        }
    });

    for name in names {
        user.done(&["topic", "list", "--command-config", &client_file(user, name, "KR_JAVA_CONFIG")]);
    }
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

#[test]
fn mode_tls_says_that_resources_without_acls_are_open() {
    let warns = |more: &[&str]| {
        let output =
            User::new().kr(&[&["dev", "run", "-n", "1", "--secure"], more, &["--", "true"]].concat());
        assert!(output.status.success(), "{output:?}");
        text(&output.stderr).contains("every resource that has no ACLs")
    };
    assert!(warns(&["tls"]));
    assert!(!warns(&["tls", "--set", "allow.everyone.if.no.acl.found=false"]));
    assert!(!warns(&["mtls"]));
}

#[test]
fn denied_topic_is_not_reported_as_missing() {
    let user = User::new();
    up(&user, &["-n", "1", "--secure", "scram", "--topic", "orders"]);
    let file = client_file(&user, "alice", "KR_JAVA_CONFIG");
    let (code, error) = user.fails(&["produce", "orders", "--command-config", &file]);
    assert!(code == 5 && !error.contains("kr topic create"), "{error}");
    assert!(user.fails(&["produce", "missing"]).1.contains("kr topic create"));
}

/// Options for a cluster with Kafka's own settings, in which nobody has any right.
const OWN_SETTINGS: [&str; 6] = [
    "--set",
    "listeners=SASL_PLAINTEXT://:0",
    "--set",
    "sasl.enabled.mechanisms=PLAIN",
    "--set",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
];
const OWN_USERS: &str = "listener.name.sasl_plaintext.plain.sasl.jaas.config";

#[test]
fn topics_and_leaders_need_no_credentials_with_own_settings() {
    let user = User::new();
    // The controller is another node, so that the broker forwards the request.
    let users = format!("{OWN_USERS}=a.B required;");
    let shape = ["-n", "2", "--roles", "separate", "--topic", "orders:1:1", "--set", &users];
    up(&user, &[&OWN_SETTINGS[..], &shape].concat());
    user.done(&["dev", "pause", "@leader:orders-0"]);
    let nodes = user.item(&["dev", "status"])["nodes"].clone();
    assert_eq!(nodes.as_array().unwrap().iter().filter(|node| node["state"] == "paused").count(), 1);
}

#[test]
fn secret_of_set_is_not_on_the_command_line_and_may_be_a_reference() {
    let user = User::new();
    let file = user.home.path().join("password");
    std::fs::write(&file, "from-file\r\n").unwrap();
    let users = format!("{OWN_USERS}=a.B required user_a=\"typed-in\" user_b=\"file:{}\";", file.display());
    let ready = up(&user, &[&OWN_SETTINGS[..], &["-n", "1", "--set", &users]].concat());

    let arguments = process::command_line(ready["pid"].as_u64().unwrap());
    assert!(arguments.contains("supervise") && !arguments.contains("typed-in"), "{arguments}");
    let state = Path::new(ready["data_dir"].as_str().unwrap()).join("cluster.json");
    assert_eq!(state.metadata().unwrap().permissions().mode() & 0o077, 0);

    for (name, password) in [("a", "typed-in"), ("b", "from-file")] {
        let login = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN";
        let file = user.home.path().join("client.properties");
        std::fs::write(&file, format!("{login}\nsasl.username={name}\nsasl.password={password}")).unwrap();
        user.done(&[
            "cluster",
            "id",
            "-b",
            ready["bootstrap_servers"].as_str().unwrap(),
            "--command-config",
            file.to_str().unwrap(),
        ]);
    }
    let output = user.kr(&[&["dev", "run", "-n", "1", "--set", &users], &["--", "true"][..]].concat());
    assert!(text(&output.stderr).contains("on the command line"), "{output:?}");
}

#[test]
fn relative_path_of_a_store_starts_at_the_current_directory() {
    let user = User::new();
    let made = up(&user, &["-n", "1", "--secure", "tls"]);
    let own = ["--set", "listeners=SSL://:0", "--set", "ssl.keystore.location=security/broker.pem"];
    let mut command =
        user.command(&[&["dev", "up", "-d", "-n", "1", "--port", "0", "--name", "own"][..], &own].concat());
    let output = command.current_dir(made["data_dir"].as_str().unwrap()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

/// Returns the largest resident size that a process has had, in KiB.
#[cfg(target_os = "linux")]
fn peak_memory(pid: &serde_json::Value) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    line.trim().trim_end_matches(" kB").parse().unwrap()
}

#[cfg(target_os = "linux")]
#[test]
fn thousand_connections_without_a_login_cost_bounded_memory_and_do_not_stop_clients() {
    use std::io::Write;

    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    let limit = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit }).unwrap();
    let user = User::new();
    let listeners = "listeners=SASL_SSL://:0,SASL_PLAINTEXT://:0";
    let ready = up(&user, &["-n", "1", "--secure", "scram", "--set", listeners, "--topic", "orders"]);
    let state = kr_devcluster::State::read(Path::new(ready["data_dir"].as_str().unwrap())).unwrap().unwrap();
    let (tls, plaintext) = (state.nodes[0].broker_port, state.nodes[0].listener_ports["SASL_PLAINTEXT"]);
    user.produce("orders", 0..1);
    let before = peak_memory(&ready["pid"]);

    // A record with a part of a ClientHello of 65,000 bytes.
    let hello = [&[0x16, 3, 1, 0x3c, 0, 1, 0, 0xfd, 0xe8][..], &[0; 0x3c00 - 4]].concat();
    let unfinished = [&500_000_u32.to_be_bytes()[..], &[0; 100_000]].concat();
    let oversized = [&i32::MAX.to_be_bytes()[..], &[0; 1000]].concat();
    for (port, data) in
        [(tls, Vec::new()), (tls, hello.repeat(4)), (plaintext, unfinished), (plaintext, oversized)]
    {
        let connect = |_| {
            let mut stream = std::net::TcpStream::connect(("127.0.0.1", port)).unwrap();
            // The broker closes the connections that exceed its limits.
            let _ = stream.write_all(&data);
            stream
        };
        let _open: Vec<_> = (0..1000).map(connect).collect();
        assert_eq!(user.consume("orders"), [0]);
    }
    let grown = peak_memory(&ready["pid"]) - before;
    assert!(grown < 40 << 10, "{grown} KiB");
}

#[test]
fn diagnosis_succeeds_and_says_if_it_skips_the_metadata_log() {
    for (options, is_skipped) in [(&["-n", "1", "--secure", "scram"][..], true), (&["-n", "1"], false)] {
        let user = User::new();
        up(&user, options);

        for command in ["explain", "doctor"] {
            let output = user.kr(&[command, "--timeout", "2m"]);
            let notes = text(&output.stdout) + &text(&output.stderr);
            assert!(output.status.success(), "{command}: {notes}");
            assert_eq!(notes.contains("Not checked: recent failures"), is_skipped, "{command}: {notes}");
        }
    }
}

#[test]
fn only_the_newest_password_authenticates() {
    let user = User::new();
    up(&user, &["-n", "1", "--secure", "scram"]);
    let template = std::fs::read_to_string(user.login("alice")).unwrap();
    let generated = client_file(&user, "alice", "KAFKA_SASL_PASSWORD");
    let is_valid = |password: &str, mechanism: &str| {
        let login = template.replace(&generated, password).replace("\"alice\"", "\"bob\"");
        let file = user.file("bob.properties", &login.replace("SCRAM-SHA-512", mechanism));
        user.kr(&["topic", "list", "--command-config", &file]).status.success()
    };
    let users = |mechanism: &str| {
        user.file(
            "users.yaml",
            &format!("users: [{{name: bob, password: 'file:secret', mechanisms: {mechanism}}}]"),
        )
    };

    user.file("secret", "first");
    user.done(&["apply", &users("SCRAM-SHA-256")]);
    user.file("secret", "second");
    let file = users("SCRAM-SHA-512");
    for _ in 0..2 {
        user.done(&["apply", &file]);
    }
    assert!(!is_valid("first", "SCRAM-SHA-256"));
    assert!(is_valid("second", "SCRAM-SHA-256") && is_valid("second", "SCRAM-SHA-512"));

    // Only the real run needs the secret.
    std::fs::remove_file(user.file("secret", "")).unwrap();
    user.done(&["diff", &file]);
    user.done(&["apply", &file, "--dry-run"]);
    user.fails(&["apply", &file]);

    user.done(&["user", "set", "bob", "--generate", "--mechanism", "sha512", "--yes"]);
    assert!(!is_valid("second", "SCRAM-SHA-256"));
}

#[test]
fn scram_password_that_was_set_through_the_api_is_never_replaced() {
    let user = User::new();
    up(&user, &["-n", "1", "--secure", "scram"]);
    user.file("secret", "s3cret");
    let users = |entries: &str| user.file("users.yaml", &format!("users: [{entries}]"));
    let own =
        "{name: svc, password: 'file:secret', iterations: 8192}, {name: alice, password: 'file:secret'}";
    user.done(&["apply", &users(own), "--yes"]);
    let generated = std::fs::read_to_string(user.login("alice")).unwrap();
    let password = client_file(&user, "alice", "KAFKA_SASL_PASSWORD");

    for name in ["svc", "alice"] {
        assert!(user.fails(&["dev", "add-user", name]).1.contains("already has a SCRAM password"));
    }
    let applied = user.kr(&["dev", "up", "-d", "--file", &users("{name: svc, iterations: 4096}")]);
    assert!(text(&applied.stderr).contains("keeps 8192 iterations"), "{applied:?}");
    for name in ["svc", "alice"] {
        let login = generated.replace(&password, "s3cret").replace("\"alice\"", &format!("\"{name}\""));
        user.done(&["topic", "list", "--command-config", &user.file("own.properties", &login)]);
    }

    user.done(&["user", "delete", "svc", "--yes"]);
    for _ in 0..2 {
        user.done(&["dev", "add-user", "svc"]);
        user.done(&["topic", "list", "--command-config", &user.login("svc")]);
    }
}

#[test]
fn export_to_redirected_standard_output_keeps_the_file() {
    let user = User::new();
    user.done(&["context", "add", "p", "-b", "p:1"]);
    let log = user.file("log", "header\n");
    let mut export =
        user.command(&["context", "export", "p", "--as", "java", "--out", "/dev/stdout", "--replace"]);
    let appended = std::fs::File::options().append(true).open(&log).unwrap();
    assert!(export.stdout(appended).output().unwrap().status.success());

    let written = std::fs::read_to_string(&log).unwrap();
    assert!(written.starts_with("header\n") && written.contains("bootstrap.servers=p:1"), "{written}");
}
