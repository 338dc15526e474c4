//! Injects random faults into a dev cluster while `kr tui` runs. After each fault, every page must come to show the true
//! leaders, ISRs, epochs, counts and lags, and so must the matching commands. No frame on the way may contradict itself,
//! or show an election that did not happen. In the end, the recording must replay the same verdicts.
//!
//! `KR_TEST_SEEDS=0..200` selects other seeds.

mod census;
mod commands;
mod counts;
mod frame;
mod groups;
mod judge;
mod numbers;
mod partitions;
mod replay;
mod self_test;
mod truth;
mod workload;

use std::sync::Arc;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};

use self::frame::{Frame, Page, require};
use self::replay::Verdict;
use self::truth::Truth;
use self::workload::{Situation, Workload};
use crate::pty::Terminal;
use crate::{User, seeds, within, words};

const CLUSTER: &str = "judged";
/// Start of the window that lists the causes.
const ALARMS: &str = "╭─ Alarms";
const FAULTS: [&str; 3] = ["kill", "stop", "pause"];
const SCENARIOS_PER_SEED: usize = if option_env!("KR_TEST_LONG").is_some() { 2 } else { 1 };
const DEADLINE: Duration = Duration::from_secs(120);
/// Time before and after a replayed moment in which the live verdict was the same. Frames arrive with a delay.
const REPLAY_MARGIN: SignedDuration = SignedDuration::from_millis(250);

/// Cluster with a screen that shows it.
struct Session {
    terminal: Terminal,
    /// True if the screen has room for the panes of details.
    is_large: bool,
    workload: Arc<Workload>,
    user: Arc<User>,
    random: StdRng,
    /// Seed and commands so far, for the message of a failure.
    steps: Vec<String>,
    /// State when the screen was last judged.
    truth: Truth,
    /// True if the last page has agreed with `truth`, and no fault has followed.
    is_truth_confirmed: bool,
    /// Verdict of the newest frame, with the time since which it has been shown.
    shown: Option<(Timestamp, Verdict)>,
    /// Verdict after each step.
    verdicts: Vec<(Timestamp, Verdict)>,
}

impl Session {
    fn start(seed: u64) -> Self {
        let mut random = StdRng::seed_from_u64(seed);
        let user = Arc::new(User::new());
        let situation = Situation::ALL[seed as usize % Situation::ALL.len()];
        let workload = Arc::new(Workload::start(&user, situation, random.random_range(1..500)));

        let home = user.home.path().to_str().expect("the path is UTF-8");
        let environment = [("HOME", home), ("LANG", "C.UTF-8")];
        let terminal = Terminal::start(env!("CARGO_BIN_EXE_kr"), &["tui", "-c", CLUSTER], &environment);
        terminal.wait_text("q quit");
        terminal.wait(&format!("the verdict on {situation:?}"), |output| {
            let frame = Frame::parse(output.frames.last().map_or("", String::as_str));
            situation.first_line().iter().all(|text| frame.first_line().contains(text))
        });
        let is_large = seed.is_multiple_of(2);
        if is_large {
            terminal.resize(45, 160);
            terminal.wait_text("Timeline");
        }

        let mut session = Self {
            terminal,
            is_large,
            workload,
            user,
            random,
            steps: vec![format!("seed {seed}")],
            truth: Truth::default(),
            is_truth_confirmed: false,
            shown: None,
            verdicts: Vec::new(),
        };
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
        self.is_truth_confirmed = false;
        self.shown = None;
        let mut pages = Page::ALL;
        pages.shuffle(&mut self.random);
        self.visit(pages[0]);

        let user = Arc::clone(&self.user);
        let workload = Arc::clone(&self.workload);
        let steps = self.steps.join(", ");
        std::thread::scope(|scope| {
            if self.truth.has_majority {
                scope.spawn(|| assert_eq!(settle(|| commands::check(&user, &workload)), Ok(()), "{steps}"));
            }
            pages[1..].iter().for_each(|page| self.visit(*page));
        });
    }

    fn visit(&mut self, page: Page) {
        self.terminal.write(&page.key());
        if page != Page::Overview {
            // The selected row determines the details.
            self.terminal.write(["", "j", "jj", "k", "kk"].choose(&mut self.random).expect("there are keys"));
        }
        self.wait_frame("the page", |text| Frame::parse(text).shows(page));

        if let Err(error) = settle(|| self.judge(page)) {
            panic!("{}: {page:?} does not settle: {error}\n{:?}", self.steps.join(", "), self.truth);
        }
        if page == Page::Overview {
            self.judge_alarms();
        }
    }

