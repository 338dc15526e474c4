//! Checks that the counts in a frame equal its rows. The cluster must be small enough for the main list to fit.

use std::sync::LazyLock;

use regex::Regex;

use super::frame::{Frame, Page, Pane, require, shows_count};
use super::partitions::{self, DrawnPartition};

static COUNT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:  |, )(\d+|none) (?:partitions? )?(offline|below min ISR|under-replicated|in sync)(?: \((\d+) internal\))?")
        .unwrap()
});

/// States that a verdict counts.
pub const PROBLEMS: [&str; 3] = ["offline", "below min ISR", "under-replicated"];

/// Headings of the counts of a topic, with the state that each counts.
const TOPIC_COUNTS: [(&str, &str); 3] =
    [("OFFLINE", "offline"), ("<MIN", "offline or below min ISR"), ("URP", "under-replicated")];

pub fn check(frame: &Frame) -> Result<(), String> {
    let Some(main) = frame.panes.first() else { return Ok(()) };
    let partitions = partitions::parse(frame);

    title(main)?;
    topics(main, &partitions)?;
    if frame.shows(Page::Overview) {
        // The counts of problems include internal topics. `numbers` compares them with the cluster.
        let has_hidden_problems =
            frame.bottom_borders.contains("internal topic") && !frame.bottom_borders.contains(": ok");
        if !has_hidden_problems && !frame.has_folded_topics() {
            summary(&frame.head, &partitions)?;
        }
    }
    Ok(())
}

/// Returns the number of rows in a state.
fn rows_in(state: &str, partitions: &[DrawnPartition]) -> usize {
    let rows = partitions.iter().filter(|row| match state {
        "offline" => row.is_offline,
        "below min ISR" => !row.is_offline && row.is_below_min_isr,
        "offline or below min ISR" => row.is_offline || row.is_below_min_isr,
        "under-replicated" => row.lacks_replicas == Some(true),
        _ => !row.is_offline && row.lacks_replicas == Some(false),
    });
    rows.count()
}

fn compare(count: &str, subject: &str, rows: usize) -> Result<(), String> {
    require(shows_count(count, rows, true), || {
        format!("the frame counts {count} {subject}, but has {rows} such rows")
    })
}

/// Returns the numbers of the phrases about a state, such as `3 partitions offline`.
pub fn stated(text: &str, state: &str) -> impl Iterator<Item = usize> {
    COUNT.captures_iter(text).filter(move |found| found[2] == *state).map(|found| number(&found[1]))
}

fn number(word: &str) -> usize {
    word.replace("none", "0").parse().expect("a count")
}

/// Checks phrases such as `3 partitions offline, 9 under-replicated`.
pub fn summary(text: &str, partitions: &[DrawnPartition]) -> Result<(), String> {
    for found in COUNT.captures_iter(text) {
        let folded = found.get(3).map_or(0, |internal| number(internal.as_str()));
        compare(&(number(&found[1]) - folded).to_string(), &found[2], rows_in(&found[2], partitions))?;
    }

    let has_problems = rows_in("in sync", partitions) < partitions.len();
    require(!(has_problems && text.replace("Not healthy", "").to_lowercase().contains(" healthy")), || {
        "a healthy cluster has problems".to_owned()
    })?;
    let omits_offline = rows_in("offline", partitions) > 0 && !text.contains("offline");
    require(!omits_offline, || "offline rows are not counted".to_owned())
}

/// Checks a title such as `Brokers: 3`.
fn title(list: &Pane) -> Result<(), String> {
    let Some((subject, rest)) = list.title.split_once(": ") else { return Ok(()) };
    compare(rest.split(' ').next().unwrap_or_default(), subject, list.rows("STATE").len())
}

/// Compares the selected topic with its partitions, if all of them are in sight with their replicas.
fn topics(list: &Pane, partitions: &[DrawnPartition]) -> Result<(), String> {
    for row in list.rows("PARTS") {
        let shown = partitions.iter().filter(|partition| partition.name.starts_with(row["TOPIC"]));
        if row["PARTS"].parse() != Ok(shown.filter(|partition| partition.lacks_replicas.is_some()).count()) {
            continue;
        }
        for (heading, state) in TOPIC_COUNTS {
            if let Some(count) = row.get(heading) {
                compare(count, state, rows_in(state, partitions))?;
            }
        }
    }
    Ok(())
}
