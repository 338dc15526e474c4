//! Runs every command that asks at a pseudoterminal. Only an answer that is typed after the question may confirm.
//!
//! The commands of `kr dev` have the same test in `cli/tests/dev/prompts.rs`.

use std::fs;
use std::path::Path;

use kr::parse::tree;
use kr_registry_server::MemoryRegistry;
use kr_schema::Format;
use rustix::process::Signal;
use serde_json::json;

use super::fixture::start_with_spare_controller;
use super::recreated::asking_commands as cluster_commands;
use super::rows::Effect::{Changes, Local, LosesData, Streams};
use super::rows::{Row, row};
use super::{TREE, TestRun, check_rule, has_option, sample_rows};
use crate::Setting;
use crate::connect::worker::FakeWorker;
use crate::pty::Terminal;
use crate::typing::{self, IGNORED, OTHER_ANSWERS, answer, earlier_inputs, shown, wait_for_question};

/// Commands that change something else than the cluster of the fixture.
const MORE_ROWS: &[Row] = &[
    row("connect apply", Changes, "~/sink.properties --no-wait", "", ""),
    row("connect delete", LosesData, "mirror", "", ""),
    row("connect offset reset", LosesData, "archive", "", ""),
    row("connect pause", Changes, "mirror", "", ""),
    row("connect restart", Changes, "mirror --all-tasks", "", ""),
    row("connect resume", Changes, "archive", "", ""),
    row("connect stop", Changes, "mirror", "", ""),
    row("consume", Streams, "orders -g readers --commit --key k", "", ""),
    row("context remove", Local, "prod", "", ""),
    row("context trust", Local, "", "", ""),
    row("group internal-topics delete", LosesData, "app", "", ""),
    row("schema compatibility set", Changes, "orders-value NONE", "", ""),
    row("schema compatibility unset", Changes, "orders-value", "", ""),
    row("schema delete", LosesData, "orders-value", "", ""),
    row("schema register", Changes, "other-value ~/other.avsc", "", ""),
    row("tail", Streams, "orders -e -g readers --commit --where offset==1", "", ""),
    row("topic consume", Streams, "orders -g readers --commit --key k", "", ""),
];

/// Files in the home directory, each for the commands that start with a text.
const FILES: [(&str, &str, &str); 3] = [
    (
        "connect apply",
        "sink.properties",
        "name=mirror\nconnector.class=FileStreamSink\nfile=/other\ntopics=orders\n",
    ),
    ("context trust", ".kr.toml", "[contexts.project]\nbootstrap_servers = \"127.0.0.1:1\"\n"),
    ("schema register", "other.avsc", r#""int""#),
];

const DELETE_TOPIC: Row = row("topic delete", LosesData, "orders", "", "");

/// Rules of a context in which every change asks for a name.
const PROTECTED: &str = "protected = [\"*\"]";

const REFUSED: i32 = 6;

fn asking_commands() -> impl Iterator<Item = &'static Row> {
    cluster_commands().chain(MORE_ROWS)
}

/// Command line, with everything that it can change.
struct Scene {
    row: Row,
    test: TestRun,
    registry: Option<MemoryRegistry>,
    worker: Option<FakeWorker>,
}

impl Scene {
    fn new(row: &Row, rules: &'static str) -> Self {
        let test = match row.leaf {
            "group internal-topics delete" => TestRun::on(crate::streams_groups::cluster(Vec::new())),
            "controller unregister" => TestRun::on(start_with_spare_controller()),
            _ => TestRun::new(),
        };
        test.cluster.state().add_topic("archive", 3);
        if row.leaf.starts_with("undo") {
            test.run("topic config set", "orders retention.ms=900000000", &[]);
            fs::remove_file(test.home.path().join(".config/kr/config.toml")).unwrap();
        }

        let test = TestRun { rules, ..test };
        test.write_config();
        for (_, name, text) in FILES.iter().filter(|(leaf, ..)| *leaf == row.leaf) {
            fs::write(test.home.path().join(name), text).unwrap();
        }
        let registry = row.leaf.starts_with("schema ").then(start_registry);
        let worker = row.leaf.starts_with("connect ").then(start_worker);
        Self { row: *row, test, registry, worker }
    }

    fn args(&self) -> String {
        let mut args = self.row.args.replace('~', self.test.home.path().to_str().unwrap());
        if let Some(registry) = &self.registry {
            args += &format!(" -X schema.registry.url={}", registry.url());
        }
        if let Some(worker) = &self.worker {
            args += &format!(" -X connect.url={}", worker.url);
        }
        args
    }

    fn start(&self, earlier_input: &str) -> Terminal {
        typing::start(
            self.test.home.path(),
            &self.test.words(self.row.leaf, &self.args(), &[]),
            earlier_input,
        )
    }

    /// Returns the changing requests so far, or the files for a local command.
    fn changes(&self) -> Vec<String> {
        if self.row.effect == Local {
            return contents(self.test.home.path());
        }
        let of_registry = self.registry.iter().flat_map(MemoryRegistry::requests);
        let of_worker = self.worker.iter().flat_map(|worker| worker.state().requests.clone());
        let of_cluster = self.test.cluster.writes().into_iter().map(|operation| operation.name().to_owned());
        of_registry.chain(of_worker).filter(|request| is_http_write(request)).chain(of_cluster).collect()
    }

