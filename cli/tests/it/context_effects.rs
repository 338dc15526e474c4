//! Tests that context commands change only what was given and report their real effect, and of contradictory options.

use std::io::Write as _;
use std::process::{Command, Stdio};

use kr_test_support::machine::CLOSED_ADDRESS;

/// User in a project, whose root is the home directory.
struct Shell {
    home: tempfile::TempDir,
}

/// Exit code, with standard output and standard error in one text.
type Outcome = (i32, String);

impl Shell {
    fn new() -> Self {
        let shell = Self { home: tempfile::tempdir().unwrap() };
        shell.write(".git", "");
        shell
    }

    fn write(&self, name: &str, text: &str) {
        let file = self.home.path().join(name);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, text).unwrap();
    }

    /// Runs a line that may start with variables, and may end with ` <<< INPUT`. `CLOSED` is an address without a server.
    fn run(&self, line: &str) -> Outcome {
        let line = line.replace("CLOSED", &CLOSED_ADDRESS.to_string());
        let (line, input) = line.split_once(" <<< ").unwrap_or((&line, ""));
        let variables = line.split(' ').map_while(|word| word.split_once('='));
        let mut command = Command::new(env!("CARGO_BIN_EXE_kr"));
        command.env_clear().env("HOME", self.home.path()).current_dir(self.home.path());
        command.args(line.split(' ').skip(variables.clone().count())).envs(variables);

        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        // A command that fails early does not read its input.
        let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
        let output = child.wait_with_output().unwrap();
        (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    }

    fn done(&self, line: &str) -> String {
        let (code, said) = self.run(line);
        assert_eq!(code, 0, "{line}: {said}");
        said
    }

    fn field(&self, context: &str, field: &str) -> serde_json::Value {
        let document: serde_json::Value =
            serde_json::from_str(&self.done(&format!("context show {context} -o json"))).unwrap();
        document["items"][0][field].clone()
    }

    fn password(&self, context: &str) -> String {
        let properties = self.field(context, "properties");
        std::fs::read_to_string(properties["sasl.password"].as_str().unwrap().strip_prefix("file:").unwrap())
            .unwrap()
    }
}

#[test]
fn context_commands_name_what_overrides_them() {
    let shell = Shell::new();
    shell.done("context add prod -b p:1 --schema-registry-url http://p:2");
    shell.done("context add staging -b s:1");
    assert_eq!(shell.done("KR_CONTEXT=prod context use prod"), "using context \"prod\"\n");

    let check = |line: &str, wanted_code: i32, source: &str| {
        let (code, said) = shell.run(line);
        assert!(code == wanted_code && said.contains(source), "{line}: {code}, {said}");
    };
    check("KR_CONTEXT=staging context use prod", 1, "\"staging\", which $KR_CONTEXT selects");
    check("KR_BOOTSTRAP=x:1 context use prod", 1, "x:1, which $KR_BOOTSTRAP selects");
    check("KR_BOOTSTRAP=x:1 context edit prod --read-only", 0, "x:1, which $KR_BOOTSTRAP selects");
    check("KR_SCHEMA_REGISTRY_URL=http://x:2 context use prod", 0, "$KR_SCHEMA_REGISTRY_URL overrides");
    check("KR_CLIENT_ID=a context edit staging -X client.id=b", 0, "$KR_CLIENT_ID overrides client.id");
    check("KR_CONTEXT=prod context add new -b n:1 --use", 1, "$KR_CONTEXT selects");
    assert!(!shell.done("KR_BOOTSTRAP=x:1 context edit staging --read-only").contains("warning"));

    shell.write(
        ".kr.toml",
        "current = 'prod'\ncontexts.prod.bootstrap_servers = 't:1'\ncontexts.team.bootstrap_servers = 't:1'",
    );
    shell.done("context trust --yes");
    check("context use staging", 1, ".kr.toml");
    check("context edit prod --max-blast 1", 0, ".kr.toml");
    check("context add team -b x:1", 0, ".kr.toml");
    assert!(!shell.done("context edit staging --max-blast 1").contains("warning"));
}

