//! `kr schema` against a registry in memory. The brokers of the context do not exist, because no command needs them.

use std::sync::Arc;

use kr_registry_server::MemoryRegistry;
use kr_schema::Format;
use kr_test_support::files::replace_directory;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{Ran, Setting, run_in};

const ID: &str = r#"{"name":"id","type":"long"}"#;

fn order(fields: &str) -> String {
    format!(r#"{{"type":"record","name":"Order","namespace":"shop","fields":[{fields}]}}"#)
}

struct Project {
    registry: MemoryRegistry,
    home: TempDir,
}

impl Project {
    /// Creates a context with these rules, and a registry with two versions of `orders-value`.
    fn with_rules(rules: &str) -> Self {
        let project = Self { registry: MemoryRegistry::start(), home: tempfile::tempdir().unwrap() };
        for fields in [r#"{"name":"id","type":"int"}"#, ID] {
            project.registry.register("orders-value", Format::Avro, &order(fields), &[]);
        }
        let url = project.registry.url();
        project.write(
            ".config/kr/config.toml",
            format!(
                "current = \"prod\"\n[contexts.prod]\nbootstrap_servers = \"127.0.0.1:1\"\n{rules}\n\
                properties = {{ \"schema.registry.url\" = \"{url}\" }}\n"
            ),
        );
        project
    }

    fn new() -> Self {
        Self::with_rules("")
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        let file = self.home.path().join(name);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, content).unwrap();
    }

    /// Runs a command line, in which `~` is the home directory.
    fn run(&self, line: &str) -> Ran {
        let home = self.home.path().display().to_string();
        let words: Vec<String> = line.split(' ').map(|word| word.replace('~', &home)).collect();
        let setting = Setting { environment: vec![("HOME".to_owned(), home)], ..Setting::clean() };
        let ran = run_in(setting, &words.iter().map(String::as_str).collect::<Vec<_>>());
        Ran {
            stdout: self.with_placeholders(&ran.stdout),
            stderr: self.with_placeholders(&ran.stderr),
            ..ran
        }
    }

    fn with_placeholders(&self, text: &str) -> String {
        replace_directory(text, self.home.path(), "~").replace(&self.registry.url(), "URL")
    }

    #[track_caller]
    fn expect(&self, line: &str, code: u8, text: &str) {
        let ran = self.run(line);
        assert!(ran.code == code && ran.page().contains(text), "{line}\n{}", ran.page());
    }

    #[track_caller]
    fn items(&self, line: &str) -> Value {
        let ran = self.run(&format!("{line} -o json"));
        assert_eq!(ran.code, 0, "{line}\n{}", ran.page());
        serde_json::from_str::<Value>(&ran.stdout).unwrap()["items"].take()
    }

    /// Returns all versions that are not deleted, as `SUBJECT@VERSION=ID`.
    fn versions(&self) -> String {
        let items = self.items("schema list --versions");
        let name =
            |row: &Value| format!("{}@{}={}", row["subject"].as_str().unwrap(), row["version"], row["id"]);
        items.as_array().unwrap().iter().map(name).collect::<Vec<_>>().join(" ")
    }
}

const UNCHANGED: &str = "orders-value@1=1 orders-value@2=2";

#[test]
fn list_and_show_find_subjects_versions_and_ids() {
    let project = Project::new();
    project.expect("schema list", 0, "orders-value        2   2  AVRO");
    assert_eq!(project.items("schema show 1")[0]["used_by"], json!(["orders-value@1"]));
    let text = project.run("schema show orders-value --text").stdout;
    assert_eq!(serde_json::from_str::<Value>(&text).unwrap().to_string(), order(ID));
    project.expect(
        "schema show orders",
        1,
        "error: there is no subject \"orders\"\nhint: did you mean \"orders-value\"?",
    );
    project.expect("schema show orders-value@7", 1, "subject \"orders-value\" has no version 7");
    project.expect("schema show 9", 1, "the schema registry has no schema 9");
}

#[test]
fn many_subjects_are_listed_without_a_request_for_each() {
    let project = Project::new();
    for index in 0..50 {
        project.registry.register(&format!("a/b {index}"), Format::Json, "{}", &[]);
    }
    assert_eq!(project.items("schema list").as_array().unwrap().len(), 51);
    assert_eq!(
        project.registry.requests(),
        ["GET /subjects", "GET /subjects?offset=51", "GET /schemas?latestOnly=true"]
    );
}