    /// Opens the details of the settled verdict, and compares their counts with it.
    fn judge_alarms(&self) {
        let (_, verdict) = self.verdicts.last().expect("the overview has settled");
        self.terminal.write("A");
        self.wait_frame(&format!("details that agree with {verdict:?}"), |text| {
            let window = Frame::parse(text).panes.into_iter().find(|pane| pane.title == "Alarms");
            window.is_some_and(|window| verdict.agrees_with(&window.lines.join("\n")))
        });

        self.terminal.write("\x1b");
        self.wait_frame("the overview", |text| !text.contains(ALARMS));
        // The window covers parts of the rows.
        self.terminal.output.0.lock().unwrap().frames.retain(|text| !text.contains(ALARMS));
    }

    fn wait_frame(&self, subject: &str, is_wanted: impl Fn(&str) -> bool) {
        let subject = format!("{subject} after {}", self.steps.join(", "));
        self.terminal.wait(&subject, |output| output.frames.last().is_some_and(|text| is_wanted(text)));
    }

    /// Checks the frames since the last call. Returns an error until the newest one shows the settled cluster.
    fn judge(&mut self, page: Page) -> Result<(), String> {
        // The clock changes every second, so there is always a next frame.
        self.terminal.wait("a frame", |output| !output.frames.is_empty());

        // The history is read after the frames, so that it includes all that they show.
        let now = Timestamp::now();
        let frames = self.terminal.output.0.lock().unwrap().frames.clone();
        // Reading takes most of the time, so it is repeated only after a fault or a disagreement.
        let is_confirmed = std::mem::take(&mut self.is_truth_confirmed)
            && frames.iter().all(|text| judge::history(&Frame::parse(text), &self.truth).is_ok());
        if !is_confirmed {
            self.truth = Truth::read(&self.user).ok_or("the state of the cluster cannot be read")?;
        }
        if !self.truth.is_settled() {
            return Err("the cluster is still changing".to_owned());
        }

        self.terminal.output.0.lock().unwrap().frames.drain(..frames.len());
        for text in &frames {
            let frame = Frame::parse(text);
            if let Err(error) = self.judge_any_frame(&frame) {
                panic!("{}: {error}\n{text}\n{:?}", self.steps.join(", "), self.truth);
            }
            let verdict = frame.shows(Page::Overview).then(|| Verdict::parse(&frame));
            if verdict.as_ref() != self.shown.as_ref().map(|(_, shown)| shown) {
                self.shown = verdict.map(|verdict| (now, verdict));
            }
        }

        let newest = frames.last().ok_or("nothing is drawn")?;
        self.judge_settled_frame(&Frame::parse(newest), page)
            .map_err(|error| format!("{error}\n{newest}"))?;
        self.is_truth_confirmed = true;

        if let Some((since, verdict)) = &self.shown {
            require(now.duration_since(*since) >= REPLAY_MARGIN * 2, || format!("{verdict:?} is new"))?;
            self.verdicts.push((*since + REPLAY_MARGIN, verdict.clone()));
        }
        Ok(())
    }

    fn judge_any_frame(&self, frame: &Frame) -> Result<(), String> {
        counts::check(frame)?;
        judge::history(frame, &self.truth)?;
        groups::check(frame, &self.workload, true)
    }

    fn judge_settled_frame(&self, frame: &Frame, page: Page) -> Result<(), String> {
        judge::present(frame, page, &self.truth)?;
        numbers::check(frame, &self.truth)?;
        if page == Page::Groups {
            groups::check(frame, &self.workload, !self.truth.has_majority)?;
        }

        // A change of a title must not leave the details unchecked.
        let has_details = frame.panes.iter().any(|pane| match page {
            Page::Overview => true,
            Page::Quorum => pane.title.starts_with("node "),
            Page::Brokers => pane.title.starts_with("broker "),
            Page::Topics => self.truth.partitions.contains_key(&format!("{}-0", pane.title)),
            Page::Partitions => self.truth.partitions.contains_key(&pane.title),
            Page::Groups => self.workload.lags.contains_key(pane.title.as_str()) || !self.truth.has_majority,
        });
        require(has_details || !self.is_large, || "the details are missing".to_owned())
    }

    /// Ends the screen, and compares its recording with the verdicts that it showed.
    fn judge_replay(mut self) {
        self.terminal.write("q");
        assert!(self.terminal.end().success());

        assert_eq!(self.verdicts.len(), self.steps.len());
        for (step, (moment, verdict)) in self.verdicts.iter().enumerate() {
            if let Err(error) = replay::check(&self.user, *moment, verdict) {
                panic!("{}: {error}", self.steps[..=step].join(", "));
            }
        }
    }
}

/// Repeats a check until it passes. Returns its last error after the deadline.
fn settle(mut check: impl FnMut() -> Result<(), String>) -> Result<(), String> {
    let mut outcome = Ok(());
    within(DEADLINE, || {
        outcome = check();
        outcome.is_ok()
    });
    outcome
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
        session.judge_replay();
    }
}
