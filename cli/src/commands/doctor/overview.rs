//! Output of `kr doctor` for people: each cause once, and one row for each check with other findings.

use super::rows::FindingRow;
use crate::commands::prelude::*;
use crate::output::rows::cause::{self, CauseRow};

/// Number of findings of one check that get a row each.
const ROWS_MAX: usize = 3;

/// Causes and all findings.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Overview {
    pub(super) causes: Vec<CauseRow>,
    pub(super) findings: Vec<FindingRow>,
}

impl Item for Overview {
    const KIND: &'static str = FindingRow::KIND;

    fn write(items: &[Self], page: &mut Page) {
        for Self { causes, findings } in items {
            cause::write_first(causes, page);

            let unexplained: Vec<&FindingRow> =
                findings.iter().filter(|finding| finding.cause.is_none()).collect();
            let by_check = unexplained.chunk_by(|one, other| one.check == other.check);
            if causes.is_empty() {
                let rows: Vec<FindingRow> = by_check.flat_map(rows_of_check).collect();
                FindingRow::write(&rows, page);
                let shows_every_finding = rows.len() == findings.len();
                if shows_every_finding {
                    continue;
                }
            } else if !unexplained.is_empty() {
                page.heading("Other findings");
                by_check.for_each(|alike| page.line(&line_of_check(alike)));
            }

            page.gap();
            page.line("list every finding with `kr doctor --all`");
        }
    }

    fn name(&self) -> String {
        String::new()
    }
}

/// Returns a row for each finding of a check, or a single row if there are many.
fn rows_of_check(alike: &[&FindingRow]) -> Vec<FindingRow> {
    if alike.len() <= ROWS_MAX {
        return alike.iter().copied().cloned().collect();
    }
    vec![FindingRow { target: targets(alike), ..alike[0].clone() }]
}

/// Returns one line for all findings of a check.
fn line_of_check(alike: &[&FindingRow]) -> String {
    let first = alike[0];
    let severity = first.severity.severity().short_name();
    format!("{}  {severity:<7}  {}: {}", first.check, first.title, targets(alike))
}

fn targets(alike: &[&FindingRow]) -> String {
    match alike.len() {
        1 => alike[0].target.clone(),
        count => format!("{} and {} more", alike[0].target, count - 1),
    }
}
