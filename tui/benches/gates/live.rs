//! Runs the poller, the core and the screen against a cluster like `kr tui`, but without a terminal.

use std::collections::VecDeque;
use std::io::{Sink, sink};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use kr_client::Options;
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::poller::{self, PollOptions, PollerCommand};
use kr_monitor::recording::Recorder;
use kr_monitor::snapshot::Time;
use kr_monitor::state::ClusterState;
use kr_tui::app::GAP;
use kr_tui::app::inbox::{self, Inbox};
use kr_tui::app::terminal::FrameWriter;
use kr_tui::commands::parse_key;
use kr_tui::model::msg::{Cmd, Msg};
use kr_tui::model::{Model, Settings};
use kr_tui::theme::{Glyphs, Palette, Theme};
use kr_tui::update::{fold, update_lists};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc;

use crate::print_figure;

const SIZE: (u16, u16) = (160, 48);
/// Interval between key presses while latency is measured.
const KEYS: Duration = Duration::from_millis(150);

/// Measured values.
#[derive(Default)]
struct Seen {
    requests: Vec<u32>,
    bytes: u64,
    keys: Vec<Duration>,
}

/// The parts of `kr tui` around its core, in one thread.
struct Bench {
    /// Used only to wait for messages.
    runtime: Runtime,
    messages: Inbox,
    sender: mpsc::Sender<Msg>,
    intents: mpsc::UnboundedSender<PollerCommand>,
    model: Model,
    recorder: Recorder,
    writer: FrameWriter<Sink>,
    /// Times of the key presses that are not handled yet.
    pressed: Arc<Mutex<VecDeque<Instant>>>,
}

impl Bench {
    fn start(bootstrap: &[String]) -> Self {
        let mut client = Options { client_id: "kr-tui".to_owned(), ..Options::unguarded() };
        client.set_bootstrap(bootstrap).expect("it is an address");
        let (outbox, messages) = inbox::queues();
        let (intents, wanted) = mpsc::unbounded_channel();
        let (poller_sender, sender, clock) = (outbox.cluster, outbox.other.clone(), outbox.other);
        std::thread::spawn(move || {
            let runtime = Builder::new_current_thread().enable_all().build();
            runtime.expect("there is a runtime").block_on(poller::run(
                PollOptions::new(client),
                wanted,
                poller_sender,
            ));
        });
        std::thread::spawn(move || {
            while clock.blocking_send(Msg::Tick(now())).is_ok() {
                std::thread::sleep(Duration::from_secs(1));
            }
        });
        let theme = Theme { palette: Palette::Dark, glyphs: Glyphs::Unicode, has_256: true };
        let mut model =
            Model::new(Settings::default(), theme, ClusterState { now: now(), ..ClusterState::default() });
        model.size = SIZE;
        let recorder =
            Recorder::record(model.recorded_state(), None, outbox.recorder).expect("there are threads");
        let runtime = Builder::new_current_thread().build().expect("there is a runtime");
        let (writer, pressed) = (FrameWriter::new(sink(), SIZE).expect("nothing can fail"), Arc::default());
        Self { runtime, messages, sender, intents, model, recorder, writer, pressed }
    }

    fn run(&mut self, span: Duration, until_known: bool) -> Seen {
        let (mut seen, end) = (Seen::default(), Instant::now() + span);
        while Instant::now() < end && !(until_known && self.model.live.topics_as_of.is_some()) {
            let Some(first) = self.runtime.block_on(self.messages.recv()) else { break };
            let begun = Instant::now();
            let mut keys = 0;
            let mut next = Some(first);
            while let Some(msg) = next {
                keys += usize::from(matches!(msg, Msg::Key(_)));
                if let Msg::Cluster(ClusterUpdate::Traffic(traffic)) = &msg {
                    seen.requests.push(traffic.requests);
                    seen.bytes += traffic.bytes;
                }
                if let Some(recorded) = msg.to_recorded() {
                    self.recorder.record_message(now(), recorded);
                }
                send(&self.intents, fold(&mut self.model, msg));
                next = self.messages.try_recv();
            }
            send(&self.intents, update_lists(&mut self.model));
            self.writer.draw(&self.model).expect("nothing can fail");
            let mut pressed = self.pressed.lock().expect("nobody panics");
            let keys = keys.min(pressed.len());
            seen.keys.extend(pressed.drain(..keys).map(|at| at.elapsed()));
            drop(pressed);
            std::thread::sleep(GAP.saturating_sub(begun.elapsed()));
        }
        seen
    }

    /// Presses keys from now on.
    fn press(&self) {
        let (keys, sender) = (Arc::clone(&self.pressed), self.sender.clone());
        std::thread::spawn(move || {
            for key in ["5", "down", "pagedown", "S", "G", "1"].into_iter().cycle() {
                let key = Msg::Key(parse_key(key).expect("it is a key"));
                keys.lock().expect("nobody panics").push_back(Instant::now());
                if sender.blocking_send(key).is_err() {
                    return;
                }
                std::thread::sleep(KEYS);
            }
        });
    }
}

/// Measures an idle screen for this time, then one with key presses.
pub fn measure(bootstrap: &[String], span: Duration) {
    let mut bench = Bench::start(bootstrap);
    bench.run(Duration::from_secs(60), true);
    bench.run(Duration::from_secs(5), false);
    let before = cpu();
    let idle = bench.run(span, false);
    print_idle(&idle, cpu() - before, span);
    bench.press();
    let mut keys = bench.run(span, false).keys;
    keys.sort();
    let at = |share: usize| keys[(keys.len() * share / 100).min(keys.len() - 1)].as_secs_f64() * 1e3;
    let times = format!("{:.1} {:.1}", at(50), at(95));
    print_figure("key to screen, ms, p50 p95", &times, "20 at p95");
}

fn print_idle(seen: &Seen, busy: Duration, span: Duration) {
    let seconds = span.as_secs_f64();
    print_figure(
        "CPU while idle",
        &format!("{:.2} %", busy.as_secs_f64() / seconds * 100.0),
        "0.3 %, at 100,000 partitions 2 %",
    );
    print_figure(
        "resident memory, MB, and its peak",
        &format!("{} {}", memory("VmRSS:"), memory("VmHWM:")),
        "30, at 100,000 partitions 120",
    );
    let most = seen.requests.iter().max().copied().unwrap_or(0);
    let all: u32 = seen.requests.iter().sum();
    print_figure(
        "requests per second, mean and maximum",
        &format!("{:.1} {most}", f64::from(all) / seconds),
        "mean 20",
    );
    print_figure("KB per second", &format!("{:.1}", seen.bytes as f64 / 1e3 / seconds), "1000");
}

fn send(intents: &mpsc::UnboundedSender<PollerCommand>, cmds: Vec<Cmd>) {
    for cmd in cmds {
        if let Cmd::Poll(intent) = cmd {
            let _ = intents.send(intent);
        }
    }
}

fn now() -> Time {
    Time(SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as i64)
}

/// Processor time of this process so far.
fn cpu() -> Duration {
    let stat = std::fs::read_to_string("/proc/self/stat").unwrap_or_default();
    // After the name, which may hold anything: user and system time, in hundredths of a second.
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace().skip(11).take(2);
    let ticks: u64 = fields.filter_map(|field| field.parse::<u64>().ok()).sum();
    Duration::from_millis(ticks * 10)
}

/// A line of the process's memory, in megabytes.
fn memory(name: &str) -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find(|line| line.starts_with(name));
    let kilobytes = line.and_then(|line| line.split_whitespace().nth(1)?.parse::<u64>().ok());
    kilobytes.unwrap_or(0) / 1000
}
