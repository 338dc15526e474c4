//! Tests of the records page with real searches in a fake cluster.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kr_client::{BatchFacts, ConsumedRecord, Header, Options};
use kr_monitor::recording::input::{Mouse, MouseAction};
use kr_records::schemas::RecordSchemas;
use kr_records::search::SearchProgress;
use kr_registry::Registry;
use kr_registry_server::MemoryRegistry;
use kr_schema::Format;
use kr_test_support::fake::{FakeCluster, Reply};
use kr_tui::app::record_search;
use kr_tui::export;
use kr_tui::model::export_format::ExportFormat;
use kr_tui::model::msg::{Cmd, Msg, TaskCommand};
use kr_tui::model::records::{SearchState, SearchUpdate};
use kr_tui::theme::Palette;
use kr_wire::batch::BatchBuilder;
use kr_wire::ids::{Offset, PartitionId};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use crate::fixture::{NOW, Robot};

const DEADLINE: Duration = Duration::from_secs(60);

/// Robot whose searches run against two brokers. Record N of `orders` is in partition N % 2.
struct Browser {
    robot: Robot,
    cluster: FakeCluster,
    registry: Option<Registry>,
    messages: (mpsc::Sender<Msg>, mpsc::Receiver<Msg>),
    search: Option<oneshot::Sender<()>>,
}

impl Browser {
    fn open(records: i64) -> Self {
        let cluster = FakeCluster::start(2);
        cluster.state().add_topic("orders", 2);
        for (partition, leader) in [(0, 1), (1, 2)] {
            cluster.state().partition("orders", partition).leader = leader;
        }
        let robot = Robot::new(80, 24, Palette::Mono);
        let mut browser = Self { robot, cluster, registry: None, messages: mpsc::channel(64), search: None };
        browser.produce(0..records);
        browser.robot.press(":").write("records orders").press("enter");
        browser
    }

