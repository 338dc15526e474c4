//! Injects random faults into a dev cluster while `kr tui` runs. After each fault, every page must come to show the true
//! leaders, ISRs and epochs. No frame on the way may contradict itself, or show an election that did not happen.
//!
//! `KR_TEST_SEEDS=0..200` selects other seeds.

mod counts;
mod frame;
mod judge;
mod partitions;
mod self_test;
mod truth;

use std::time::Duration;

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};

use self::frame::{Frame, Page};
use self::truth::Truth;
use crate::pty::Terminal;
use crate::{User, lasting_port, seeds, within, words};

const CLUSTER: &str = "judged";
const FAULTS: [&str; 3] = ["kill", "stop", "pause"];
const SCENARIOS_PER_SEED: usize = if option_env!("KR_TEST_LONG").is_some() { 2 } else { 1 };
const DEADLINE: Duration = Duration::from_secs(120);

/// Cluster with a screen that shows it.
struct Session {
    terminal: Terminal,
    user: User,
    random: StdRng,
    /// Seed and commands so far, for the message of a failure.
    steps: Vec<String>,
    /// State when the screen was last judged.
    truth: Truth,
}

impl Session {
    fn start(seed: u64) -> Self {
        let user = User::new();
        // A partition of `audit` goes offline with any broker.
        let topics = "--topic orders:4:3 --topic payments:3:2 --topic audit:3:1";
        user.done(&words(&format!("dev up -d --name {CLUSTER} --port {} {topics}", lasting_port())));

        let home = user.home.path().to_str().expect("the path is UTF-8");
        let environment = [("HOME", home), ("LANG", "C.UTF-8")];
        let terminal = Terminal::start(env!("CARGO_BIN_EXE_kr"), &["tui", "-c", CLUSTER], &environment);
        terminal.wait_text("q quit");
        // A large screen has further panes.
        if seed.is_multiple_of(2) {
            terminal.resize(45, 160);
        }

        let random = StdRng::seed_from_u64(seed);
        let steps = vec![format!("seed {seed}")];
        let mut session = Self { terminal, user, random, steps, truth: Truth::default() };
        session.judge_pages();
        session
    }

    /// Returns a running node, more often the active controller than another.
    fn random_node(&mut self) -> u64 {
        let running = Vec::from_iter(&self.truth.running);
        let any = **running.choose(&mut self.random).expect("a node runs");
        if self.random.random_bool(0.5) { self.truth.controller.unwrap_or(any) } else { any }
    }

    fn fail(&mut self, node: u64) {
        let fault = FAULTS.choose(&mut self.random).expect("there are faults");
        self.step(&format!("{fault} {node}"));
    }

    fn step(&mut self, command: &str) {
        self.steps.push(command.to_owned());
        self.user.done(&words(&format!("dev {command} --name {CLUSTER}")));
        self.judge_pages();
    }

    /// Visits the pages in random order, so that any of them may be open while the cluster changes.
    fn judge_pages(&mut self) {
        let mut pages = Page::ALL;
        pages.shuffle(&mut self.random);
        for page in pages {
            self.terminal.write(&page.key());
            let mut outcome = Ok(());
            within(DEADLINE, || {
                outcome = self.judge(page);
                outcome.is_ok()
            });
            if let Err(error) = outcome {
                panic!("{}: {page:?} does not settle: {error}\n{:?}", self.steps.join(", "), self.truth);
            }
        }
    }

    /// Checks the frames since the last call. Returns an error until the newest one shows the settled cluster.
    fn judge(&mut self, page: Page) -> Result<(), String> {
        // The clock changes every second, so there is always a next frame.
        self.terminal.wait("a frame", |output| !output.frames.is_empty());

        // The history is read after the frames, so that it includes all that they show.
        let count = self.terminal.output.0.lock().unwrap().frames.len();
        self.truth = Truth::read(&self.user).ok_or("the state of the cluster cannot be read")?;
        if !self.truth.is_settled() {
            return Err("the cluster is still changing".to_owned());
        }

        let frames: Vec<String> = self.terminal.output.0.lock().unwrap().frames.drain(..count).collect();
        for text in &frames {
            let frame = Frame::parse(text);
            if let Err(error) = counts::check(&frame).and_then(|()| judge::history(&frame, &self.truth)) {
                panic!("{}: {error}\n{text}\n{:?}", self.steps.join(", "), self.truth);
            }
        }

        let newest = frames.last().ok_or("nothing is drawn")?;
        judge::present(&Frame::parse(newest), page, &self.truth).map_err(|error| format!("{error}\n{newest}"))
    }
}

/// The second failure usually hits a broker that has not got its leaders back.
fn fail_one_node_twice(session: &mut Session) {
    let node = session.random_node();
    for _ in 0..2 {
        session.fail(node);
        session.step("heal");
    }
}

fn lose_the_quorum(session: &mut Session) {
    while session.truth.has_majority {
        let node = session.random_node();
        session.fail(node);
    }
    session.step("heal");
}

#[test]
fn screen_shows_the_true_state_after_random_faults() {
    for seed in seeds(0..1) {
        let mut session = Session::start(seed);
        let mut scenarios = [fail_one_node_twice, lose_the_quorum];
        scenarios.shuffle(&mut session.random);
        for scenario in &scenarios[..SCENARIOS_PER_SEED] {
            scenario(&mut session);
        }
    }
}
