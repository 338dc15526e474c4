//! Compares the groups in a frame with the records that the test wrote and the offsets that it committed.

use super::frame::{Frame, Page, Pane, TableRow, require, shows_count};
use super::workload::{LAGGING_GROUP, Workload};

/// Checks every table and pane of groups. A value may be unknown if `allows_unknown` is set, but is never wrong.
pub fn check(frame: &Frame, workload: &Workload, allows_unknown: bool) -> Result<(), String> {
    let rows = frame.rows("GROUP");
    for row in &rows {
        group_row(row, workload, allows_unknown)?;
    }
    if !frame.shows(Page::Groups) {
        return Ok(());
    }
    require(allows_unknown || rows.len() == workload.lags.len(), || "groups are missing".to_owned())?;

    for pane in &frame.panes {
        let Some(lag) = workload.lags.get(pane.title.as_str()) else { continue };
        let total = pane.word_after("lag").unwrap_or_else(|_| "?".to_owned());
        // On a small screen, the partitions have no pane of their own, and may be out of sight.
        let partitions = frame.panes.iter().find(|pane| pane.title.starts_with("Partitions:"));
        for drawn in partitions.map(sum_of_lags).into_iter().chain([total]) {
            let is_true = shows_count(&drawn, *lag, allows_unknown);
            require(is_true, || format!("the details of {} have lag {drawn}, not {lag}", pane.title))?;
        }
    }
    Ok(())
}

fn group_row(row: &TableRow<'_>, workload: &Workload, allows_unknown: bool) -> Result<(), String> {
    let lag = *workload.lags.get(row["GROUP"]).ok_or_else(|| format!("no such group: {row:?}"))?;
    let drawn = row.get("LAG").unwrap_or_else(|| &row["LAG IN TOPIC"]);
    require(shows_count(drawn, lag, allows_unknown), || format!("the lag is {lag}: {row:?}"))?;

    // A fault can remove the member.
    let may_have_member = workload.member.is_some() && row["GROUP"] == LAGGING_GROUP;
    let are_members_true =
        row.get("MEMBERS").is_none_or(|drawn| shows_count(drawn, 0, allows_unknown) || may_have_member);
    require(are_members_true, || format!("wrong members in {row:?}"))?;

    let is_harmless = matches!(row.get("STATUS"), Some(&("caught up" | "empty")));
    require(!(is_harmless && lag > 0), || format!("wrong status in {row:?}"))
}

/// Returns the sum of the lags in the table of a group's partitions, or `?` if one is unknown.
fn sum_of_lags(partitions: &Pane) -> String {
    let rows = partitions.rows("OWNER");
    match rows.iter().map(|row| row["LAG"].parse::<usize>()).sum::<Result<usize, _>>() {
        Ok(sum) if !rows.is_empty() => sum.to_string(),
        _ => "?".to_owned(),
    }
}
