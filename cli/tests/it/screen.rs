//! Tests of `kr tui` with a real development cluster in this process. Faults must be shown with their epochs and
//! reasons, and changes must use the same commands, safety rules and journal as on the command line.
//!
//! Only the terminal is missing; core, poller and command runner are those of the program. Durations are printed but
//! not checked.
#![expect(clippy::print_stderr, reason = "durations are printed but not checked")]

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use kr::args::GlobalArgs;
use kr::change::command_runner::CommandRunner;
use kr::config::Config;
use kr::process::environment::Environment;
use kr_client::admin::{NewTopic, TopicPartition};
use kr_client::safety::Guard;
use kr_client::{Client, Options};
use kr_devcluster::{Action, Cluster, Spec, Target, Up, up};
use kr_monitor::event::{Change, Event};
use kr_monitor::poller::PollerCommand;
use kr_monitor::snapshot::Time;
use kr_monitor::state::ClusterState;
use kr_tui::app::command_runner::{self, CommandRunner as _};
use kr_tui::app::inbox::{self, Inbox};
use kr_tui::change::{ChangeRequest, CommandResult};
use kr_tui::commands::parse_key;
use kr_tui::model::msg::{Cmd, Msg, TaskCommand};
use kr_tui::model::{Model, Settings};
use kr_tui::theme::{Glyphs, Palette, Theme};
use kr_tui::{update, view};
use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId};
use tokio::sync::mpsc;

const TIMEOUT: Duration = Duration::from_secs(60);

/// Terminal UI without a terminal.
struct Screen {
    client: Options,
    runner: Arc<CommandRunner>,
    model: Model,
    messages: Inbox,
    polls: mpsc::UnboundedSender<PollerCommand>,
    tasks: mpsc::UnboundedSender<TaskCommand>,
}

impl Screen {
    fn open(cluster: &Cluster, home: &Path) -> Self {
        let environment = Environment::of([("HOME".to_owned(), home.display().to_string())]);
        let global = GlobalArgs {
            bootstrap: cluster.bootstrap().split(',').map(str::to_owned).collect(),
            ..GlobalArgs::default()
        };
        let config = Config::load(&global, &environment).expect("the configuration is valid");
        let mut client = Options::default();
        client.set_bootstrap(&[cluster.bootstrap()]).expect("the addresses are valid");
        let dev_cluster = Some(cluster.cluster_dir().clone());
        let runner = Arc::new(CommandRunner {
            connect: None,
            migration: None,
            adviser: kr_monitor::poller::Adviser::default(),
            program: kr::PROGRAM,
            global,
            config,
            environment,
            client: client.clone(),
            registry: Ok(None),
            dev_cluster,
            latest_preview: Default::default(),
        });
        let (outbox, messages) = inbox::queues();
        let (polls, wanted_polls) = mpsc::unbounded_channel();
        let (tasks, wanted_tasks) = mpsc::unbounded_channel();
        let options = kr_monitor::poller::PollOptions::new(client.clone());
        tokio::spawn(command_runner::run(runner.clone(), options, wanted_polls, wanted_tasks, outbox));
        let settings = Settings {
            cluster: "test".to_owned(),
            is_dev: true,
            may_delete: true,
            has_lab: true,
            dev_name: "test".to_owned(),
            ..Settings::default()
        };
        let theme = Theme { palette: Palette::Mono, glyphs: Glyphs::Ascii, has_256: false };
        let mut model = Model::new(settings, theme, ClusterState::default());
        model.size = (120, 60);
        Self { client, runner, model, messages, polls, tasks }
    }

    /// Runs a change or its dry run, as its dialog does.
    async fn run(&self, change: &ChangeRequest, is_trial: bool) -> CommandResult {
        let runner = Arc::clone(&self.runner);
        let command = change.command(is_trial, "test");
        tokio::task::spawn_blocking(move || runner.run(&command, "")).await.expect("the command ends")
    }

    fn update(&mut self, msg: Msg) {
        for cmd in update::update(&mut self.model, msg) {
            match cmd {
                Cmd::Poll(command) => self.polls.send(command).expect("the poller is running"),
                Cmd::Task(task) => self.tasks.send(task).expect("the command runner is running"),
                _ => {}
            }
        }
    }

    fn press(&mut self, keys: &str) {
        for text in keys.split_whitespace() {
            self.update(Msg::Key(parse_key(text).unwrap_or_else(|| panic!("{text} is not a key"))));
        }
    }

    fn write(&mut self, text: &str) {
        for letter in text.chars() {
            let name = if letter == ' ' { "space".to_owned() } else { letter.to_string() };
            self.press(&name);
        }
    }

