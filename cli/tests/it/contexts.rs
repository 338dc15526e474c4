//! Tests of `kr context`: add, change, import, export and check contexts, and the restrictions that contexts define.

use std::path::{Path, PathBuf};

use kr_test_support::files::replace_directory;
use kr_test_support::machine::{CLOSED_ADDRESS, connection_refused};

use super::{FakeCluster, Ran, Setting, run_in};

/// Home directory with a configuration.
struct Home {
    dir: tempfile::TempDir,
}

impl Home {
    fn new() -> Self {
        Self { dir: tempfile::tempdir().unwrap() }
    }

    fn config(&self) -> PathBuf {
        self.dir.path().join(".config/kr/config.toml")
    }

    fn written(&self) -> String {
        let text = std::fs::read_to_string(self.config()).unwrap();
        replace_directory(&text, self.dir.path(), "HOME")
    }

    fn file(&self, name: &str, text: &str) -> PathBuf {
        let file = self.dir.path().join(name);
        std::fs::write(&file, text).unwrap();
        file
    }

    fn run(&self, args: &[&str]) -> Ran {
        self.run_with(b"", args)
    }

    fn run_with(&self, stdin: &[u8], args: &[&str]) -> Ran {
        let home = self.dir.path().display().to_string();
        let environment = vec![("HOME".to_owned(), home), ("KAFKA_PASSWORD".to_owned(), "geheim".to_owned())];
        let ran = run_in(Setting { environment, stdin: stdin.to_vec(), ..Setting::clean() }, args);
        let plain = |text: String| replace_directory(&text, self.dir.path(), "HOME");
        Ran { stdout: plain(ran.stdout), stderr: plain(ran.stderr), ..ran }
    }
}

fn mode(file: &Path) -> u32 {
    use std::os::unix::fs::PermissionsExt;
    std::fs::metadata(file).unwrap().permissions().mode() & 0o777
}

fn servers(cluster: &FakeCluster) -> String {
    cluster.bootstrap().join(",")
}