    fn produce(&self, numbers: std::ops::Range<i64>) {
        for partition in 0..2 {
            let numbers: Vec<i64> = numbers.clone().filter(|number| number % 2 == partition).collect();
            for numbers in numbers.chunks(100) {
                let mut builder = BatchBuilder::new(Offset(0));
                for number in numbers {
                    let (key, value) =
                        (format!("cart-{number}"), format!(r#"{{"n":{number},"tags":["a"]}}"#));
                    let trace = format!("t{number}x");
                    let headers = [("trace", Some(trace.as_bytes()))];
                    builder.push(
                        NOW.0 - 10_000 + number,
                        Some(key.as_bytes()),
                        Some(value.as_bytes()),
                        &headers,
                    );
                }
                let batch: Bytes = builder.build();
                self.cluster.state().partition("orders", partition as i32).append(&batch).unwrap();
            }
        }
    }

    fn search(&mut self, text: &str) -> &mut Self {
        self.robot.press("/ ctrl-u").write(text).press("enter");
        self
    }

    fn press(&mut self, keys: &str) -> &mut Self {
        self.robot.press(keys);
        self
    }

    /// Runs the requested search until the condition holds.
    async fn until(&mut self, holds: impl Fn(&Robot) -> bool) -> &mut Robot {
        for cmd in std::mem::take(&mut self.robot.wanted) {
            match cmd {
                Cmd::Task(TaskCommand::Search(serial, request)) => {
                    let mut options = Options::unguarded();
                    options.set_bootstrap(&self.cluster.bootstrap()).unwrap();
                    self.search = Some(record_search::start(
                        options,
                        RecordSchemas { registry: Ok(self.registry.clone()), format: Default::default() },
                        serial,
                        *request,
                        self.messages.0.clone(),
                    ));
                }
                Cmd::Task(TaskCommand::CancelSearch) => self.search = None,
                _ => {}
            }
        }
        while !holds(&self.robot) {
            let msg = timeout(DEADLINE, self.messages.1.recv()).await;
            self.robot.send(msg.unwrap_or_else(|_| panic!("timeout:\n{}", self.robot.text())).unwrap());
        }
        &mut self.robot
    }

    async fn shows(&mut self, text: &str) -> &mut Robot {
        self.until(|robot| robot.text().contains(text)).await
    }

    async fn complete(&mut self) -> &mut Robot {
        self.until(|robot| !robot.model.records.as_ref().unwrap().is_running()).await
    }

    /// Returns the keys of the first and the last row of the complete page.
    async fn ends(&mut self) -> [String; 2] {
        let browser = self.complete().await.model.records.as_ref().unwrap();
        [0, browser.count() - 1]
            .map(|row| String::from_utf8_lossy(browser.row(row).unwrap().key.as_ref().unwrap()).into())
    }
}

#[tokio::test]
async fn record_is_found_in_any_partition_by_text_or_expression() {
    let mut browser = Browser::open(3_000);
    for (query, key) in [("CART-2999", "cart-2999"), ("t4x", "cart-4"), ("value.n == 7", "cart-7")] {
        assert_eq!(browser.search(query).ends().await, [key, key]);
        browser.robot.expect("1 match in 3,000 records, all records searched");
    }
    browser.robot.expect("$ kr consume orders --tail 500 --where 'value.n == 7' -f '%k\\t%{value.n}");
    browser.search("key == cart").robot.expect("put text in quotes").expect("Search records");
}

#[tokio::test]
async fn opened_record_shows_key_headers_and_formatted_json_and_can_be_copied() {
    let mut browser = Browser::open(10);
    let robot = browser.complete().await.press("down enter");
    for text in ["orders-0, offset 4", "cart-8", "trace: t8x", "Value: JSON", "  \"n\": 8,", "    \"a\""] {
        robot.expect(text);
    }
    robot.press("c");
    assert_eq!(robot.wanted.last(), Some(&Cmd::Copy(r#"{"n":8,"tags":["a"]}"#.to_owned())));
    robot.press("J");
    assert!(matches!(robot.wanted.last(), Some(Cmd::Copy(line)) if line.contains(r#""key":"cart-8""#)));
    robot.press("esc").expect("2 of 10");
}

#[tokio::test]
async fn matches_of_a_search_can_be_saved() {
    let mut browser = Browser::open(600);
    let model = &browser.complete().await.model;
    assert_eq!(export::written(model, ExportFormat::Json), "written, with only the 500 records on this page");
    let robot = browser.search("value.n < 2").complete().await.press("x j");
    assert_eq!(robot.wanted.last(), Some(&Cmd::Export(ExportFormat::Json)));
    assert_eq!(export::written(&robot.model, ExportFormat::Json), "written");
    let (name, json) = export::file(&robot.model, ExportFormat::Json).unwrap();
    let lines: Vec<&str> = json.lines().collect();
    assert!(name.starts_with("kr-records-") && matches!(lines[..], ["[", _, _, "]"]), "{name}: {json}");
    assert!(lines[1].contains(r#""key":"cart-0""#) && lines[1].ends_with("},"), "{json}");
    let csv = export::page(&robot.model, ExportFormat::Csv).unwrap();
    assert!(
        csv.ends_with("Z,cart-1,text,\"{\"\"n\"\":1,\"\"tags\"\":[\"\"a\"\"]}\",text,trace=t1x\r\n"),
        "{csv}"
    );
}

#[tokio::test]
async fn pages_continue_in_both_directions() {
    let mut browser = Browser::open(1_200);
    assert_eq!(browser.ends().await, ["cart-1199", "cart-700"]);
    assert_eq!(browser.press("o").ends().await, ["cart-699", "cart-200"]);
    assert_eq!(browser.press("o").ends().await, ["cart-199", "cart-0"]);
    browser.press("o").robot.expect("there are no older records");
    assert_eq!(browser.press("n").ends().await, ["cart-699", "cart-200"]);
}

#[tokio::test]
async fn open_record_steps_to_its_neighbours_across_pages() {
    let mut browser = Browser::open(600);
    browser
        .complete()
        .await
        .press("enter n")
        .expect("there is no newer record")
        .press("o")
        .expect("cart-598");
    browser.press("esc G enter o").complete().await.expect("cart-99").expect("> offset 49");
    browser.press("n").complete().await.expect("cart-100").expect("> offset 50");
}

#[tokio::test]
async fn start_position_lists_the_oldest_record_first() {
    let mut browser = Browser::open(1_200);
    browser.robot.press("t").write("soon").press("enter").expect("is neither an offset nor a time");
    browser.robot.press("ctrl-u").write("50").press("enter");
    assert_eq!(browser.ends().await, ["cart-100", "cart-599"]);
    assert_eq!(browser.search("value.n > 1190").ends().await, ["cart-1191", "cart-1199"]);
}

#[tokio::test]
async fn following_adds_new_records_and_keeps_the_selected_one() {
    let mut browser = Browser::open(4);
    browser.press("f").shows("4 records").await.press("down");
    browser.produce(4..6);
    browser.shows("6 records").await.expect("cart-5").press("enter").expect("cart-2");
    browser.press("esc esc");
    assert_eq!(browser.robot.wanted.last(), Some(&Cmd::Task(TaskCommand::CancelSearch)));
}

#[tokio::test]
async fn silent_broker_is_reported_and_does_not_delay_other_partitions() {
    let mut browser = Browser::open(10);
    const LIST_OFFSETS: i16 = 2;
    let is_silent =
        |seen: &kr_test_support::fake::Seen<'_>| seen.node == 2 && seen.header.api_key == LIST_OFFSETS;
    browser.cluster.script(move |seen, _| is_silent(seen).then_some(Reply::Silence));
    browser.search("cart").shows("5 matches").await;
    let robot = browser.shows("! waiting for partition 1: ").await;
    robot.press("esc").expect("stopped early").expect("cart-8");
    assert_eq!(robot.wanted.last(), Some(&Cmd::Task(TaskCommand::CancelSearch)));
}

#[tokio::test]
async fn damaged_partition_is_reported_and_the_result_is_marked_incomplete() {
    let mut browser = Browser::open(10);
    {
        let mut state = browser.cluster.state();
        let batch = &mut state.partition("orders", 1).batches[0];
        let mut bytes = batch.to_vec();
        *bytes.last_mut().unwrap() ^= 1;
        *batch = bytes.into();
    }
    browser.complete().await.expect("5 records, incomplete").expect("! cannot read partition 1: ");
}

#[tokio::test]
async fn leaving_the_page_cancels_the_search_and_frees_its_records() {
    let mut browser = Browser::open(10);
    let robot = browser.press("f").shows("10 records").await.press("enter 3");
    assert!(robot.wanted.contains(&Cmd::Task(TaskCommand::CancelSearch)) && robot.model.records.is_none());
    robot.press("-").expect("Records of orders");
}

/// Opens a topic with two Avro records of schema 1, and one that does not match it.
fn open_avro(url: &str) -> Browser {
    let mut browser = Browser::open(0);
    let mut options = Options::unguarded();
    options.registry.urls = vec![kr_client::options::service::ServiceUrl::parse(url).unwrap()];
    browser.registry = Registry::new(&options).unwrap();
    let mut builder = BatchBuilder::new(Offset(0));
    for value in [&b"\0\0\0\0\x01\xff"[..], b"\0\0\0\0\x01\x52", b"\0\0\0\0\x01\x54"] {
        builder.push(NOW.0, Some(b"k"), Some(value), &[]);
    }
    browser.cluster.state().partition("orders", 0).append(&builder.build()).unwrap();
    browser
}

#[tokio::test]
async fn records_with_a_schema_are_listed_searched_and_copied_as_json() {
    let registry = MemoryRegistry::start();
    let schema = r#"{"type":"record","name":"Order","fields":[{"name":"amount","type":"long"}]}"#;
    registry.register("orders-value", Format::Avro, schema, &[]);
    let mut browser = open_avro(&registry.url());
    browser.complete().await.expect("amount").expect(" 42").expect("not decoded: the data does not match");
    let robot = browser.search("value.amount == 41").complete().await;
    robot.expect("2 matches in 3 records").expect("--decode").press("enter").expect("Value: schema 1, 6");
    robot.press("c");
    assert_eq!(robot.wanted.last(), Some(&Cmd::Copy(r#"{"amount":41}"#.to_owned())));
    browser.press("esc esc v").complete().await.expect(r"\x00\x01T").expect("--raw");
}

#[tokio::test]
async fn silent_registry_does_not_block_the_key_for_stored_bytes() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let mut browser = open_avro(&format!("http://{}", silent.local_addr().unwrap()));
    browser.shows("waiting for the schema registry").await;
    browser.press("v").complete().await.expect("3 records, all listed");
}

/// Returns a report of the robot's running search with this number of invented orders.
fn report(robot: &Robot, count: i64) -> Msg {
    let order = |number: i64| {
        let (name, amount) = (["Ada", "Grace", "Edsger"][number as usize % 3], 100 + number * 37 % 400);
        let value = format!(
            r#"{{"amount":{amount}.50,"customer":{{"name":"{name}","vip":true}},"items":[{{"sku":"A-{number}","quantity":2}}]}}"#
        );
        let record = ConsumedRecord {
            topic: "orders".into(),
            partition: PartitionId((number * 5 % 12) as i32),
            offset: Offset(812_000 + number * 1_317),
            timestamp_ms: Some(NOW.0 - 600_000 + number * 9_871),
            batch: BatchFacts::default(),
            key: Some(format!("cart-{}", 4_100 + number * 13).into()),
            value: Some(value.into()),
            headers: vec![Header { key: "region".into(), value: Some("eu".into()) }],
        };
        Arc::new(record.into())
    };
    let found = SearchProgress {
        records: (0..count).map(order).collect(),
        tested: 4_120_000,
        offsets_read: 4_120_000,
        offsets_total: 10_000_000,
        pending: vec![PartitionId(0)],
        ..SearchProgress::default()
    };
    let serial = robot.model.records.as_ref().expect("the records page is open").latest.serial;
    Msg::Records(SearchUpdate { serial, state: SearchState::Running, found: Some(Arc::new(found)) })
}

/// Opens a search that is under way.
pub fn show_search(robot: &mut Robot) {
    robot.press(":").write("records orders").press("enter /").write("value.amount > 100").press("enter");
    robot.send(report(robot, 40));
}

#[test]
fn wide_screen_shows_progress_and_the_clicked_record() {
    let mut robot = Robot::new(160, 30, Palette::Mono);
    show_search(&mut robot);
    robot.expect("40 matches in 4,120,000 records").expect("41% of 10,000,000").expect(r#""sku": "A-39""#);
    let click = Msg::Mouse(Mouse { what: MouseAction::Press, column: 10, row: 7 });
    robot.send(click.clone());
    robot.expect(r#""sku": "A-37""#).send(click);
    assert!(!robot.model.lists_records());
}

#[test]
fn reports_of_a_replaced_search_are_ignored() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    show_search(&mut robot);
    let late = report(&robot, 41);
    robot.press("u").send(late);
    robot.expect("connecting");
}

#[test]
fn pause_holds_followed_records_back() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("4 r f");
    robot.send(report(&robot, 3));
    robot.press("space");
    robot.send(report(&robot, 5));
    robot.expect("1 of 3").expect("paused").press("space").expect("1 of 5");
}