    /// Runs the command, and checks its exit code. It must change something exactly if it succeeds.
    fn expect(&self, earlier_input: &str, keys: &str, code: i32) -> Result<(), String> {
        let before = self.changes();
        let mut terminal = self.start(earlier_input);
        let actual = answer(&mut terminal, keys);

        let has_changed = self.changes() != before;
        let text = shown(&terminal);
        let is_told = text.contains(IGNORED) != earlier_input.is_empty();
        if actual == code && has_changed == (code == 0) && is_told {
            return Ok(());
        }
        Err(format!(
            "{earlier_input:.40?}, then {keys:?}: exit code {actual}, changed: {has_changed}\n{text}"
        ))
    }
}

fn start_registry() -> MemoryRegistry {
    let registry = MemoryRegistry::start();
    registry.register("orders-value", Format::Avro, r#""int""#, &[]);
    registry.call("PUT", "/config/orders-value", &json!({"compatibility": "FULL"}));
    registry
}

/// Starts a worker on which `mirror` runs, and `archive` is stopped.
fn start_worker() -> FakeWorker {
    let worker = FakeWorker::start();
    let mut state = worker.state();
    state.cluster_id = "fake-cluster".to_owned();
    for name in ["archive", "mirror"] {
        let config = json!({"connector.class": "FileStreamSink", "file": "/out", "topics": "orders"});
        state.create(&json!({"name": name, "config": config}));
    }

    let archive = state.connectors.get_mut("archive").unwrap();
    archive.state = "STOPPED";
    let partition = json!({"kafka_topic": "orders", "kafka_partition": 0});
    archive.offsets.push(json!({"partition": partition, "offset": {"kafka_offset": 1}}));
    drop(state);
    worker
}

/// Returns false for reads, including the validation of a config and the lookup or check of a schema.
fn is_http_write(request: &str) -> bool {
    let is_lookup = request.starts_with("POST /subjects/") && !request.contains("/versions");
    let is_check = request.contains("/validate") || request.starts_with("POST /compatibility/");
    !request.starts_with("GET ") && !is_lookup && !is_check
}

/// Returns the content of all files in a directory.
fn contents(path: &Path) -> Vec<String> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|entry| contents(&entry.unwrap().path())).collect(),
        Err(_) => vec![fs::read_to_string(path).unwrap()],
    }
}

/// Returns true if a command makes its change without a question, unless the context protects it.
fn is_harmless(row: &Row) -> bool {
    if row.effect != Changes {
        return false;
    }
    let scene = Scene::new(row, "");
    let unanswered = Setting { is_terminal: true, ..Setting::clean() };
    scene.test.run_in(unanswered, row.leaf, &scene.args(), &[]).code == 0
}

/// Checks that a command ignores earlier input and other answers, and then that `keys` confirm it.
fn check_confirmation(row: &Row, rules: &'static str, keys: &str) -> Result<(), String> {
    // Each command gets another combination.
    let turn = row.leaf.len() + row.args.len() + keys.len();
    let inputs = earlier_inputs();

    let scene = Scene::new(row, rules);
    scene.expect(&inputs[turn % inputs.len()], OTHER_ANSWERS[turn % OTHER_ANSWERS.len()], REFUSED)?;
    scene.expect(&inputs[(turn + 1) % inputs.len()], keys, 0)
}

#[test]
fn every_command_that_asks_is_covered() {
    for leaf in tree::leaves(&TREE) {
        let path = leaf.path;
        if has_option(&path, "yes") && !path.starts_with("dev ") {
            assert!(asking_commands().any(|row| row.leaf == path), "add a row for kr {path}");
        }
    }
}

#[test]
fn only_y_or_yes_after_the_question_confirms() {
    check_rule(sample_rows("confirmations", asking_commands()), |row| {
        if is_harmless(row) {
            return Ok(());
        }
        ["y\r", "yes\r"].into_iter().try_for_each(|keys| check_confirmation(row, "", keys))
    });
}

#[test]
fn only_the_name_after_the_question_confirms_in_a_protected_context() {
    let rows = asking_commands().filter(|row| !matches!(row.effect, Local | Streams));
    check_rule(sample_rows("typed names", rows), |row| check_confirmation(row, PROTECTED, "NAME\r"));
}

#[test]
fn no_earlier_input_confirms() {
    for (rules, keys) in [("", "\r"), (PROTECTED, "y\r")] {
        let scene = Scene::new(&DELETE_TOPIC, rules);
        for input in earlier_inputs() {
            scene.expect(&input, keys, REFUSED).unwrap();
        }
    }
}

#[test]
fn other_answers_decline() {
    let scene = Scene::new(&DELETE_TOPIC, "");
    for keys in OTHER_ANSWERS {
        scene.expect("", keys, REFUSED).unwrap();
    }
}

#[test]
fn answer_may_have_capitals_blanks_and_corrections() {
    for keys in ["Y\r", " YES \r", "n\x7fy\r"] {
        Scene::new(&DELETE_TOPIC, "").expect("", keys, 0).unwrap();
    }
}

#[test]
fn interrupt_at_a_question_changes_nothing_and_restores_the_terminal() {
    for asking in [DELETE_TOPIC, row("context remove", Local, "prod", "", "")] {
        let scene = Scene::new(&asking, "");
        scene.expect("", "y\x03", 130).unwrap();

        let mut terminal = scene.start("");
        wait_for_question(&terminal);
        terminal.signal(Signal::TERM);
        assert!(!terminal.end().success());
        terminal.assert_restored();
    }
}

#[test]
fn earlier_input_is_not_a_password() {
    let scene = Scene::new(&row("user set", Changes, "bot --yes", "", ""), "");
    let mut terminal = scene.start(&"pasted\r".repeat(2000));

    terminal.wait_text("password of bot");
    terminal.write("first\r");
    terminal.wait_text("repeat the password");
    terminal.write("first\r");

    assert!(terminal.end().success(), "{}", shown(&terminal));
}