#[test]
fn safety_rules_stay_unless_they_are_unset() {
    let shell = Shell::new();
    shell.done("context add prod -b p:1 -X client.id=ops --protect topic.delete --read-only");
    shell.done("context edit prod --protect acl");
    assert!(shell.done("context edit prod --protect acl").contains("is unchanged"));

    shell.write("client.properties", "bootstrap.servers=q:1\n");
    let said = shell.done("context import java client.properties --name prod --replace");
    assert!(said.contains("does not have: client.id"), "{said}");
    assert_eq!(shell.field("prod", "bootstrap_servers"), serde_json::json!(["q:1"]));
    assert_eq!(shell.field("prod", "protected"), serde_json::json!(["topic.delete", "acl"]));
    assert_eq!(shell.field("prod", "read_only"), true);

    shell.done("context edit prod --unset protected --protect group");
    assert_eq!(shell.field("prod", "protected"), serde_json::json!(["group"]));
}

#[test]
fn password_belongs_to_one_context_and_survives_a_failed_edit() {
    let shell = Shell::new();
    shell.done("context add a.b -b p:1 --sasl-password-stdin <<< one");
    shell.done("context add a_b -b p:1 --sasl-password-stdin <<< two");
    shell.done("context rename a.b old");
    shell.done("context add a.b -b p:1 --sasl-password-stdin <<< three");
    shell.write(".config/kr/other.toml", "");
    shell.done("--config .config/kr/other.toml context add a_b -b p:1 --sasl-password-stdin <<< four");
    let passwords = || ["old", "a_b", "a.b"].map(|name| shell.password(name));
    assert_eq!(passwords(), ["one", "two", "three"]);

    assert_eq!(shell.run("context edit a_b --sasl-password-stdin --protect nonsense <<< five").0, 2);
    assert_eq!(passwords(), ["one", "two", "three"]);

    shell.done("context edit a_b --sasl-password-stdin <<< five");
    assert_eq!(passwords(), ["one", "five", "three"]);
}

#[test]
fn safety_rule_among_client_properties_is_an_error() {
    let shell = Shell::new();
    let config = format!(
        "[contexts.a]\nbootstrap_servers = '{CLOSED_ADDRESS}'\n[contexts.a.properties]\nread_only = true\n"
    );
    shell.write(".config/kr/config.toml", &config);
    shell.write("client.properties", "max-blast=1\n");

    for line in [
        "-c a topic delete t --yes",
        "-b CLOSED -X protected=topic topic delete t --yes",
        "-b CLOSED --command-config client.properties topic delete t --yes",
        "context add b -b x:1 -X read_only=true",
        "context add b -b x:1 --command-config client.properties",
    ] {
        let (code, said) = shell.run(line);
        assert!(code == 2 && said.contains("is a safety rule"), "{line}: {said}");
    }

    shell.done("context edit a --unset read_only --read-only");
    assert_eq!(shell.run("-c a topic list").0, 4, "only the connection fails");
}

#[test]
fn options_before_and_after_the_command_must_agree() {
    let shell = Shell::new();
    shell.done("context add a -b CLOSED");
    shell.done("context add b -b CLOSED");

    for line in
        ["-c a context current -c b", "--context a context -c b current", "-ca context -c b current -c a"]
    {
        let (code, said) = shell.run(line);
        assert!(code == 2 && said.contains("-c names two contexts"), "{line}: {said}");
    }
    assert_eq!(shell.done("-c b context current -c b"), "b\n");
    let (code, said) = shell.run("-b x:1 topic list -b CLOSED");
    assert!(code == 4 && said.contains("warning: -b is given twice"), "{said}");
    assert_eq!(shell.run("-b x:1 produce orders -b CLOSED").0, 6);

    assert_eq!(shell.run("topic list -b CLOSED -X brokers=CLOSED").0, 4, "only the connection fails");
    assert_eq!(shell.run("topic list -b CLOSED -X brokers=other:1").0, 2);
}

