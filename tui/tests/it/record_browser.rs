//! Tests of the columns, the open record and the editor, with records that the test supplies.

use std::sync::Arc;

use kr_client::{BatchFacts, ConsumedRecord, Header, Options};
use kr_ops::keys::{Placement, Reason};
use kr_ops::resend::write::RecordWrite;
use kr_records::schemas::RecordSchemas;
use kr_records::search::SearchProgress;
use kr_text::escape::is_unsafe;
use kr_tui::app::record_loader;
use kr_tui::change::record_editor::DraftSource;
use kr_tui::change::{ChangeRequest, CommandResult};
use kr_tui::cli_equivalent;
use kr_tui::commands::parse_key;
use kr_tui::model::Overlay;
use kr_tui::model::msg::{Cmd, Msg, RunningCommand, TaskCommand};
use kr_tui::model::record_window::{LoadRequest, Loaded, PlacedRecord, RecordWindow};
use kr_tui::model::records::{SearchState, SearchUpdate};
use kr_tui::theme::Palette;
use kr_tui::update::private_input::PrivateState;
use kr_wire::ids::{Offset, PartitionId};
use serde_json::json;

use crate::fixture::{NOW, Robot};
use crate::robot::reviewed;

fn record(offset: i64, value: impl ToString) -> ConsumedRecord {
    ConsumedRecord {
        topic: "orders".into(),
        partition: PartitionId(0),
        offset: Offset(offset),
        timestamp_ms: Some(NOW.0 + offset),
        batch: BatchFacts::default(),
        key: Some(format!("k{offset}").into()),
        value: Some(value.to_string().into()),
        headers: Vec::new(),
    }
}

/// Returns options with which the loader reaches no broker.
fn without_cluster() -> Options {
    Options { bootstrap: Vec::new(), ..Options::unguarded() }
}

fn header(name: &str, value: impl AsRef<[u8]>) -> Header {
    Header { key: name.to_owned().into(), value: Some(value.as_ref().to_vec().into()) }
}

fn orders() -> Vec<ConsumedRecord> {
    let order = |(offset, total)| {
        let event = format!("{offset}afd5e17-cb77-4e11-8e11-0123456789ab");
        record(
            offset,
            json!({ "event": event, "user": { "name": format!("user-{offset}") }, "total": total }),
        )
    };
    [(0, 417), (1, 1000), (2, 89)].map(order).to_vec()
}

