//! Formats that a context stores for topics, and searches for records.

use super::{User, text, words};

const PROTO: &str = "syntax = \"proto3\"; message Box { bool open = 1; } message Parcel { string city = 1; int32 grams = 2; }";
const PARCEL: &str = r#"{"city":"Oslo","grams":300}"#;
/// The same parcel as Protobuf, in hexadecimal digits.
const STORED: &str = "0a044f736c6f10ac02";

/// User with a cluster, who works in the directory `shop/src`.
struct Project(User);

impl Project {
    fn new(options: &str) -> Self {
        let project = Self(User::new());
        std::fs::create_dir_all(project.0.home.path().join("shop/src")).unwrap();
        project.write("../shop.proto", PROTO);
        project.out(&format!("dev up -d -n 1 --port 0 --name dev {options}"));
        project
    }

    fn write(&self, name: &str, content: &str) {
        std::fs::write(self.0.home.path().join("shop/src").join(name), content).unwrap();
    }

    /// Returns standard output and standard error.
    fn run(&self, line: &str, code: i32) -> (String, String) {
        let output =
            self.0.command(&words(line)).current_dir(self.0.home.path().join("shop/src")).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{line}: {output:?}");
        (text(&output.stdout).trim_end().to_owned(), text(&output.stderr))
    }

    fn out(&self, line: &str) -> String {
        self.run(line, 0).0
    }

    fn produce(&self, options: &str, input: &str) {
        self.write("input", input);
        self.out(&format!("produce {options} input"));
    }
}

