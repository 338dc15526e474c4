//! Tests of the paths and options that scripts of a migration rely on.

use std::fs;
use std::path::Path;

use super::{Ran, kr};

/// Creates the file of a broker with two listeners. No test connects to them.
fn cluster() -> tempfile::TempDir {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    let broker = "broker.id=1\nlisteners=IN://127.0.0.1:1,OUT://127.0.0.1:2\ninter.broker.listener.name=IN\n\
        listener.security.protocol.map=IN:PLAINTEXT,OUT:SASL_PLAINTEXT\nzookeeper.connect=127.0.0.1:3\n";
    fs::write(directory.path().join("broker.properties"), broker).expect("the file can be written");
    directory
}

/// Runs a subcommand of `kr migrate` on the broker. `@/` in a word stands for the directory.
fn migrate(directory: &Path, line: &str) -> Ran {
    let line = format!("migrate {line} --properties @/broker.properties --voters 7@127.0.0.1:4");
    let words: Vec<String> =
        line.split(' ').map(|word| word.replace("@/", &format!("{}/", directory.display()))).collect();
    kr(&words.iter().map(String::as_str).collect::<Vec<_>>())
}

/// Returns the script of a subcommand.
fn script(directory: &Path, line: &str) -> String {
    let ran = migrate(directory, &format!("{line} --files @/m --report @/script.sh"));
    assert!([0, 3].contains(&ran.code), "{}", ran.page());
    let script = fs::read_to_string(directory.join("script.sh")).expect("the script was written");
    fs::remove_file(directory.join("script.sh")).unwrap();
    script
}

#[test]
fn folders_of_release_0_1_are_read() {
    let cluster = cluster();
    let (directory, out) = (cluster.path(), cluster.path().join("m"));
    migrate(directory, "config --out @/m");
    let folders = [
        ("1-controllers", "B-controllers"),
        ("2-migrate", "C-brokers"),
        ("3-kraft", "F-dual-write"),
        ("5-finalize", "G-final"),
        ("rollback", "A-zookeeper"),
    ];
    assert!(script(directory, "plan").contains("m/F-dual-write/broker-1.properties"));

    for (old, new) in folders {
        fs::rename(out.join(new), out.join(old)).expect("the folder can be renamed");
    }
    assert!(script(directory, "plan").contains("m/3-kraft/broker-1.properties"));
    assert!(script(directory, "rollback plan --from dual-write").contains("m/rollback/broker-1.properties"));
}

#[test]
fn current_context_is_used_only_if_it_belongs_to_the_cluster() {
    let cluster = cluster();
    for (address, context, brokers) in
        [("127.0.0.1:2", "prod", "127.0.0.1:2"), ("127.0.0.1:9", "", "127.0.0.1:1")]
    {
        let config = format!("current = \"prod\"\n[contexts.prod]\nbootstrap_servers = [\"{address}\"]\n");
        fs::write(cluster.path().join("config.toml"), config).expect("the file can be written");
        let script = script(cluster.path(), "plan --config @/config.toml");
        for line in
            [format!("CLIENT_CONTEXT=${{CLIENT_CONTEXT-{context}}}\n"), format!("\nBROKERS={brokers}\n")]
        {
            assert!(script.contains(&line), "{line} in {script}");
        }
    }
}

#[test]
fn script_refers_to_credentials_and_contains_no_secret() {
    let cluster = cluster();
    let client =
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=a\nsasl.password=hidden\n";
    for (name, text) in [("client", client), ("secret", "hidden"), ("waivers.toml", "")] {
        fs::write(cluster.path().join(name), text).expect("the file can be written");
    }
    let credentials = "--command-config @/client --controller-config @/client --zk-jaas @/jaas \
        --password-encoder-secret file:@/secret";
    for command in ["plan --waivers @/waivers.toml", "rollback plan --from dual-write"] {
        let script = script(cluster.path(), &format!("{command} {credentials}"));
        let value = |name: &str| script.lines().find(|line| line.starts_with(name)).unwrap_or_default();
        assert!(
            value("COMMAND_CONFIG=").contains("/client") && value("CONTROLLER_CONFIG=").contains("/client")
        );
        assert!(
            value("ZK_JAAS=").contains("/jaas") && value("ENCODER_SECRET=").contains("/secret"),
            "{script}"
        );
        assert_eq!(value("WAIVERS=").contains("/waivers.toml"), command.starts_with("plan"));
        assert_eq!(value("BROKERS="), "BROKERS=127.0.0.1:2");
        assert!(!script.contains("hidden"));
    }
}