#[test]
fn changed_project_file_stops_only_the_changes_that_it_would_redirect() {
    let shell = Shell::new();
    shell.done("context add prod -b CLOSED");
    let exit_code = |options: &str| shell.run(&format!("produce t{options} <<< x")).0;
    let accept_and_change = |text: &str| {
        shell.write(".kr.toml", text);
        shell.done("context trust --yes");
        shell.write(".kr.toml", &format!("{text}\n# a comment"));
    };
    let (refused, unreachable) = (6, 4);

    accept_and_change("contexts.team.bootstrap_servers = 't:1'");
    assert_eq!(exit_code(""), unreachable, "the file never selected the cluster");

    accept_and_change("current = 'team'\ncontexts.team.bootstrap_servers = 't:1'");
    assert_eq!(["", " -c prod", " -b CLOSED"].map(exit_code), [refused, unreachable, unreachable]);
    assert_eq!(shell.run("topic list").0, unreachable);

    accept_and_change("contexts.prod.bootstrap_servers = 't:1'");
    assert_eq!(["", " -c prod", " -b CLOSED"].map(exit_code), [refused, refused, unreachable]);
    assert_eq!(exit_code(" -c prod -b CLOSED"), refused, "the rules of the project's context would be lost");
}

#[test]
fn misspelled_or_contradicted_name_of_a_server_refuses_only_changes() {
    let shell = Shell::new();
    shell.done("context add own -b CLOSED --schema-registry-url http://CLOSED --use");
    shell.write("twice", &format!("bootstrap.servers=other:1\nbootstrap.servers={CLOSED_ADDRESS}"));
    shell.write("worker", &format!("bootstrap.servers={CLOSED_ADDRESS}\nproducer.bootstrap.servers=other:1"));
    let exit_codes =
        |line: &str| ["produce t", "topic list"].map(|command| shell.run(&line.replace("RUN", command)).0);

    for line in [
        "KR_CONTEX=other RUN",
        "KR_CONTEXT_NAME=other RUN",
        "KR_CONFIG_FILE=other.toml RUN -c own",
        "KR_BOOTSTRAP_SERVER=other:1 RUN",
        "KR_SERVERS=other:1 RUN",
        "RUN -X spring.kafka.bootstrap-servers=other:1",
        "RUN -X schema.registry.url=http://other:1 --schema-registry-url http://CLOSED",
        "RUN --command-config twice",
    ] {
        assert_eq!(exit_codes(line), [6, 4], "{line}");
    }
    for line in [
        "KR_CONTEX=other RUN -c own",
        "KR_CONTEXT=own KR_CONTEXT_FILE=other RUN",
        "KR_BOOTSTRAP_SERVER=CLOSED RUN",
        "KR_ADVERTISED_SERVERS=other:1 KR_CLIENT_ID=me RUN",
        "KR_PASSWORD_BOOTSTRAP_SERVERS=x KR_METADATA_RECOVERY_REBOOTSTRAP_TRIGGER_MS=1000 KR_CONNECT=x RUN",
        "RUN --command-config worker",
        "--command-config worker RUN --command-config ./worker",
        "-b CLOSED RUN -b CLOSED",
    ] {
        assert_eq!(exit_codes(line), [4, 4], "{line}");
    }
}

#[test]
fn credentials_of_the_current_context_go_only_to_controllers_on_its_hosts() {
    let shell = Shell::new();
    let login = "-X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=PLAIN -X sasl.username=ops";
    shell.done(&format!("context add prod -b p:1 {login} --sasl-password-stdin <<< secret"));
    let authenticates = |options: &str| {
        shell.done(&format!("context export --as java --bootstrap-controller {options}")).contains("SASL")
    };

    assert_eq!(["other:2", "p:2", "other:2 -c prod"].map(authenticates), [false, true, true]);
}