    /// Processes messages until the condition holds. Returns the duration.
    async fn until(&mut self, what: &str, mut holds: impl FnMut(&Self) -> bool) -> Duration {
        let began = Instant::now();
        while !holds(self) {
            assert!(began.elapsed() < TIMEOUT, "timeout while waiting for: {what}:\n{}", self.text());
            let msg = tokio::time::timeout(Duration::from_millis(200), self.messages.recv()).await;
            self.update(Msg::Tick(now()));
            match msg {
                Ok(Some(msg)) => self.update(msg),
                Ok(None) => panic!("the poller ended"),
                Err(_) => {}
            }
            // On a slow machine, messages arrive faster than the condition can draw the screen.
            while let Some(msg) = self.messages.try_recv() {
                self.update(msg);
            }
        }
        eprintln!("{what}: {} ms", began.elapsed().as_millis());
        began.elapsed()
    }

    async fn shows(&mut self, text: &str) -> Duration {
        self.until(text, |screen| screen.text().contains(text)).await
    }

    fn text(&self) -> String {
        kr_tui::export::text(&view::render(&self.model))
    }

    fn cluster_state(&self) -> &ClusterState {
        self.model.cluster_state()
    }

    fn has_event(&self, since: u64, is_it: impl Fn(&Event) -> bool) -> bool {
        (since..self.cluster_state().events_seen)
            .filter_map(|number| self.cluster_state().event(number))
            .any(|event| is_it(event))
    }
}

fn now() -> Time {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Time(since.as_millis() as i64)
}

/// Starts a cluster with a topic, and a screen that follows its metadata log and has all data.
async fn start(home: &Path) -> (Cluster, Screen) {
    let spec = Spec { port: Some(0), ..Spec::named("test") };
    let Up::Started(cluster) = up(home, &spec).await.expect("the cluster starts") else {
        panic!("the cluster was already running")
    };
    cluster.ready(TIMEOUT).await.expect("the cluster becomes ready");
    cluster
        .create_topics(&["orders:3:3".parse().expect("the topic is valid")], TIMEOUT)
        .await
        .expect("the topic is created");
    let mut screen = Screen::open(&cluster, home);
    screen.until("the whole picture", |screen| is_healthy(screen.cluster_state())).await;
    (cluster, screen)
}

/// Returns true if the state is complete and healthy.
fn is_healthy(cluster: &ClusterState) -> bool {
    let is_well = cluster.counts.partitions >= 3 && cluster.counts.under_replicated == 0;
    is_well && cluster.traffic.is_exact && cluster.controller().is_some() && cluster.brokers().len() == 3
}

fn orders() -> TopicPartition {
    TopicPartition::new("orders", PartitionId(0))
}

fn leader(cluster: &ClusterState) -> (NodeId, LeaderEpoch) {
    let partition = cluster.partition(&orders()).expect("the partition exists");
    (partition.leader.expect("the partition has a leader"), partition.epoch.expect("the epoch is known"))
}

async fn act(cluster: &Cluster, action: Action, node: NodeId) {
    let reports = cluster.act(action, &[Target::Node(node.0)]).await.expect("the node exists");
    assert_eq!(reports[0].error, None);
}