#[test]
fn diff_ignores_layout_and_exits_with_3_for_a_difference() {
    let project = Project::new();
    project.write("same.avsc", order(ID).replace(',', ",\r\n"));
    project.expect("schema diff orders-value ~/same.avsc", 0, "no differences");
    project.expect("schema diff orders-value", 3, "-      \"type\": \"int\"\n+      \"type\": \"long\"\n");
}

#[test]
fn check_names_the_field_and_the_readers() {
    let project = Project::new();
    project.write("new.avsc", order(&format!(r#"{ID},{{"name":"note","type":"string"}}"#)));
    assert_eq!(
        project.run("schema check orders-value ~/new.avsc").page(),
        "[exit 3]\n~/new.avsc is not BACKWARD compatible with orders-value@2\n\n\
        readers with ~/new.avsc cannot read data written with orders-value@2:\n  \
        Order.note: the writer does not have this field, and the reader has no default for it\n"
    );
    project.expect("schema check orders-value ~/new.avsc --level forward", 0, "is FORWARD compatible");
    let transitive = "schema check orders-value ~/new.avsc --level forward-transitive";
    project.expect(
        transitive,
        3,
        "readers with orders-value@1 cannot read data written with ~/new.avsc:\n  Order.id:",
    );
    project.expect(
        "schema check order-value ~/new.avsc",
        0,
        "note: there is no subject \"order-value\"; did you mean",
    );
    project.expect("schema check ~/new.avsc orders-value", 2, "the new schema must come last");
    project.expect("schema register orders-value ~/new.avsc --dry-run", 1, "Order.note:");
}

#[test]
fn files_from_windows_are_checked_with_their_imports_and_without_a_registry() {
    let project = Project::new();
    for (directory, size) in [("old", "long"), ("new", "int")] {
        let utf16 = |text: String| {
            format!("\u{feff}{text}\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>()
        };
        project.write(&format!("{directory}/order.avsc"), utf16(order(r#"{"name":"box","type":"Box"}"#)));
        let import =
            format!(r#"{{"type":"record","name":"shop.Box","fields":[{{"name":"size","type":"{size}"}}]}}"#);
        project.write(&format!("{directory}/parts.avsc"), utf16(import));
    }
    project.expect(
        "schema check ~/old/order.avsc ~/new/order.avsc",
        3,
        "Order.box.size: the writer may write long",
    );
    project.expect(
        "schema diff ~/old/order.avsc ~/new/order.avsc",
        3,
        "--- ~/old/order.avsc, import shop.Box\n",
    );
    assert_eq!(project.registry.requests(), [""; 0]);
}

#[test]
fn register_adds_imports_first_and_can_be_repeated_and_undone() {
    let project = Project::new();
    let proto = |rest: &str| format!("syntax = \"proto3\";\npackage acme;\n{rest}\n");
    project.write("acme/unit.proto", proto("message Unit {}"));
    project.write("acme/money.proto", proto("import \"acme/unit.proto\"; message Money { Unit unit = 1; }"));
    project.write("acme/bill.proto", proto("import \"acme/money.proto\"; message Bill { Money total = 1; }"));
    project.expect("schema register bills ~/acme/bill.proto --dry-run", 0, "would be registered");
    assert_eq!(project.versions(), UNCHANGED);
    project.expect("schema register bills ~/acme/bill.proto", 0, "registered");
    assert_eq!(project.versions(), format!("acme/money.proto@1=4 acme/unit.proto@1=3 bills@1=5 {UNCHANGED}"));
    assert_eq!(project.items("schema register bills ~/acme/bill.proto")[2]["is_new"], false);
    project.expect(
        "schema delete acme/unit.proto --dry-run",
        1,
        "cannot delete acme/unit.proto@1: schema 4 refers to it",
    );
    project.expect("undo LAST_ID --yes", 0, "soft-deleted");
    assert_eq!(project.versions(), UNCHANGED);
}

#[test]
fn register_uploads_only_files_below_the_offered_directories() {
    let project = Project::new();
    project.write("private/settings.json", "{}");
    project.write("project/order.json", "{}");
    let home = project.home.path();
    std::os::unix::fs::symlink(home.join("private/settings.json"), home.join("project/link.json")).unwrap();
    let absolute = home.join("private/settings.json").display().to_string();
    for name in [&absolute, "../private/settings.json", "link.json", "private/settings.json"] {
        project.write("project/order.json", json!({ "properties": { "a": { "$ref": name } } }).to_string());
        let ran = project.run("schema register s ~/project/order.json");
        assert!(
            ran.code != 0 && ran.stderr.contains("~/private/settings.json is not below"),
            "{}",
            ran.page()
        );
    }
    assert_eq!(project.versions(), UNCHANGED);
    project.expect("schema check s ~/project/order.json", 0, "is valid");
    project.expect("schema register s ~/project/order.json -I ~/private", 0, "registered");
}

#[test]
fn register_finds_proto_imports_from_the_root_of_the_project() {
    let project = Project::new();
    project.write("proto/common/money.proto", "syntax = \"proto3\"; message Money {}");
    project.write("proto/common/secret.txt", "syntax = \"proto3\"; message Money {}");
    for (import, is_allowed) in [("common/secret.txt", false), ("common/money.proto", true)] {
        let order = format!("syntax = \"proto3\"; import \"{import}\"; message Order {{ Money total = 1; }}");
        project.write("proto/orders/order.proto", order);
        let ran = project.run("schema register s ~/proto/orders/order.proto");
        assert_eq!(
            (ran.code == 0, ran.stderr.contains("is not below")),
            (is_allowed, !is_allowed),
            "{}",
            ran.page()
        );
    }
}

#[test]
fn schema_can_be_a_file_in_show_and_standard_input_in_check() {
    let project = Project::new();
    project.write("order.avsc", order(ID));
    assert_eq!(project.items("schema show ~/order.avsc")[0]["schema"], order(ID));
    let file = project.home.path().join("order.avsc").display().to_string();
    let ran = run_in(super::consume_produce::stdin(&order("")), &["schema", "check", "-", &file]);
    assert!(ran.code == 3 && ran.stdout.contains("compatible with standard input"), "{}", ran.page());
}

#[test]
fn context_doctor_tests_each_server_of_the_registry() {
    let project = Project::new();
    let ran = project
        .run(&format!("context doctor -o json --schema-registry-url {0},{0}/wrong", project.registry.url()));
    let items = serde_json::from_str::<Value>(&ran.stdout).unwrap()["items"].take();
    assert_eq!((&items[1]["address"], &items[1]["steps"][0]["ok"]), (&json!("URL"), &json!(true)));
    assert!(items[2]["findings"][0].as_str().unwrap().contains("URL/wrong answered 404"), "{items}");
}

#[test]
fn reference_takes_an_import_from_the_registry() {
    let project = Project::new();
    project.write("orders.avsc", r#"{"type":"array","items":"shop.Order"}"#);
    project.expect("schema register batches ~/orders.avsc", 2, "use --reference NAME=SUBJECT");
    project.expect(
        "schema register batches ~/orders.avsc --reference shop.Order=orders-value",
        0,
        "registered",
    );
    let references = json!([{ "name": "shop.Order", "subject": "orders-value", "version": 2 }]);
    assert_eq!(project.items("schema show batches")[0]["references"], references);
    project.items("schema delete batches orders-value --yes");
    project.items("undo LAST_ID");
    assert_eq!(project.items("schema list batches")[0]["references"], json!(["orders-value@4"]));
}

#[test]
fn soft_deletion_is_undone_with_its_ids_and_its_level() {
    let project = Project::new();
    project.items("schema compatibility set orders-value backward-transitive");
    project.expect("schema delete orders-value", 6, "confirmation required");
    project.expect("schema delete orders-value nope --yes", 1, "there is no subject \"nope\"");
    assert_eq!(project.items("schema list --deleted")[0]["deleted"], true);
    project.items("undo LAST_ID");
    assert_eq!(project.versions(), "orders-value@3=1 orders-value@4=2");
    assert_eq!(project.items("schema compatibility get orders-value")[0]["level"], "BACKWARD_TRANSITIVE");
    project.items("schema delete orders-value --permanent --yes");
    project.expect("schema show 2", 1, "no schema 2");
    project.expect("undo LAST_ID", 1, "cannot be undone");
}

#[test]
fn undo_restores_all_deleted_versions_in_their_order() {
    for names in ["orders-value@1 orders-value@2", "orders-value@2 orders-value@1"] {
        let project = Project::new();
        project.items(&format!("schema delete {names} --yes"));
        project.items("undo LAST_ID");
        assert_eq!(project.versions(), "orders-value@3=1 orders-value@4=2", "{names}");
    }
}

#[test]
fn undo_reports_a_deleted_version_that_was_not_the_latest() {
    let project = Project::new();
    project.registry.register("orders-value", Format::Avro, &order(""), &[]);
    project.items("schema delete orders-value@1 orders-value@3 --yes");

    project.expect("undo LAST_ID", 1, "cannot restore orders-value@1");
    assert_eq!(project.versions(), "orders-value@2=2 orders-value@4=3");
}

#[test]
fn failed_registration_names_the_imports_that_it_has_registered() {
    let project = Project::new();
    project.write("acme/unit.proto", "syntax = \"proto3\"; message Unit {}");
    project.write(
        "acme/bill.proto",
        "syntax = \"proto3\"; import \"unit.proto\"; message Bill { Unit unit = 1; }",
    );
    project.registry.call("PUT", "/mode/bills", &json!({ "mode": "READONLY" }));

    project.expect(
        "schema register bills ~/acme/bill.proto",
        1,
        "these imports were registered: unit.proto@1\nhint: revert this change",
    );
    assert!(!project.run("schema register bills ~/acme/bill.proto").page().contains("these imports"));
}

#[test]
fn level_is_restored_only_on_its_registry_and_only_if_it_is_unchanged() {
    let project = Project::new();
    project.expect("schema compatibility set NONE", 2, "use --default");
    project.items("schema compatibility set --default NONE");
    project.expect(
        "undo LAST_ID --schema-registry-url http://127.0.0.1:1",
        6,
        "was made on the schema registry URL",
    );
    project.registry.call("PUT", "/config", &json!({ "compatibility": "FULL" }));
    project.expect("undo LAST_ID", 6, "overwrites later changes to compatibility level of the registry");
    project.items("undo LAST_ID --unsafe=changed-since");
    let wanted = json!([{ "subject": "orders-value", "level": "BACKWARD", "is_default": true }]);
    assert_eq!(project.items("schema compatibility get orders-value"), wanted);
}

#[test]
fn safety_rules_and_dry_runs_send_no_change() {
    for (rules, option, code) in [
        ("read_only = true", "--yes", 6),
        ("protected = [\"schema\"]", "--yes", 6),
        ("expect_cluster_id = \"other\"", "--yes", 4),
        ("", "--dry-run", 0),
    ] {
        let project = Project::with_rules(rules);
        project.write("a.json", "{}");
        for change in ["register a ~/a.json", "delete orders-value", "compatibility set orders-value NONE"] {
            project.expect(&format!("schema {change} {option}"), code, "");
        }
        let is_change = |request: &String| !request.starts_with("GET ") && request != "POST /subjects/a";
        assert_eq!(project.registry.requests().into_iter().find(is_change), None, "{rules}");
    }
}

#[test]
fn settings_of_the_registry_concern_only_commands_that_use_it() {
    let project = Project::new();
    project.write("only.properties", format!("schema.registry.url={}\r\n", project.registry.url()));
    project.expect("schema list --command-config ~/only.properties", 0, "orders-value");
    project.expect("schema list -X basic.auth.user.info=env:UNSET", 2, "UNSET");
    project.expect("topic list -X basic.auth.user.info=env:UNSET", 4, "127.0.0.1:1");
    project.expect("schema list -b 127.0.0.1:1", 2, "no schema registry is configured");
    project.expect(
        "schema list --schema-registry-url http://u:geheim@127.0.0.1:1",
        2,
        "can read secrets on the command line",
    );
    project.expect(
        "schema list --schema-registry-url http://127.0.0.1:1",
        4,
        "http://127.0.0.1:1 is unreachable",
    );
}

#[test]
fn context_stores_and_exports_its_registry_without_the_secret() {
    let project = Project::new();
    project.write("login", "ann:geheim\n");
    project.expect(
        "context add new -b a:1 --schema-registry-url http://r -X basic.auth.user.info=file:~/login",
        0,
        "added",
    );
    let exported = "schema.registry.url=http://r\nbasic.auth.credentials.source=USER_INFO\n# basic.auth.user.info is a secret";
    project.expect("context export new --as java", 0, exported);
}

#[test]
fn version_that_is_registered_during_the_question_is_never_deleted() {
    for (target, code, left) in [("orders-value", 6, json!([1, 2, 3])), ("orders-value@1", 0, json!([2, 3]))]
    {
        let project = Arc::new(Project::new());
        let shared = Arc::clone(&project);
        let setting = Setting::confirming_after(move || {
            let fields = format!(r#"{ID},{{"name":"note","type":"string","default":""}}"#);
            shared.registry.register("orders-value", Format::Avro, &order(&fields), &[]);
        });

        let environment = vec![("HOME".to_owned(), project.home.path().display().to_string())];
        let ran = run_in(Setting { environment, ..setting }, &["schema", "delete", target]);

        assert_eq!(ran.code, code, "{}", ran.page());
        assert_eq!(project.registry.call("GET", "/subjects/orders-value/versions", &Value::Null), left);
    }
}

#[test]
fn history_that_the_level_rejects_is_restored_wholly_or_not_at_all() {
    let project = Project::new();
    project.registry.call("PUT", "/config", &json!({ "compatibility": "FULL" }));
    project.items("schema delete orders-value --yes");
    let undo = format!("undo {}", project.run("journal -o name").stdout.trim());

    for option in ["--dry-run", "--yes"] {
        project.expect(&format!("{undo} {option}"), 1, "orders-value@2 is not FULL compatible");
    }
    assert_eq!(project.versions(), "");

    project.items("schema compatibility set orders-value NONE");
    project.items(&undo);
    assert_eq!(project.versions(), "orders-value@3=1 orders-value@4=2");
}

#[test]
fn undo_names_a_reference_that_an_earlier_undo_has_renumbered() {
    let project = Project::new();
    project.write("orders.avsc", r#"{"type":"array","items":"shop.Order"}"#);
    project.items("schema register batches ~/orders.avsc --reference shop.Order=orders-value");
    project.items("schema delete batches --yes");
    project.items("schema delete orders-value --yes");
    project.items("undo LAST_ID");
    project.expect("undo last --dry-run", 1, "it refers to orders-value@2");
}

#[test]
fn soft_deletion_before_a_refused_permanent_one_can_be_undone() {
    let project = Project::new();
    project.write("orders.avsc", r#"{"type":"array","items":"shop.Order"}"#);
    project.items("schema register batches ~/orders.avsc --reference shop.Order=orders-value");
    project.items("schema delete batches --yes");
    project.expect("schema delete orders-value --permanent --yes", 1, "it is now soft-deleted");
    assert_eq!(project.versions(), "");
    project.items("undo LAST_ID");
    assert_eq!(project.versions(), "orders-value@3=1 orders-value@4=2");
}

#[test]
fn undo_restores_the_soft_deleted_version_beside_a_permanently_deleted_one() {
    for versions in ["orders-value@1 orders-value@2", "orders-value@2 orders-value@1"] {
        let project = Project::new();
        project.write("orders.avsc", r#"{"type":"array","items":"shop.Order"}"#);
        project.items("schema register batches ~/orders.avsc --reference shop.Order=orders-value");
        project.items("schema delete batches --yes");
        project.expect(&format!("schema delete {versions} --permanent --yes"), 1, "it is now soft-deleted");
        project.expect("undo LAST_ID", 1, "cannot restore orders-value@1");
        assert_eq!(project.versions(), "orders-value@3=2");
    }
}

#[test]
fn undo_of_a_first_version_warns_of_the_level_of_its_subject() {
    let project = Project::new();
    project.write("a.avsc", order(""));
    for (subject, is_first) in [("new", true), ("orders-value", false)] {
        project.items(&format!("schema compatibility set {subject} BACKWARD_TRANSITIVE"));
        project.items(&format!("schema register {subject} ~/a.avsc"));
        let page = project.run("undo last --dry-run").page();
        assert_eq!(page.contains(&format!("set {subject} BACKWARD_TRANSITIVE`")), is_first, "{page}");
    }
}

#[test]
fn other_settings_of_a_subject_are_removed_only_after_a_confirmation() {
    let project = Project::new();
    project.items("schema compatibility set orders-value FULL");
    project.registry.call("PUT", "/config/orders-value", &json!({ "normalize": true }));
    for line in ["undo LAST_ID", "schema compatibility unset orders-value", "schema delete orders-value"] {
        project.expect(line, 6, "cannot restore them: normalize");
    }
    assert!(!project.run("schema delete orders-value@2 --dry-run").page().contains("normalize"));

    project.registry.call("PUT", "/config", &json!({ "normalize": true }));
    project.expect("schema compatibility unset orders-value", 0, "changed");
}

#[test]
fn permanent_deletion_of_latest_needs_a_number_after_a_soft_one() {
    let project = Project::new();
    project.items("schema delete orders-value@latest --yes");
    project.expect(
        "schema delete orders-value@latest --permanent --yes",
        1,
        "version 2, which is soft-deleted",
    );
    assert_eq!(project.versions(), "orders-value@1=1");

    project.items("schema delete orders-value@2 --permanent --yes");
    project.items("schema delete orders-value@latest --permanent --yes");
    assert_eq!(project.versions(), "");
}
