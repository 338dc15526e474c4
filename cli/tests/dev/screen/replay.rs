//! Replays the recording of a session at the moments at which the overview had settled.

use std::path::PathBuf;
use std::sync::LazyLock;

use jiff::Timestamp;
use regex::Regex;

use super::counts;
use super::frame::{Frame, require};
use crate::User;

static DURATION: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\b(\d[\d.]*(ms|s|m|h) ?)+\b").unwrap());

/// Part of a verdict that does not change with the time or the traffic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    headline: String,
    /// Number of alarms in the header.
    alarms: Option<String>,
    /// Number of partitions for each of [`counts::PROBLEMS`]. Beside worse ones, the last is left out, as a full line does.
    problems: Vec<usize>,
}

impl Verdict {
    pub fn parse(overview: &Frame) -> Self {
        let headline = overview.first_line().split("  ").next().unwrap_or_default();
        let header = overview.head.lines().next().unwrap_or_default();
        let mut problems =
            Vec::from(counts::PROBLEMS.map(|state| counts::stated(&overview.head, state).sum()));
        if problems[..2] != [0, 0] {
            problems.pop();
        }

        Self {
            headline: DURATION.replace_all(headline, "TIME").into_owned(),
            alarms: header
                .split("  ")
                .find(|part| part.contains(" alarm"))
                .map(|part| part.trim().to_owned()),
            problems,
        }
    }

    /// Returns true if the window of alarms has the same counts. Several causes can share the partitions.
    pub fn agrees_with(&self, window: &str) -> bool {
        counts::PROBLEMS.into_iter().zip(self.problems.iter().copied()).all(|(state, total)| {
            let effects: Vec<usize> = counts::stated(window, state).collect();
            effects.iter().all(|count| *count <= total) && total <= effects.iter().sum()
        })
    }
}

/// Checks that the replay has the verdict that was shown live.
pub fn check(user: &User, moment: Timestamp, live: &Verdict) -> Result<(), String> {
    let overview = export(user, moment);
    let replayed = Verdict::parse(&Frame::parse(&overview));
    require(replayed == *live, || format!("{live:?} is replayed as {replayed:?}\n{overview}"))
}

fn export(user: &User, moment: Timestamp) -> String {
    let page = user.home.path().join("page.txt");
    let mut replay = user.command(&["tui", "--press", "1", "--at", &format!("{moment:.3}")]);
    replay.arg("--replay").arg(recording(user)).arg("--export").arg(&page);

    let output = replay.output().expect("kr runs");
    assert!(output.status.success(), "{output:?}");
    std::fs::read_to_string(page).expect("the page was exported")
}

fn recording(user: &User) -> PathBuf {
    let files =
        user.home.path().join(".local/state/kr/recordings").read_dir().expect("the session is recorded");
    let mut paths = files.flatten().map(|file| file.path());
    paths.find(|path| path.extension().is_some_and(|ending| ending == "krs")).expect("there is a recording")
}
