//! Compares the counts of a settled frame with the true state: in the verdict, in the lists and in the panes of details.
//! A count may be unknown or a lower bound only without a quorum.

use std::sync::LazyLock;

use regex::Regex;

use super::census::Counted;
use super::counts;
use super::frame::{Frame, Page, Pane, TableRow, require, shows_count};
use super::truth::Truth;

static LOAD: LazyLock<Regex> =
    LazyLock::new(|| sentence(r"leads # \(preferred leader of #\), # replicas?, # of them not in the ISR"));
static PREDICTED: LazyLock<Regex> =
    LazyLock::new(|| sentence("# leaders? moves?, leaving # partitions? below min ISR and # offline"));
static ACTUAL: LazyLock<Regex> = LazyLock::new(|| {
    sentence("missing from # ISRs?; in the whole cluster # partitions? below min ISR, # offline")
});

/// Compiles a pattern in which `#` captures a count.
fn sentence(pattern: &str) -> Regex {
    Regex::new(&pattern.replace('#', r"(\?|\d+|at least \d+)")).unwrap()
}

pub fn check(frame: &Frame, truth: &Truth) -> Result<(), String> {
    if frame.shows(Page::Overview) {
        let kinds = [Counted::Offline, Counted::BelowMin, Counted::UnderReplicated];
        let mut has_worse = false;
        for (state, counted) in counts::PROBLEMS.into_iter().zip(kinds) {
            let stated = counts::stated(&frame.head, state).reduce(|sum, count| sum + count);
            // A full line leaves out the mildest count.
            if stated.is_none() && has_worse && state == "under-replicated" {
                break;
            }
            compare(&stated.unwrap_or(0).to_string(), counted, "", truth)?;
            has_worse |= stated > Some(0);
        }
        broker_bars(&frame.panes[0], truth)?;
    }
    lists(frame, truth)?;
    if !truth.has_majority {
        lost_quorum(frame)?;
    }

    for pane in &frame.panes {
        if let Some(("broker" | "node", node)) = pane.title.split_once(' ') {
            broker_pane(pane, node.parse().expect("a node id"), truth)?;
        } else if truth.partitions.contains_key(&pane.title) {
            partition_pane(pane, truth)?;
        } else if truth.partitions.contains_key(&format!("{}-0", pane.title)) {
            compare(&pane.word_after("partitions")?, Counted::All, &pane.title, truth)?;
            min_isr(&pane.word_after("min.isr")?, &format!("{}-0", pane.title), truth)?;
        }
    }
    Ok(())
}

fn compare(drawn: &str, counted: Counted, prefix: &str, truth: &Truth) -> Result<(), String> {
    let possible = counted.among(prefix, truth);
    let is_true = possible.clone().any(|count| shows_count(drawn, count, !truth.has_majority));
    require(is_true, || format!("{counted:?} of {prefix}* is drawn as {drawn}, but is {possible:?}"))
}

fn min_isr(drawn: &str, partition: &str, truth: &Truth) -> Result<(), String> {
    let found = &truth.partitions[partition];
    let is_true = shows_count(drawn, found.min_isr.min(found.replicas.len()), !truth.has_majority);
    require(is_true, || format!("min ISR of {partition} is not {drawn}"))
}

/// Checks rows such as `2  up  ▇▇▃▃  1 leader  3 replicas`.
fn broker_bars(pane: &Pane, truth: &Truth) -> Result<(), String> {
    static ROW: LazyLock<Regex> =
        LazyLock::new(|| sentence(r"^ *(\d+) .* # leaders? +>?# (replica|out of sync)"));
    for line in &pane.lines {
        let (_, [node, leaders, count, kind]) =
            ROW.captures(line).ok_or_else(|| format!("no broker in {line}"))?.extract();
        let node = node.parse().expect("a node id");
        compare(leaders, Counted::LedBy(node), "", truth)?;
        if kind == "replica" {
            compare(count, Counted::HostedBy(node), "", truth)?;
        }
        let out_of_sync = if kind != "replica" {
            count
        } else if line.contains('?') {
            "?"
        } else {
            "0"
        };
        compare(out_of_sync, Counted::OutOfSyncOn(node), "", truth)?;
    }
    Ok(())
}