/// Injects a fault into the leader of a partition. Waits for the event, the new epoch and the explanation.
async fn lose_leader(cluster: &Cluster, screen: &mut Screen, fault: Action, heal: Action, why: &str) {
    screen.until("all is well", |screen| is_healthy(screen.cluster_state())).await;
    let (lost, epoch) = leader(screen.cluster_state());
    let seen = screen.cluster_state().events_seen;
    act(cluster, fault, lost).await;
    let partition = orders();
    let is_step = |event: &Event| match &event.change {
        Change::Leader { topic_partition: other, from, to_epoch: Some(to), .. } => {
            *other == partition && *from == Some(lost) && *to > epoch
        }
        _ => false,
    };
    screen.until("the event", |screen| screen.has_event(seen, is_step)).await;
    screen.until("the epoch's step", |screen| leader(screen.cluster_state()).1 > epoch).await;
    screen.shows(&format!("the controller fenced broker {lost}")).await;
    screen.shows(why).await;
    act(cluster, heal, lost).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_leader_is_shown_with_epoch_and_reason() {
    let home = tempfile::tempdir().expect("a temporary directory can be created");
    let (cluster, mut screen) = start(home.path()).await;
    screen.press(":");
    screen.write("partition orders-0");
    screen.press("enter");
    lose_leader(&cluster, &mut screen, Action::Kill, Action::Start, "its process is down").await;
    lose_leader(&cluster, &mut screen, Action::Pause, Action::Resume, "its process is frozen").await;
    cluster.down().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lost_controller_is_shown_with_the_epoch_of_its_successor() {
    let home = tempfile::tempdir().expect("a temporary directory can be created");
    let (cluster, mut screen) = start(home.path()).await;
    screen.press("2");
    for (fault, heal) in [(Action::Kill, Action::Start), (Action::Pause, Action::Resume)] {
        screen.until("all is well", |screen| is_healthy(screen.cluster_state())).await;
        let lost = screen.cluster_state().controller().expect("there is an active controller");
        let epoch = screen.cluster_state().known_quorum().and_then(|quorum| quorum.epoch);
        let seen = screen.cluster_state().events_seen;
        act(&cluster, fault, lost).await;
        let is_step = |event: &Event| match &event.change {
            Change::Controller { to: Some(to), to_epoch, .. } => *to != lost && *to_epoch > epoch,
            _ => false,
        };
        screen.until("the event", |screen| screen.has_event(seen, is_step)).await;
        let is_next = |screen: &Screen| screen.cluster_state().controller().is_some_and(|now| now != lost);
        screen.until("the next controller", is_next).await;
        let next = screen.cluster_state().controller().expect("there is an active controller");
        screen.shows(&format!("Active controller {lost}->{next}")).await;
        screen.until("its loss counts", |screen| screen.text().contains("one more failure stops")).await;
        act(&cluster, heal, lost).await;
    }
    cluster.down().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deletion_of_a_topic_is_journalled() {
    let home = tempfile::tempdir().expect("a temporary directory can be created");
    let (cluster, mut screen) = start(home.path()).await;
    screen.press("4 / o r d e r s enter ! G enter");
    screen.shows("type orders to confirm").await;
    screen.shows("Delete 1 topic ").await;
    screen.shows("- orders  3 partitions").await;
    let review = screen.text();
    assert!(!review.contains("dry") && !review.contains("--yes"), "{review}");

    screen.write("orders");
    screen.press("enter");
    screen.shows("kr undo").await;
    assert!(!screen.text().contains("about to"), "{}", screen.text());
    screen.press("esc");
    screen.until("its end", |screen| screen.cluster_state().topic("orders").is_none()).await;
    let journal = home.path().join(".local/state/kr/journal.jsonl");
    let journal = std::fs::read_to_string(journal).expect("the journal exists");
    assert!(journal.contains("topic.delete") && journal.contains("\"orders\""), "{journal}");
    cluster.down().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn topic_that_is_replaced_while_the_dialog_is_open_is_not_deleted() {
    let home = tempfile::tempdir().expect("a temporary directory can be created");
    let (cluster, mut screen) = start(home.path()).await;
    screen.press("4 / o r d e r s enter ! G enter");
    screen.shows("type orders to confirm").await;

    let options = Options { guard: Arc::new(Guard::open()), ..screen.client.clone() };
    let client = Client::connect(options).await.expect("the cluster runs");
    let new = NewTopic { name: "orders".to_owned(), ..NewTopic::default() };
    client.delete_topics(&[("orders", None)]).await.expect("the topic is deleted");
    client.create_topics(&[new], false).await.expect("the topic is created");
    screen.write("orders");
    screen.press("enter");

    screen.shows("created again").await;
    assert!(client.find_topic("orders").await.expect("the cluster runs").is_some());
    cluster.down().await;
}

/// Runs a command line in another process, and returns its output.
async fn elsewhere(cluster: &Cluster, line: &str, input: &str) -> String {
    let home = tempfile::tempdir().expect("a temporary directory can be created");
    let file = home.path().join("input");
    std::fs::write(&file, input).expect("the input is written");
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_kr"));
    command.env_clear().env("HOME", home.path()).args(["-b", &cluster.bootstrap()]).args(line.split(' '));
    command.stdin(std::fs::File::open(file).expect("the input exists"));

    let output = tokio::task::spawn_blocking(move || command.output()).await;
    let output = output.expect("the thread ends").expect("the program starts");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn confirmed_reset_and_drain_do_what_their_dialogs_have_shown() {
    let home = tempfile::tempdir().expect("a temporary directory can be created");
    let (cluster, screen) = start(home.path()).await;
    elsewhere(&cluster, "topic delete orders --yes", "").await;
    elsewhere(&cluster, "topic create early --assign 3 -C min.insync.replicas=1", "").await;

    assert_eq!(screen.run(&ChangeRequest::Drain(NodeId(3)), true).await.code, 0);
    elsewhere(&cluster, "topic create late --assign 3,3 -C min.insync.replicas=1", "").await;
    let moved = screen.run(&ChangeRequest::Drain(NodeId(3)), false).await;
    assert!(moved.code == 0 && moved.output.contains("early") && !moved.output.contains("late"), "{moved:?}");

    elsewhere(&cluster, "produce late -p 0", "1\n2\n").await;
    elsewhere(&cluster, "group create g --topic late:0 --to earliest", "").await;
    let topic = Some("late:0".to_owned());
    let reset = ChangeRequest::ResetOffsets { group: "g".into(), topic, to: "latest".to_owned() };
    assert_eq!(screen.run(&reset, true).await.code, 0);
    elsewhere(&cluster, "produce late -p 0", "3\n").await;
    assert_eq!(screen.run(&reset, false).await.code, 0);
    assert_eq!(elsewhere(&cluster, "consume late -g g -e", "").await, "3\n");
    cluster.down().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn resend_replaces_no_record_that_was_written_after_its_preview() {
    let home = tempfile::tempdir().expect("a temporary directory can be created");
    let (cluster, screen) = start(home.path()).await;
    elsewhere(&cluster, "topic create prices -p 1 -C cleanup.policy=compact", "").await;
    elsewhere(&cluster, "produce prices -K:", "k:1\n").await;
    let partition = TopicPartition::new("prices", PartitionId(0));
    let resend = ChangeRequest::Resend { partition, offset: kr_wire::ids::Offset(0), to: None };

    assert_eq!(screen.run(&resend, true).await.code, 0);
    elsewhere(&cluster, "produce prices -K:", "k:2\n").await;

    let sent = screen.run(&resend, false).await;
    assert_eq!(sent.code, 6, "{sent:?}");
    assert_eq!(elsewhere(&cluster, "consume prices", "").await, "1\n2\n");
    cluster.down().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn topic_is_created_grown_and_configured_through_forms() {
    let home = tempfile::tempdir().expect("a temporary directory can be created");
    let (cluster, mut screen) = start(home.path()).await;
    screen.press("n e v e n t s tab 2 tab 9 enter");
    screen.shows("INVALID_REPLICATION_FACTOR").await;
    screen.press("backspace 3 enter");
    screen.shows("y sends it").await;
    screen.press("y");
    screen.shows(" Done ").await;
    screen.until("the topic", |screen| screen.cluster_state().topic("events").is_some()).await;
    screen.press("esc 4 / e v e n t s enter d");
    for (key, text, result) in [("a", "+3", "partitions 5"), ("=", "retention.ms=2h", "2h")] {
        screen.press(key);
        screen.write(text);
        screen.press("enter");
        // An empty topic loses nothing, so the name is not needed.
        screen.shows("y sends it").await;
        screen.press("y");
        screen.shows(" Done ").await;
        screen.press("esc");
        screen.shows(result).await;
    }
    screen.press("=");
    screen.write("retention.ms=2h");
    screen.press("enter");
    screen.shows("Nothing to change").await;
    screen.press("esc");
    screen.shows("Bytes/s 0 B").await;
    let journal = home.path().join(".local/state/kr/journal.jsonl");
    let journal = std::fs::read_to_string(journal).expect("the journal exists");
    for operation in ["topic.create", "topic.add-partitions", "retention.ms"] {
        assert!(journal.contains(operation), "{operation}: {journal}");
    }
    screen.press("9");
    screen.shows("no transactional ids").await;
    screen.press("0");
    screen.shows("it has no authorizer").await;
    cluster.down().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lab_shows_nodes_and_the_effect_of_a_fault_on_clients() {
    let home = tempfile::tempdir().expect("a temporary directory can be created");
    let (cluster, mut screen) = start(home.path()).await;
    screen.press("8 L");
    let acknowledged =
        |screen: &Screen| screen.cluster_state().lab.probe.as_ref().map_or(0, |probe| probe.counts.read);
    screen.until("records", |screen| acknowledged(screen) > 50).await;
    let partition = TopicPartition::new(kr_monitor::probe::TOPIC, PartitionId(0));
    let victim = screen
        .cluster_state()
        .partition(&partition)
        .and_then(|found| found.leader)
        .expect("the partition has a leader");
    act(&cluster, Action::Kill, victim).await;
    screen.shows("down !").await;
    let before = acknowledged(&screen);
    screen.until("more records", |screen| acknowledged(screen) > before + 100).await;
    act(&cluster, Action::Start, victim).await;
    screen.until("all is well", |screen| is_healthy(screen.cluster_state())).await;
    let report = screen.cluster_state().lab.probe.clone().expect("the probe is running");
    let counts = report.counts;
    assert_eq!((counts.lost, counts.duplicated, counts.reordered), (0, 0, 0), "{report:?}");
    cluster.down().await;
}