#[test]
fn edit_refuses_a_property_that_a_stored_one_would_override() {
    let shell = Shell::new();
    shell.done("context add p -b p:1 -X sasl.mechanisms=PLAIN -X sasl.username=old -X sasl.password=env:OLD");
    for (pair, keys) in [
        ("sasl.mechanism=SCRAM-SHA-512", "sasl.mechanisms"),
        ("sasl.jaas.config=env:NEW", "sasl.username,sasl.password"),
    ] {
        let (code, said) = shell.run(&format!("context edit p -X {pair}"));
        assert!(code == 2 && said.contains(&format!("--unset {keys}")), "{said}");
        shell.done(&format!("context edit p -X {pair} --unset {keys}"));
    }
    shell.done("context edit p -X sasl.password=env:NEWER -X sasl.mechanisms=PLAIN");
}

#[test]
fn only_usable_addresses_are_stored() {
    let shell = Shell::new();
    shell.done("context add p -b SASL_SSL://p:1,q,");
    for line in ["context edit p -b ", "context add q -b ,", "context edit p -b a:1;b:2"] {
        assert_eq!(shell.run(line).0, 2, "{line}");
    }
    shell.done("context edit p -b ${env:BROKERS}");
}

#[test]
fn export_spares_the_files_of_contexts_and_names_variables() {
    let shell = Shell::new();
    shell.write("client.properties", "bootstrap.servers=p:1\nsasl.username=u\nsasl.password=pw\n");
    shell.done("context add p --command-config client.properties");
    let export = "context export p --as java --replace --out";

    assert_eq!(shell.run(&format!("{export} client.properties")).0, 6);
    assert_eq!(shell.run(&format!("{export} -")).0, 2);
    assert!(!shell.done(&format!("{export} client")).contains("warning"));
    assert!(!shell.done(&format!("KR_SASL_USERNAME=v {export} client")).contains("warning"));
    assert_eq!(
        shell.done("KR_CLIENT_ID=shell context export p --as java"),
        shell.done("context export p --as java")
    );
    assert_eq!(shell.run(&format!("{export} .config/kr/config.toml")).0, 6);

    shell.write(
        "jaas",
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=u password=pw;",
    );
    shell.done("context add q -b q:1 -X sasl.jaas.config=file:jaas");
    let export = "KR_CONTEXT=q context export --as java";
    assert!(!shell.done(export).contains("warning"));
    assert!(shell.done(&format!("KR_SASL_USERNAME=v {export}")).contains("of $KR_SASL_USERNAME"));
}

#[test]
fn selections_that_will_not_work_are_warned_of_even_with_quiet() {
    let shell = Shell::new();
    shell.done("context add prod -b p:1");
    shell.write("k.yml", "contexts:\n  test:\n    brokers: [t:1]\n");
    assert_eq!(shell.run("context import kafkactl k.yml --use -q").0, 2);

    shell.write(".kr.toml", "contexts.team.bootstrap_servers = 't:1'");
    assert!(shell.done("context export --as java -q").contains(".kr.toml"));
    shell.done("context trust --yes");
    assert!(shell.done("context use team -q").contains("outside its project"));
    assert_eq!(shell.done("context use prod -q"), "");
}

#[test]
fn changes_keep_comments_and_name_abandoned_secrets() {
    let shell = Shell::new();
    let text = "current = 'p' # one\n[contexts.p]\n# two\nbootstrap_servers = 'p:1' # three\n";
    shell.write(".config/kr/config.toml", text);
    shell.done("context use p");
    assert!(!shell.done("context edit p -b q:1 --sasl-password-stdin <<< secret").contains("not deleted"));

    let text = std::fs::read_to_string(shell.home.path().join(".config/kr/config.toml")).unwrap();
    assert_eq!(text.matches('#').count(), 3, "{text}");
    assert!(shell.done("context remove p").contains("p.sasl.password was not deleted"));
}