#[test]
fn format_of_a_project_serves_all_commands_and_pipes_keep_the_bytes() {
    let project = Project::new("--schema-registry=0 --topic parcels:1 --topic parcels-copy:1");
    let format = "[contexts.dev.topics.'parcels*']\nkey-type = 'long'\nvalue-schema = 'shop.proto'\nvalue-message = 'Parcel'";
    project.write("../.kr.toml", format);
    project.out("context trust --yes");
    project.produce("parcels -K |", &format!("4711|{PARCEL}\n4711|{{\"city\":\"Rome\"}}\n"));

    let stored = project.out("consume parcels -f %k{hex}:%v{hex},");
    assert!(stored.starts_with(&format!("0000000000001267:{STORED},")), "{stored}");
    assert_eq!(project.out("consume parcels --where value.city=='Rome'"), "\n\u{4}Rome");
    assert_eq!(project.out("consume parcels --decode -n 1 -f %k|%v"), format!("4711|{PARCEL}"));
    assert_eq!(project.out("consume parcels --key 4711 -f %{value.city},"), "Oslo,Rome,");
    assert!(!project.run("consume parcels --value-message Box", 1).0.contains("Oslo"));

    project.out("group create billing -t parcels --to earliest");
    assert!(project.out("group peek billing --decode").contains(PARCEL));
    assert!(project.out("topic analyze parcels -o jsonl").contains(r#""key":"4711""#));
    let (_, notes) = project.run("resend parcels --to parcels-copy --where value.grams>1 --dry-run", 0);
    assert!(notes.contains("--where leaves out 1 record"), "{notes}");

    for options in ["-J", "-J --decode"] {
        project.produce("parcels-copy -J", &project.out(&format!("consume parcels {options}")));
    }
    assert_eq!(project.out("consume parcels-copy -f %k{hex}:%v{hex},"), stored.repeat(2));
}

#[test]
fn hint_leads_to_a_stored_format_that_survives_a_restart() {
    let project = Project::new("--schema-registry=0 --topic parcels:1");
    project.produce("parcels -f %v{hex}\\n", &format!("{STORED}\n"));
    let edit = "context edit dev --topic parcels --value-schema";
    let (_, hints) = project.run("consume parcels --decode", 1);
    assert!(hints.contains(edit), "{hints}");

    for (line, code) in [(&*format!("{edit} ../shop.proto"), 0), ("consume parcels --decode", 1)] {
        let (_, notes) = project.run(line, code);
        assert!(notes.contains("Box is the first message") && notes.contains("--value-message"), "{notes}");
    }
    project.run(&format!("{edit} ../shop.proto --value-message Parcle"), 2);
    project.out(&format!("{edit} ../shop.proto --value-message Parcel"));
    project.out("dev down --name dev");
    project.out("dev up -d --name dev --port 0");
    assert_eq!(project.0.done(&words("consume parcels --decode")).trim(), PARCEL);

    project.out("context edit dev --topic parcels --unset value-schema,value-message");
    assert!(!project.out("context show").contains("parcels"));
}

#[test]
fn searches_say_what_they_did_not_see() {
    let project = Project::new("--topic orders:3");
    for partition in 0..3 {
        project
            .produce(&format!("orders -k cart-7 -p {partition}"), "{\n  \"items\": [{\"sku\": \"a\"}]\n}\n");
    }
    assert_eq!(
        project.run("consume orders --key cart-7 -f %{value.items[*].sku}", 0),
        ("aaa".into(), String::new())
    );

    for (options, note) in [
        ("--key cart-7 --partitioner murmur2", "searches only partition orders-0"),
        ("--where value.items.sku=='a'", "did you mean value.items[*].sku"),
        ("--where value.Items", "did you mean value.items?"),
        ("--where value.items==1", "use value.items[*]"),
        ("-f %{value.itmes}", "no record had value.itmes"),
        ("-o 00:15", "use -o @00:15"),
    ] {
        let (_, notes) = project.run(&format!("consume orders {options}"), 0);
        assert!(notes.contains(note), "{options}: {notes}");
    }
    assert_eq!(project.run("consume orders --where value.items[*].sku=='b'", 0), Default::default());
}

#[test]
fn mistakes_in_a_copy_name_the_missing_option() {
    let project = Project::new("--topic orders:3 --topic single:1");
    project.produce("orders -p 2", "paid");
    project.write("lines", &project.out("consume orders -J"));

    assert!(project.run("produce single lines", 6).1.contains("add -J"));
    let (_, errors) = project.run("produce single lines -J", 6);
    assert!(errors.contains("--ignore partition"), "{errors}");
    assert!(!project.run("produce single lines -J --ignore partition", 0).1.contains("hint"));
}

#[test]
fn plain_topic_beside_a_decoded_one_gets_no_warning() {
    let project = Project::new("--topic counts:1 --topic notes:1");
    project.out("context edit dev --topic counts --value-type int");
    for topic in ["counts", "notes"] {
        project.produce(topic, "7");
    }
    assert_eq!(project.run("consume counts notes --decode", 0), ("7\n7".into(), String::new()));
}

#[test]
fn binary_headers_of_dead_letters_are_numbers() {
    let project = Project::new("--topic dead:1");
    let name = "kafka_dlt-original-partition";
    project.produce(
        "dead -J",
        &format!(r#"{{"value":"x","headers":{{"{name}":{{"base64":"AAAADA=="}},"try":2}}}}"#),
    );

    assert_eq!(
        project.out(&format!("consume dead --where header('{name}')>9 -f %{{header('{name}')}}")),
        "12"
    );
    assert_eq!(project.out("consume dead --headers-only --decode"), format!("{name}=12,try=2"));
    assert_eq!(project.out("consume dead --headers-only"), format!("{name}=\0\0\0\u{c},try=2"));
}

#[test]
fn imports_keep_registry_schema_files_and_partitioner() {
    let project = Project::new("--schema-registry=0 --topic parcels:12");
    let context = project.0.item(&["context", "show"]);
    let broker = context["bootstrap_servers"][0].as_str().unwrap();
    let url = context["properties"]["schema.registry.url"].as_str().unwrap();
    let address = url.trim_start_matches("http://");
    let protobuf = "protobuf: {importPaths: [..], protoFiles: [shop.proto]}";

    for (tool, file) in [
        (
            "kafkactl",
            format!(
                "contexts: {{a: {{brokers: ['{broker}'], schemaRegistry: {{url: '{address}'}}, {protobuf}}}}}"
            ),
        ),
        (
            "rpk",
            format!("kafka_api: {{brokers: ['{broker}']}}\nschema_registry: {{addresses: ['{address}']}}"),
        ),
        (
            "kaf",
            format!(
                "clusters: [{{name: a, brokers: ['{broker}'], schema-registry-url: 'http://app:pw@{address}'}}]"
            ),
        ),
        (
            "kcat",
            format!("bootstrap.servers={broker}\nschema.registry.url={url}\npartitioner=consistent_random"),
        ),
    ] {
        project.write(tool, &file);
        project.out(&format!("context import {tool} {tool} --name {tool}"));
        project.out(&format!("schema list -c {tool}"));
    }

    // CRC-32 puts this key into partition 3, and murmur2 into partition 4.
    project.produce("parcels -c kcat -k a -f %v{hex}\\n", &format!("{STORED}\n"));
    assert_eq!(
        project.out("consume parcels -c kafkactl --value-message Parcel -f %p%v"),
        format!("3{PARCEL}")
    );
}