#[test]
fn contexts_are_added_changed_renamed_and_removed() {
    let home = Home::new();
    let add = ["context", "add", "prod", "-b", "k1:9092,k2:9092", "-X", "sasl.username=ops"];
    assert_eq!(
        home.run(&[&add[..], &["-X", "sasl.password=env:KAFKA_PASSWORD", "--read-only"]].concat()).code,
        0
    );
    assert_eq!(mode(&home.config()), 0o600);
    insta::assert_snapshot!(home.written(), @r#"
    current = "prod"

    [contexts.prod]
    bootstrap_servers = ["k1:9092", "k2:9092"]
    properties = { "sasl.username" = "ops", "sasl.password" = "env:KAFKA_PASSWORD" }
    read_only = true
    "#);
    let edit = ["context", "edit", "prod", "--read-only=false", "--protect", "topic.delete,acl"];
    assert_eq!(home.run(&[&edit[..], &["--max-blast", "3", "--unset", "sasl.username"]].concat()).code, 0);
    assert_eq!(home.run(&["context", "rename", "prod", "live"]).code, 0);
    insta::assert_snapshot!(home.run(&["context", "show"]).page(), @r"
    [exit 0]
    Name                  live
    Bootstrap servers     k1:9092,k2:9092
    Read-only             no
    Protected             topic.delete, acl
    Confirm               ask
    Max blast             3
    Allow deletes in tui  no
    Expected cluster      -
    Color                 -
    Managed by            -
    File                  HOME/.config/kr/config.toml

    sasl.password=env:KAFKA_PASSWORD
    ");
    assert_eq!(home.run(&["context", "current"]).stdout, "live\n");
    assert_eq!(home.run(&["context", "remove", "live"]).code, 0);
    assert_eq!(home.run(&["context", "current"]).code, 3);
    assert_eq!(home.run(&["context", "remove", "live"]).code, 2);
}

#[test]
fn protecting_an_operation_without_confirmation_is_refused() {
    let home = Home::new();
    let add = |rules| home.run(&["context", "add", "a", "-b", "x:1", "--protect", rules]);

    let refused = add("record.produce,topic.delete");
    assert!(refused.code == 2 && refused.stderr.contains("--read-only"), "{}", refused.page());
    assert_eq!(add("topic.delete,group").code, 0);
}

#[test]
fn invalid_contexts_are_not_saved() {
    let home = Home::new();
    for args in [
        &["context", "add", "a"][..],
        &["context", "add", "a b", "-b", "x:1"],
        &["context", "add", "a", "-b", "x:1", "--protect", "topic.destroy"],
        &["context", "add", "a", "-b", "x:1", "--max-blast", "0"],
        &["context", "edit", "a", "--read-only"],
        &["context", "rename", "a", "b"],
    ] {
        assert_eq!(home.run(args).code, 2, "{args:?}");
        assert!(!home.config().exists(), "{args:?}");
    }
}

/// An edit preserves everything that the user wrote: comments, order and other keys.
#[test]
fn comments_survive_an_edit() {
    let home = Home::new();
    std::fs::create_dir_all(home.config().parent().unwrap()).unwrap();
    let text = "# all clusters\n[contexts.a] # the first\nbootstrap_servers = \"a:1\" # here\n\n[contexts.b]\nbootstrap_servers = \"b:1\"\n";
    std::fs::write(home.config(), text).unwrap();
    assert_eq!(home.run(&["context", "edit", "a", "--color", "red"]).code, 0);
    let wanted = text.replace("# here\n", "# here\ncolor = \"red\"\n");
    assert_eq!(home.written(), wanted);
}

#[test]
fn password_is_stored_in_its_own_file() {
    let home = Home::new();
    let add = ["context", "add", "prod", "-b", "x:1", "--sasl-password-stdin"];
    let ran = home.run_with(b"geheim\nmore\n", &add);
    assert_eq!(ran.code, 0, "{}", ran.stderr);
    assert!(!home.written().contains("geheim"));
    let file = home.dir.path().join(".config/kr/secrets/prod.sasl.password");
    assert_eq!(std::fs::read_to_string(&file).unwrap(), "geheim");
    assert_eq!(mode(&file), 0o600);
}

#[test]
fn secrets_are_refused_on_the_command_line() {
    let home = Home::new();
    for property in [
        "sasl.password=geheim",
        "ssl.key.password=geheim",
        "sasl.jaas.config=X required username=a password=geheim;",
    ] {
        let ran = home.run(&["topic", "list", "-X", property]);
        assert_eq!(ran.code, 2);
        assert!(!ran.stderr.contains("geheim"), "{}", ran.stderr);
        assert!(ran.stderr.contains("--sasl-password-stdin"), "{}", ran.stderr);
    }
}

/// `bootstrap.servers` in the properties file is used.
#[test]
fn bootstrap_servers_of_command_config_are_used() {
    let cluster = FakeCluster::start(1);
    cluster.state().add_topic("here", 1);
    let home = Home::new();
    let file = home.file("client.properties", &format!("bootstrap.servers={}\n", servers(&cluster)));
    let ran = home.run(&["topic", "list", "--command-config", &file.display().to_string(), "-o", "name"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "here\n"));
}

/// Unsupported mechanisms cause an error instead of being ignored.
#[test]
fn unsupported_sasl_mechanism_is_named_in_the_error() {
    let home = Home::new();
    for mechanism in ["NTLM", "DIGEST-MD5"] {
        let property = format!("sasl.mechanism={mechanism}");
        let args = ["topic", "list", "-b", "x:1", "-X", "security.protocol=SASL_SSL", "-X", &property];
        let ran = home.run(&args);
        assert_eq!(ran.code, 2, "{}", ran.stderr);
        assert!(
            ran.stderr.contains(&format!("sasl.mechanism {mechanism} is not supported")),
            "{}",
            ran.stderr
        );
    }
}

/// The limits of a context apply to all commands.
#[test]
fn change_beyond_max_blast_is_refused() {
    let cluster = FakeCluster::start(1);
    for topic in ["a", "b", "c"] {
        cluster.state().add_topic(topic, 1);
    }
    let home = Home::new();
    home.run(&["context", "add", "prod", "-b", &servers(&cluster), "--max-blast", "2"]);
    let ran = home.run(&["topic", "delete", "a", "b", "c", "--yes"]);
    assert_eq!(ran.code, 6, "{}", ran.stderr);
    assert!(ran.stderr.contains("has 3 targets, but the context allows only 2"), "{}", ran.stderr);
    assert_eq!(cluster.count(20), 0);
    assert_eq!(home.run(&["topic", "delete", "a", "b", "--yes"]).code, 0);
}

#[test]
fn import_keeps_tuning_but_not_the_group_or_weak_acknowledgements() {
    let home = Home::new();
    let file = home.file("app.properties", "bootstrap.servers=a:1\nacks=0\ngroup.id=billing\nlinger.ms=20\n");

    let ran = home.run(&["context", "import", "java", &file.display().to_string(), "--name", "prod"]);
    assert!(home.written().contains(r#"properties = { "linger.ms" = "20" }"#), "{}", ran.page());
}

#[test]
fn import_does_not_copy_secrets() {
    let home = Home::new();
    let file = home.file(
        "client.properties",
        "bootstrap.servers=a:1,b:2\nsecurity.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n\
        sasl.jaas.config=x.ScramLoginModule required username=\"u\" password=\"geheim\";\n\
        ssl.truststore.location=ca.pem\nssl.truststore.password=geheim\nkey.serializer=x\n",
    );
    let ran = home.run(&["context", "import", "java", &file.display().to_string(), "--name", "prod"]);
    insta::assert_snapshot!(ran.page(), @r#"
    [exit 0]
    NAME  BOOTSTRAP SERVERS  PROPERTIES  SECRETS
    prod  a:1,b:2                     3  sasl.jaas.config, ssl.truststore.password
    [stderr]
    context "prod": ignored properties without effect here: key.serializer
    the context refers to the secrets in HOME/client.properties, so keep that file in place, or use --secrets-to DIR to copy them
    "#);
    insta::assert_snapshot!(home.written(), @r#"
    current = "prod"

    [contexts.prod]
    bootstrap_servers = ["a:1", "b:2"]
    properties = { "security.protocol" = "SASL_SSL", "sasl.mechanism" = "SCRAM-SHA-512", "ssl.truststore.location" = "HOME/ca.pem", "sasl.jaas.config" = "file:HOME/client.properties#sasl.jaas.config", "ssl.truststore.password" = "file:HOME/client.properties#ssl.truststore.password" }
    "#);
    let again = home.run(&["context", "import", "java", &file.display().to_string(), "--name", "prod"]);
    assert_eq!(again.code, 2);
}

#[test]
fn import_stores_secrets_in_files_on_request() {
    let home = Home::new();
    let file = home.file(
        "config.yml",
        "contexts:\n  prod:\n    brokers: [a:1]\n    sasl: {enabled: true, username: u, password: geheim, mechanism: scram-sha256}\n\
        \x20 dev: {brokers: [b:1]}\ncurrent-context: prod\n",
    );
    let (file, dir) = (file.display().to_string(), home.dir.path().join("s").display().to_string());
    let dry = home.run(&["context", "import", "kafkactl", &file, "--secrets-to", &dir, "--dry-run"]);
    assert_eq!(dry.code, 0, "{}", dry.stderr);
    assert!(!home.config().exists() && !Path::new(&dir).exists());
    let ran = home.run(&["context", "import", "kafkactl", &file, "--secrets-to", &dir, "-o", "name"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, "prod\ndev\n"), "{}", ran.stderr);
    assert!(!home.written().contains("geheim"));
    assert_eq!(std::fs::read_to_string(Path::new(&dir).join("prod.sasl.password")).unwrap(), "geheim");
    assert_eq!(mode(&Path::new(&dir).join("prod.sasl.password")), 0o600);
    assert_eq!(home.run(&["context", "current"]).stdout, "prod\n");
}

#[test]
fn export_writes_properties_for_java_and_librdkafka() {
    let home = Home::new();
    let pem = concat!(env!("CARGO_MANIFEST_DIR"), "/../lib/client/testdata/stores/ca.pem");
    let location = format!("ssl.ca.location={pem}");
    let add = ["context", "add", "prod", "-b", "a:1", "-X", "security.protocol=SASL_SSL", "-X", &location];
    let sasl =
        ["-X", "sasl.mechanism=PLAIN", "-X", "sasl.username=u", "-X", "sasl.password=env:KAFKA_PASSWORD"];
    assert_eq!(home.run(&[&add[..], &sasl].concat()).code, 0);
    let shown = home.run(&["context", "export", "--as", "java"]);
    insta::assert_snapshot!(shown.page().replace(pem, "PEM"), @r"
    [exit 0]
    bootstrap.servers=a:1
    client.id=kr
    security.protocol=SASL_SSL
    ssl.truststore.location=PEM
    ssl.truststore.type=PEM
    sasl.mechanism=PLAIN
    # sasl.jaas.config is a secret: --out FILE writes it
    ");
    let out = home.dir.path().join("out.conf");
    let target = out.display().to_string();
    assert_eq!(home.run(&["context", "export", "prod", "--as", "librdkafka", "--out", &target]).code, 0);
    assert_eq!(mode(&out), 0o600);
    insta::assert_snapshot!(std::fs::read_to_string(&out).unwrap().replace(pem, "PEM"), @r"
    bootstrap.servers=a:1
    client.id=kr
    security.protocol=SASL_SSL
    ssl.ca.location=PEM
    sasl.mechanisms=PLAIN
    sasl.username=u
    sasl.password=geheim
    ");
    assert_eq!(home.run(&["context", "export", "--as", "java", "--out", &target]).code, 6);
}

#[test]
fn doctor_finds_no_problem_in_a_healthy_cluster() {
    let cluster = FakeCluster::start(2);
    let home = Home::new();
    home.run(&["context", "add", "prod", "-b", &cluster.bootstrap()[0]]);
    let ran = home.run(&["context", "doctor", "-o", "json"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    let document: serde_json::Value = serde_json::from_str(&ran.stdout).unwrap();
    assert_eq!(document["kind"], "kr.context.doctor/v1");
    let items = document["items"].as_array().unwrap();
    let named: Vec<&str> = items.iter().map(|item| item["named_by"].as_str().unwrap()).collect();
    assert_eq!(named, ["bootstrap", "advertised"]);
    let steps: Vec<&str> =
        items[0]["steps"].as_array().unwrap().iter().map(|step| step["step"].as_str().unwrap()).collect();
    assert_eq!(steps, ["dns", "tcp", "api-versions", "metadata"]);
    assert_eq!(items[1]["node"], 2);
}

/// Most connection problems are caused by advertised listeners that clients cannot reach.
#[test]
fn doctor_names_the_advertised_listener_that_cannot_be_reached() {
    let cluster = FakeCluster::start(1);
    let (closed, refused) = (CLOSED_ADDRESS, connection_refused());
    cluster.state().brokers.insert(2, closed);
    let home = Home::new();
    home.run(&["context", "add", "prod", "-b", &servers(&cluster)]);
    let ran = home.run(&["context", "doctor", "prod"]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    let finding = format!(
        "finding: {closed}: tcp failed: cannot connect to {closed}: {refused}; \
        the brokers advertise this address, so every client needs it"
    );
    assert!(ran.stdout.contains(&finding), "{}", ran.stdout);
}

#[test]
fn doctor_names_the_failed_step() {
    let cluster = FakeCluster::start(1);
    let home = Home::new();
    let servers = servers(&cluster);
    let pem =
        concat!("ssl.ca.location=", env!("CARGO_MANIFEST_DIR"), "/../lib/client/testdata/stores/ca.pem");
    let short = "request.timeout.ms=200";
    home.run(&[
        "context",
        "add",
        "prod",
        "-b",
        &servers,
        "-X",
        "security.protocol=SSL",
        "-X",
        pem,
        "-X",
        short,
    ]);
    let ran = home.run(&["context", "doctor"]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    assert!(
        ran.stdout.contains("tls failed") || ran.stdout.contains("TLS handshake was not done"),
        "{}",
        ran.stdout
    );
}

/// Each answer is a replacement that the editor makes.
#[test]
fn editor_is_opened_again_until_the_context_is_valid() {
    let home = Home::new();
    home.run(&["context", "add", "prod", "-b", "k1:9092"]);
    let edit = |answers: &str| {
        let environment = vec![("HOME".to_owned(), home.dir.path().display().to_string())];
        let setting = Setting {
            environment,
            stdin: answers.as_bytes().to_vec(),
            is_terminal: true,
            ..Setting::clean()
        };
        run_in(setting, &["context", "edit", "prod"])
    };
    let ran = edit("k1:9092 -> k2:9092\n");
    assert_eq!(ran.code, 0, "{}", ran.stderr);
    assert!(home.written().contains("bootstrap_servers = [\"k2:9092\"]"), "{}", home.written());
    // The first text is invalid TOML. The editor opens again with it, and the second answer corrects it.
    let ran = edit("\"k2:9092\"] -> \"k2:9092\"\n\"k2:9092\" -> \"k3:9092\"]\n");
    assert_eq!(ran.code, 0, "{}", ran.stderr);
    assert!(home.written().contains("bootstrap_servers = [\"k3:9092\"]"), "{}", home.written());
    let before = home.written();
    for (answers, code) in [("", 0), ("k3 -> k3\n", 0), ("3:9092\" -> 3:9092\nzz -> y\n", 2)] {
        let ran = edit(answers);
        assert_eq!((ran.code, home.written()), (code, before.clone()), "{answers}: {}", ran.stderr);
    }
}

#[test]
fn no_secret_of_a_client_file_is_stored_or_shown() {
    let home = Home::new();
    let file = home.file(
        "client.properties",
        "bootstrap.servers=a:1\nbasic.auth.user.info=u:geheim\nschema.registry.url=https://u:geheim@r\n\
        vendor.pin=geheim\ngeheim\nsasl.oauthbearer.token.endpoint.url=https://idp/t?client_secret=geheim\n",
    );
    let (file, dir) = (file.display().to_string(), home.dir.path().join("s").display().to_string());
    for args in [
        &["context", "add", "a", "--command-config", &file][..],
        &["context", "add", "b", "--command-config", &file, "--secrets-to", &dir],
        &["context", "import", "java", &file],
        &["context", "show", "a"],
        &["context", "export", "b", "--as", "java"],
    ] {
        let ran = home.run(args);
        assert!(ran.code == 0 && !ran.page().contains("geheim"), "{}", ran.page());
    }
    assert!(!home.written().contains("geheim"), "{}", home.written());
    let written_earlier = "[contexts.old]\nbootstrap_servers = \"u:geheim@a:1\"\n\
        properties = { \"basic.auth.user.info\" = \"u:geheim\", \"x.url\" = \"https://u:geheim@r\" }\n";
    std::fs::write(home.config(), written_earlier).unwrap();
    for args in [&["context", "show", "old"][..], &["context", "list"]] {
        let page = home.run(args).page();
        assert!(page.contains("(hidden)@a:1") && !page.contains("geheim"), "{page}");
    }
}

#[test]
fn config_providers_work_in_a_file_and_in_its_context() {
    let cluster = FakeCluster::start(1);
    let home = Home::new();
    home.file("values.properties", &format!("brokers={}\n", servers(&cluster)));
    let file = home.file(
        "client.properties",
        "config.providers=file,env\n\
        config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n\
        config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n\
        bootstrap.servers=${file:values.properties:brokers}\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n\
        sasl.jaas.config=x.PlainLoginModule required username=\"u\" password=\"${env:KAFKA_PASSWORD}\";\n",
    );
    let file = file.display().to_string();
    let open = home.run(&["topic", "list", "--command-config", &file, "-X", "security.protocol=PLAINTEXT"]);
    assert_eq!((open.code, open.stderr.as_str()), (0, ""));
    assert_eq!(home.run(&["context", "add", "a", "--command-config", &file]).code, 0);
    let out = home.dir.path().join("out.conf");
    home.run(&["context", "export", "a", "--as", "librdkafka", "--out", &out.display().to_string()]);
    let exported = std::fs::read_to_string(out).unwrap();
    assert!(exported.contains(&servers(&cluster)) && exported.contains("sasl.password=geheim"), "{exported}");
    let wrong = home.run(&["topic", "list", "-X", "request.timeout.ms=${env:KAFKA_PASSWORD}"]);
    assert!(wrong.code == 2 && !wrong.stderr.contains("geheim"), "{}", wrong.page());
}

#[test]
fn contexts_store_absolute_paths() {
    let home = Home::new();
    let properties = "bootstrap.servers=a:1\nsasl.oauthbearer.assertion.file=jwt\nsasl.password=file:pw\n";
    let properties = home.file("client.properties", properties).display().to_string();
    let kaf = home.file("config", "clusters:\n- {name: b, brokers: [a], TLS: {cafile: ca.pem}}\n");
    home.run(&["context", "add", "a", "--command-config", &properties]);
    home.run(&["context", "import", "kaf", &kaf.display().to_string()]);
    for path in ["\"HOME/jwt\"", "\"file:HOME/pw\"", "\"HOME/ca.pem\""] {
        assert!(home.written().contains(path), "{}", home.written());
    }
}

#[test]
fn concurrent_commands_lose_no_change() {
    let home = &Home::new();
    home.run(&["context", "add", "shared", "-b", "k:1"]);

    std::thread::scope(|scope| {
        for number in 0..8 {
            scope.spawn(move || {
                for line in [
                    format!("context add old-{number} -b k:1"),
                    format!("context add old-{number}-removed -b k:1"),
                    format!("context edit shared -X vendor.key{number}=1"),
                    format!("context rename old-{number} new-{number}"),
                    format!("context use new-{number}"),
                    format!("context remove old-{number}-removed"),
                ] {
                    let ran = home.run(&line.split(' ').collect::<Vec<_>>());
                    assert_eq!(ran.code, 0, "{line}: {}", ran.stderr);
                }
            });
        }
    });

    let written = home.written();
    let counts = ["contexts.new-", "vendor.key", "old-"].map(|text| written.matches(text).count());
    assert_eq!(counts, [8, 8, 0], "{written}");
}