#[test]
fn edit_refuses_a_login_of_a_service_that_a_stored_one_would_override() {
    let user_info = "basic.auth.user.info=env:NEW";
    for (stored, new) in [
        ("bearer.auth.token=env:OLD", user_info),
        ("basic.auth.credentials.source=SASL_INHERIT", user_info),
        ("basic.auth.user.info=env:OLD", "schema.registry.username=new"),
        ("bearer.auth.token=env:OLD", "bearer.auth.issuer.endpoint.url=http://p:3"),
        ("connect.bearer.auth.token=env:OLD", "connect.basic.auth.user.info=env:NEW"),
    ] {
        let shell = Shell::new();
        shell.done(&format!("context add p -b p:1 -X {stored}"));
        let unset = format!("--unset {}", stored.split_once('=').unwrap().0);
        let (code, said) = shell.run(&format!("context edit p -X {new}"));
        assert!(code == 2 && said.contains(&unset), "{said}");
        shell.done(&format!("context edit p -X {new} {unset}"));
        shell.done(&format!("context edit p -X {stored}"));
    }
}

#[test]
fn empty_option_erases_nothing() {
    let shell = Shell::new();
    shell.done("context add p -b p:1 --schema-registry-url http://p:2 --proxy socks5://p:3");
    assert_eq!(shell.run("context edit p --proxy=").0, 2);
    assert_eq!(shell.run("context edit p --schema-registry-url=").0, 2);
    assert_eq!(shell.run("context edit p --expect-cluster-id=").0, 2);
    shell.done("context edit p --connect-url=");
    shell.done("context edit p -X schema.registry.url=");
}

#[test]
fn login_goes_with_its_registry() {
    let shell = Shell::new();
    shell.write("pw", "pw");
    let login = "-X schema.registry.username=own -X schema.registry.password=file:pw";
    shell.done(&format!("context add p -b p:1 --schema-registry-url http://p:2 {login}"));
    shell.done("context add bare -b p:1 --schema-registry-url http://CLOSED");
    let export = |url: &str, options: &str| {
        let said = shell.done(&format!("KR_SCHEMA_REGISTRY_URL={url} {options} --as java --out f --replace"));
        (std::fs::read_to_string(shell.home.path().join("f")).unwrap(), said)
    };
    let of_shell = |command: &str| format!("KR_BASIC_AUTH_USER_INFO=shell:pw {command}");

    assert!(export("http://p:2/", "context export").0.contains("user.info=own:pw"));
    assert!(!export("http://q:2", "context export").0.contains("own:pw"));
    assert!(export("http://p:2", &of_shell("context export p")).0.contains("own:pw"));
    let of_other_registry = of_shell("KR_SCHEMA_REGISTRY_URL=http://q:2 schema list -c bare --timeout 1s");
    assert!(shell.run(&of_other_registry).1.contains("is not sent to the schema registry"));
    for url in ["", "http://p:2"] {
        let (text, said) = export(url, &of_shell("context export"));
        assert!(text.contains("shell:pw") && !said.contains("is not sent"), "{said}");
    }
    assert!(export("", "context export").1.contains("is set but empty"));
    assert!(!export("", "KR_BOOTSTRAP_SERVERS=d:1 context export").1.contains("is set but empty"));
}

#[test]
fn password_of_other_brokers_is_not_sent() {
    let shell = Shell::new();
    shell.done(
        "context add p -b CLOSED -X security.protocol=SASL_SSL -X sasl.mechanism=PLAIN -X sasl.username=u",
    );
    for (brokers, is_withheld) in [("q:1", true), ("CLOSED", false), ("", false)] {
        let (_, said) = shell.run(&format!(
            "KR_DEV_NAME=old KR_BOOTSTRAP_SERVERS={brokers} KR_SASL_PASSWORD=x topic list -c p --timeout 1s"
        ));
        assert_eq!(said.contains("is not sent"), is_withheld, "{said}");
    }

    let (code, said) = shell.run("KR_SASL_PASSWORD=x context export p --as java");
    assert!(code == 2 && said.contains("KR_CONTEXT=p"), "{said}");
}