fn lists(frame: &Frame, truth: &Truth) -> Result<(), String> {
    for row in frame.rows("LEADERS") {
        let node = row["ID"].parse().expect("a node id");
        let columns = [
            ("LEADERS", Counted::LedBy(node)),
            ("REPLICAS", Counted::HostedBy(node)),
            ("NOT-IN-ISR", Counted::OutOfSyncOn(node)),
            ("PREFERRED", Counted::Preferring(node)),
        ];
        cells(&row, &columns, "", truth)?;
    }

    for row in frame.rows("PARTS") {
        let columns = [
            ("PARTS", Counted::All),
            ("URP", Counted::UnderReplicated),
            ("<MIN", Counted::Unwritable),
            ("OFFLINE", Counted::Offline),
            ("NOT-PREF", Counted::NotPreferred),
        ];
        cells(&row, &columns, row["TOPIC"], truth)?;
    }
    Ok(())
}

/// Checks those of the columns that the screen has room for.
fn cells(row: &TableRow<'_>, columns: &[(&str, Counted)], prefix: &str, truth: &Truth) -> Result<(), String> {
    for (heading, counted) in columns {
        if let Some(drawn) = row.get(heading) {
            compare(drawn, *counted, prefix, truth)?;
        }
    }
    Ok(())
}

/// Checks that nothing is drawn that only an active controller can report.
fn lost_quorum(frame: &Frame) -> Result<(), String> {
    for (table, heading) in [("FETCH-AGE", "LAG"), ("METADATA-LAG", "METADATA-LAG")] {
        for row in frame.rows(table) {
            require(row[heading] == "?", || format!("a lag without a controller in {row:?}"))?;
        }
    }
    let has_rate = frame.lines().any(|line| line.contains("high watermark") && line.contains("/s"));
    require(!has_rate, || "the high watermark has a rate without a controller".to_owned())
}

fn broker_pane(pane: &Pane, node: u64, truth: &Truth) -> Result<(), String> {
    let load = [Counted::LedBy, Counted::Preferring, Counted::HostedBy, Counted::OutOfSyncOn];
    counts_in(pane, &LOAD, &load.map(|counted| counted(node)), truth)?;

    if truth.running.contains(&node) {
        let effects = [Counted::MovedWithout, Counted::BelowMinWithout, Counted::OfflineWithout];
        counts_in(pane, &PREDICTED, &effects.map(|counted| counted(node)), truth)
    } else {
        counts_in(pane, &ACTUAL, &[Counted::OutOfSyncOn(node), Counted::BelowMin, Counted::Offline], truth)
    }
}

fn counts_in(pane: &Pane, sentence: &Regex, kinds: &[Counted], truth: &Truth) -> Result<(), String> {
    let text = pane.text();
    let found = sentence.captures(&text).ok_or_else(|| format!("{} lacks {sentence}", pane.title))?;
    (1..).zip(kinds).try_for_each(|(group, counted)| compare(&found[group], *counted, "", truth))
}

fn partition_pane(pane: &Pane, truth: &Truth) -> Result<(), String> {
    let name = &pane.title;
    min_isr(&pane.word_after("min.isr")?, name, truth)?;

    let rows = pane.rows("IN-ISR");
    require(rows.len() == truth.partitions[name].replicas.len(), || format!("{name} lacks replicas"))?;
    for row in rows {
        let node = row["ID"].parse().expect("a node id");
        let out_of_sync = row["IN-ISR"].replace("yes", "0").replace("NO !", "1");
        compare(&out_of_sync, Counted::OutOfSyncOn(node), name, truth)?;
    }
    Ok(())
}