pub fn dead_letter() -> ConsumedRecord {
    let trace = "Failure\n".to_owned()
        + &"\tat Listener.step(Listener.java:1)\n".repeat(45)
        + "Caused by: Limit: too low";
    let headers = vec![
        header("kafka_dlt-exception-stacktrace", trace),
        header("kafka_dlt-exception-cause-fqcn", "com.example.Rejected"),
        header("kafka_dlt-exception-message", "total must be positive"),
        header("kafka_dlt-original-topic", "sales"),
        header("kafka_dlt-original-partition", 0_i32.to_be_bytes()),
        header("kafka_dlt-original-offset", 303_i64.to_be_bytes()),
    ];
    ConsumedRecord { headers, ..record(0, r#"{"id": "Zo\u00eb", "items": [1, 2], "total": -5}"#) }
}

impl Robot {
    pub fn with_records(columns: u16, rows: u16, records: Vec<ConsumedRecord>) -> Self {
        let mut robot = Self::new(columns, rows, Palette::Mono);
        robot.press(":").write("records orders").press("enter").finds(records);
        robot
    }

    /// Completes the running search.
    fn finds(&mut self, records: Vec<ConsumedRecord>) -> &mut Self {
        let found = SearchProgress {
            records: records.into_iter().map(|record| Arc::new(record.into())).collect(),
            ..SearchProgress::default()
        };
        let serial = self.model.records.as_ref().unwrap().latest.serial;
        self.send(Msg::Records(SearchUpdate {
            serial,
            state: SearchState::Complete,
            found: Some(Arc::new(found)),
        }));
        self
    }

    /// Loads the window that the last key has asked for.
    pub fn loads(&mut self) -> &mut Self {
        let Some(Cmd::Task(TaskCommand::Load(serial, request))) = self.wanted.pop() else {
            panic!("{}", self.text())
        };
        let schemas = |_: &str| RecordSchemas { registry: Ok(None), format: Default::default() };
        let loaded = match request {
            LoadRequest::Key(write, search) => {
                Loaded::Key(search, Ok(Box::new(PlacedRecord { write: (*write).clone(), replaced: None })))
            }
            request => record_loader::load(request, without_cluster(), &schemas),
        };
        self.send(Msg::Loaded(serial, loaded));
        self
    }

    /// Ends the search for the edited key with its newest record.
    fn finds_newest(&mut self, newest: ConsumedRecord) -> &mut Self {
        let Some(Cmd::Task(TaskCommand::Load(serial, LoadRequest::Key(write, search)))) = self.wanted.pop()
        else {
            panic!("{}", self.text())
        };
        let schemas = |_: &str| RecordSchemas { registry: Ok(None), format: Default::default() };
        let request = LoadRequest::Draft(DraftSource::Copy(Arc::new(newest.clone().into())));
        let Loaded::Draft(Ok(editor)) = record_loader::load(request, without_cluster(), &schemas) else {
            panic!()
        };

        let placement = Placement {
            partition: Some(newest.partition),
            reason: Reason::Source,
            replaced: Some(newest),
            is_policy_unknown: false,
            doubts: Vec::new(),
            valid_until: None,
        };
        let write = RecordWrite { placement: Some(placement), ..(*write).clone() };
        let placed = PlacedRecord { write, replaced: Some((*editor.draft).clone()) };
        self.send(Msg::Loaded(serial, Loaded::Key(search, Ok(Box::new(placed)))));
        self
    }

    /// Ends the command that the last key has started, and returns it.
    fn ends_command(&mut self, code: u8, said: &str) -> RunningCommand {
        let Some(Cmd::Task(TaskCommand::Act(run))) = self.wanted.pop() else { panic!("{}", self.text()) };
        let review = reviewed(None).review.filter(|_| run.is_trial);
        let result = CommandResult {
            code,
            messages: crate::robot::messages(said),
            review,
            ..CommandResult::default()
        };
        self.send(Msg::CommandEnded(run.clone(), result));
        run
    }

    fn expect_in_order(&mut self, texts: &[&str]) -> &mut Self {
        let screen = self.text();
        let rest = texts.iter().try_fold(screen.as_str(), |rest, text| Some(rest.split_once(text)?.1));
        assert!(rest.is_some(), "{texts:?} are not in this order:\n{screen}");
        self
    }
}

#[test]
fn fields_of_a_search_come_first_and_text_shows_its_match() {
    let mut robot = Robot::with_records(100, 24, orders());
    robot.expect_in_order(&["total", "user.name", "event", "89", "user-2"]);
    robot.press("/").write("value.user.name").press("enter").finds(orders()).expect_in_order(&[
        "KEY",
        "user.name",
        "total",
    ]);
    assert!(
        cli_equivalent::of(&robot.model)
            .ends_with(r"-f '%k\t%{value.user.name}\t%{value.total}\t%{value.event}\n'")
    );

    robot.press("/ ctrl-u").write("6789AB").press("enter").finds(orders()).expect("~1-0123456789ab (event)");
    robot.press("/ up").expect("/ value.user.name").press("down").expect("/ 6789AB");
}

#[test]
fn records_without_the_fields_show_their_values() {
    let others = vec![record(3, "plain text"), ConsumedRecord { value: None, ..record(4, "") }];
    Robot::with_records(80, 24, [orders(), others].concat()).expect_in_order(&[
        "null (tombstone)",
        "plain text",
        "user-2",
    ]);
}

#[test]
fn picked_columns_and_the_order_remain_for_the_topic() {
    let mut robot = Robot::with_records(100, 24, orders());
    robot
        .press("C")
        .write("even")
        .press("enter ctrl-u")
        .write("name")
        .press("left esc s")
        .write("total")
        .press("enter");
    assert!(matches!(robot.wanted.last(), Some(Cmd::SaveColumns(topic, _)) if &**topic == "orders"));

    robot.press("4 :").write("records orders").press("enter").finds(orders());
    robot.expect_in_order(&["sorted by total", "user.name", "total", "1000", "417", "89"]);
    assert!(!robot.text().contains("event"));
    robot.press("S").expect_in_order(&["89", "417", "1000"]).press("C ctrl-r").expect("event");
}

#[test]
fn dead_letter_begins_with_its_failure_and_folds_its_trace() {
    let mut robot = Robot::with_records(120, 35, vec![dead_letter()]);
    let parts = [
        "from sales-0, offset 303",
        "Rejected: total must be positive",
        "too low",
        "\"total\": -5",
        "47 lines",
    ];
    robot.expect_in_order(&["REASON", "k0", "too low"]).press("enter").expect_in_order(&parts);
    robot
        .press("/")
        .write("listener.JAVA")
        .press("enter tab")
        .expect("match 2 of 45")
        .expect("    at Listener.step");
    robot.press("enter").expect("47 lines");
    robot.press("/").write("items").press("enter enter").expect("[ 2 elements ]").press("C");
    assert_eq!(robot.wanted.last(), Some(&Cmd::Copy("[1, 2]".to_owned())));
}

#[test]
fn open_record_shows_the_match_of_its_search() {
    let mut spans = vec![json!({ "code": "OK", "name": "DECLINED_BEFORE", "ms": 1 }); 40];
    spans.push(json!({ "code": "DECLINED", "name": "pay", "ms": 900 }));
    let trace = record(0, format!(r#"{{"spans":{},"last":1}}"#, json!(spans)));
    Robot::with_records(80, 24, vec![trace.clone()]).press("enter").expect("[ 41 elements ]");

    for (query, line) in [
        ("PAY", r#""name": "pay""#),
        (r#""name":"pay""#, r#""name": "pay""#),
        ("value contains 'pay'", r#""name": "pay""#),
        ("value.spans[*].code == 'DECLINED'", r#""code": "DECLINED""#),
        ("value.spans[*].ms > 100 || value.last == 2", r#""ms": 900"#),
    ] {
        let mut robot = Robot::with_records(80, 24, Vec::new());
        robot.press("/").write(query).press("enter").finds(vec![trace.clone()]);
        robot.press("enter").expect("match 1 of 1,").expect(line);
    }
}

#[test]
fn long_array_stays_unfolded_if_it_hides_no_later_field() {
    let trace = record(0, json!({ "resource_spans": [{ "spans": vec![json!({ "name": "pay" }); 40] }] }));
    Robot::with_records(80, 24, vec![trace]).press("enter").expect(r#""name": "pay""#);
}

#[test]
fn schemas_of_connect_are_folded_unless_the_record_fits() {
    let envelope = |payload: &str| {
        let fields = vec![json!({ "field": "email", "type": "string" }); 20];
        format!(r#"{{"schema":{},"payload":{payload}}}"#, json!({ "type": "struct", "fields": fields }))
    };
    let key = Some(envelope(r#"{"id":7}"#).into());
    let change = ConsumedRecord { key, ..record(0, envelope(r#"{"email":"a@example.org"}"#)) };
    let parts = ["2 fields }", r#""id": 7"#, "2 fields }", r#""email": "a@example.org""#];

    let mut robot = Robot::with_records(80, 24, vec![change.clone()]);
    robot.press("enter").expect_in_order(&parts);
    robot.press("esc /").write("email").press("enter").finds(vec![change.clone()]);
    robot.press("enter").expect("match 41 of 41").expect_in_order(&parts);

    assert!(!Robot::with_records(80, 200, vec![change]).press("enter").text().contains("fields }"));
}

#[test]
fn binary_numbers_get_the_option_for_their_type() {
    let binary = |value: &[u8]| ConsumedRecord {
        key: Some(1024_i64.to_be_bytes().to_vec().into()),
        value: Some(value.to_vec().into()),
        ..record(0, "")
    };
    for (value, option) in [
        (21.7_f64.to_be_bytes(), "--value-type double"),
        (*b"\x08\xff\x01\x12\x03abc", "--value-schema FILE"),
    ] {
        Robot::with_records(120, 35, vec![binary(&value)])
            .press("enter")
            .expect_in_order(&["--key-type long", option]);
    }
}

#[test]
fn editor_shows_the_reason_of_a_dead_letter() {
    let mut robot = Robot::with_records(80, 24, vec![dead_letter()]);
    assert!(!robot.press("W").loads().text().contains("failed with"));

    // Loading a correction with `e` would need a cluster.
    let Some(Overlay::Record(RecordWindow::Editor(editor))) = &mut robot.model.overlay else { panic!() };
    editor.source = DraftSource::Correction(Arc::new(dead_letter().into()));
    robot.press("end").expect_in_order(&[
        "\"total\": -5",
        "failed with Rejected: total must be positive",
        "caused by Limit: too low",
    ]);
}

#[test]
fn original_opens_only_at_its_own_offset() {
    let original =
        |offset| vec![ConsumedRecord { topic: "sales".into(), ..record(offset, "as first written") }];
    let mut robot = Robot::with_records(120, 35, vec![dead_letter()]);
    robot
        .press("enter O")
        .finds(original(303))
        .expect("as first written")
        .press("esc")
        .expect("Dead letter from");
    robot.press("O").finds(original(304)).expect("has no record at offset 303").expect("Dead letter from");
}

#[test]
fn large_record_is_searched_and_copied_whole() {
    let value = json!({ "text": "some words ".repeat(50_000) + "needle", "last": 1 }).to_string();
    let mut robot = Robot::with_records(80, 24, vec![record(0, &value)]);
    robot
        .press("enter")
        .expect("\"last\": 1")
        .press("/")
        .write("needle")
        .press("enter")
        .expect("needle\"")
        .press("c");
    assert!(robot.wanted.last() == Some(&Cmd::Copy(value)));
}

#[test]
fn edit_starts_at_the_failed_field_and_survives_errors() {
    let mut robot = Robot::with_records(120, 35, vec![dead_letter()]);
    robot.press("W").loads().press("ctrl-w").write("5x").press("enter").expect("not valid JSON");
    robot.press("ctrl-x ctrl-x pagedown up backspace enter").loads().ends_command(0, "");
    robot.expect_in_order(&["Send this record to orders in context prod?", "- total: -5", "+ total: 5"]);

    let sent = robot.press("y").ends_command(1, "error: no leader");
    let ChangeRequest::WriteRecord(write) = sent.change else { panic!("{sent:?}") };
    assert_eq!(write.record.value.as_ref().unwrap(), r#"{"id": "Zo\u00eb", "items": [1, 2], "total": 5}"#);
    robot.expect("no leader").expect("\"total\": 5").press("esc").expect("discard your changes").press("esc");
    assert_eq!(robot.model.overlay, None);
}

/// Returns two versions of one key, and a robot that has raised the limit in the first and waits for the search.
fn edit_of_old_version() -> (Robot, [ConsumedRecord; 2]) {
    let old = record(0, r#"{"limit":100,"email":"old@example.org"}"#);
    let new =
        ConsumedRecord { key: old.key.clone(), ..record(1, r#"{"limit":100,"email":"new@example.org"}"#) };
    let mut robot = Robot::with_records(100, 30, vec![old.clone()]);
    robot.press("e").loads().press("0 enter").expect("searching orders for the key");
    (robot, [old, new])
}

fn sent_value(robot: &mut Robot) -> Vec<u8> {
    let sent = robot.press("y").ends_command(0, "");
    let ChangeRequest::WriteRecord(write) = sent.change else { panic!("{sent:?}") };
    write.record.value.as_ref().unwrap().to_vec()
}

#[test]
fn edit_of_an_old_version_shows_what_it_reverts_and_can_move_to_the_newest() {
    let (mut robot, [_, new]) = edit_of_old_version();
    robot.finds_newest(new.clone()).ends_command(0, "");
    robot.expect_in_order(&[
        "also reverts",
        "- email: \"new@",
        "+ email: \"old@",
        "Your change",
        "+ limit: 1000",
    ]);

    robot.expect("n applies your change").press("n").finds_newest(new).ends_command(0, "");
    assert!(!robot.text().contains("reverts"), "{}", robot.text());
    assert_eq!(sent_value(&mut robot), br#"{"limit":1000,"email":"new@example.org"}"#);
}

#[test]
fn edit_can_move_to_the_newest_while_the_dialog_waits_for_a_name() {
    let (mut robot, [_, new]) = edit_of_old_version();
    robot.finds_newest(new.clone()).gets_review(Some("orders")).press("n").expect("also reverts");

    robot.expect("ctrl-n applies your change").press("ctrl-n").finds_newest(new).ends_command(0, "");
    assert_eq!(sent_value(&mut robot), br#"{"limit":1000,"email":"new@example.org"}"#);
}

#[test]
fn edit_of_an_item_that_has_changed_cannot_move_to_the_newest() {
    let old = record(0, r#"{"items":[{"qty":1,"sku":"tea"}]}"#);
    let new = ConsumedRecord { key: old.key.clone(), ..record(1, r#"{"items":[{"qty":1,"sku":"jam"}]}"#) };
    let mut robot = Robot::with_records(100, 30, vec![old]);
    robot.press("e").loads().press("down down 2 enter").finds_newest(new).ends_command(0, "");

    robot.expect_in_order(&[
        "value.items[0] cannot be",
        "- items[0].sku: \"jam\"",
        "Your change",
        "+ items[0].qty: 12",
    ]);
    assert!(!robot.text().contains("n applies"), "{}", robot.text());
}

#[test]
fn tombstone_names_its_key_and_shortens_the_deleted_value() {
    let stored = ConsumedRecord { key: Some("cart-7".into()), ..record(0, "[1,2,3,4,5,6,7,8,9]") };
    let mut robot = Robot::with_records(80, 24, vec![stored.clone()]);
    robot.press("e").loads().press("ctrl-x enter").finds_newest(stored).ends_command(0, "");

    robot.expect_in_order(&["Send this record", "cart-7", "- [0]: 1", "and 5 more"]);
}

#[test]
fn edit_of_the_newest_version_needs_only_y() {
    let (mut robot, [old, _]) = edit_of_old_version();
    robot.finds_newest(old).ends_command(0, "");

    assert!(!robot.text().contains("reverts") && !robot.text().contains("n applies"), "{}", robot.text());
    assert_eq!(sent_value(&mut robot), br#"{"limit":1000,"email":"old@example.org"}"#);
}

#[test]
fn cancelled_search_keeps_the_editor_and_ignores_its_result() {
    let (mut robot, [old, _]) = edit_of_old_version();
    let search = robot.wanted.pop().unwrap();
    robot.press("y esc");

    robot.wanted.push(search);
    robot.finds_newest(old).expect("\"limit\": 1000").expect("enter shows a preview");
    assert!(!robot.text().contains("1000y") && !robot.text().contains("searching"), "{}", robot.text());
}

#[test]
fn ctrl_c_asks_before_it_discards_changed_text() {
    let question = "press ctrl-c again to discard your changes and quit";
    let steps: [fn(&mut Robot); 4] = [
        |_| {},
        |robot| _ = robot.press("esc"),
        |robot| _ = robot.press("enter"),
        |robot| _ = robot.press("enter").loads().ends_command(0, ""),
    ];
    for step in steps {
        let mut robot = Robot::with_records(100, 30, vec![record(0, "text")]);
        step(robot.press("e").loads().press("end s"));

        robot.press("ctrl-c").expect(question).expect("texts").press("s ctrl-c").expect(question);
        assert!(!robot.wanted.contains(&Cmd::Quit));
        assert!(robot.press("ctrl-c").wanted.contains(&Cmd::Quit));
    }
}

#[test]
fn ctrl_c_keeps_the_text_of_a_record_that_is_being_sent() {
    let mut robot = Robot::with_records(100, 30, vec![record(0, "text")]);
    robot.press("e").loads().press("end s enter").loads().ends_command(0, "");
    let send = robot.press("y").wanted.pop().unwrap();

    assert!(!robot.press("ctrl-c").wanted.contains(&Cmd::Quit));
    robot.wanted.push(send);
    robot.ends_command(1, "error: no leader");
    robot.expect("texts");
}

#[test]
fn ctrl_c_closes_an_unchanged_editor_and_a_signal_quits_at_once() {
    let mut robot = Robot::with_records(100, 30, vec![record(0, "text")]);
    assert_eq!(robot.press("e").loads().press("ctrl-c").model.overlay, None);
    assert!(!robot.wanted.contains(&Cmd::Quit));

    robot.press("e").loads().press("s").send(Msg::Stop);
    assert!(robot.wanted.contains(&Cmd::Quit));
}

#[test]
fn read_only_screen_opens_no_editor() {
    for key in ["e", "W"] {
        let mut robot = Robot::with_records(80, 24, orders());
        robot.model.settings.is_read_only = true;
        assert_eq!(robot.press(key).expect("read-only").model.overlay, None);
    }
}

#[test]
fn text_in_the_editor_is_not_recorded() {
    let mut robot = Robot::with_records(80, 24, orders());
    robot.press("e").loads();
    for input in [Msg::Key(parse_key("x").unwrap()), Msg::Paste("secret".to_owned())] {
        let before = PrivateState::of(&robot.model);
        robot.send(input.clone());
        assert!(before.hides_input(&input, PrivateState::of(&robot.model)));
    }
}

#[test]
fn escape_sequences_stay_text_in_every_view() {
    let hostile = "\x1b]0;x\x07\u{9b}2J\u{202e}\r東";
    let values =
        [json!({ hostile: [hostile], "a": hostile }).to_string(), hostile.to_owned(), format!("\0{hostile}")];
    for (value, size) in values.iter().flat_map(|value| [(value, (60, 16)), (value, (160, 40))]) {
        let mut headers = dead_letter().headers;
        headers.extend([header(hostile, hostile), header("kafka_dlt-exception-message", hostile)]);
        let mut robot = Robot::with_records(
            size.0,
            size.1,
            vec![ConsumedRecord { key: Some(hostile.into()), headers, ..record(0, value) }],
        );

        for key in "C down enter esc s enter enter G C / 2 enter tab C W ctrl-e tab ctrl-e tab ctrl-e x enter"
            .split(' ')
        {
            robot.press(key);
            match robot.wanted.last() {
                Some(Cmd::Task(TaskCommand::Load(_, LoadRequest::Key(..)))) => {
                    _ = robot.loads().ends_command(0, "")
                }
                Some(Cmd::Task(TaskCommand::Load(..))) => _ = robot.loads(),
                Some(Cmd::Edit(text)) => assert!(!text.replace('\n', "").contains(is_unsafe), "{text:?}"),
                _ => {}
            }
            assert!(!robot.text().replace('\n', "").contains(is_unsafe), "after {key}: {:?}", robot.text());
            assert!(!cli_equivalent::of(&robot.model).contains(is_unsafe));
        }
        robot.expect("Send this record").press("tab").expect(r"\x1b]0;x\x07");
    }
}

#[test]
fn uncommitted_record_is_marked_in_list_pane_and_editor() {
    use kr_client::TransactionState::{Aborted, Pending};

    assert!(!Robot::with_records(120, 30, orders()).text().contains("TXN"));
    for (transaction, mark) in [(Aborted, "aborted"), (Pending, "pending")] {
        let batch = BatchFacts { transaction, ..BatchFacts::default() };
        let records = vec![record(0, "kept"), ConsumedRecord { batch, ..record(1, "undone") }];
        let mut robot = Robot::with_records(120, 30, records);

        assert_eq!(robot.expect("TXN").text().matches(mark).count(), 2, "{}", robot.text());
        assert_eq!(robot.press("down").text().matches(mark).count(), 1, "{}", robot.text());
        robot.press("up e").loads().expect(&format!("transaction of the original: {mark}"));
    }
}
