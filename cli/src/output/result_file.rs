//! The rule for options that write a file: they replace an empty file or an earlier result of the same kind, and no other
//! file.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use flate2::read::MultiGzDecoder;
use kr_migrate::source::dump;
use kr_migrate::{convert, runbook};
use kr_ops::apply::saved::SavedPlan;
use kr_ops::reassign::plan::read_file;

use crate::error::CliError;

/// First line of the reports of checks in Markdown.
pub const CHECKS_HEADING: &str = "# Checks before a migration to KRaft";
/// Root element of the reports of checks in JUnit XML.
pub const CHECKS_ELEMENT: &str = "<testsuites name=\"kr migrate check\"";

/// Most that is read of an existing file. A plan or a checkpoint is smaller, and the other kinds are known by their start.
const READ_BYTES: u64 = 256 << 20;

/// Content of a file that an option writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResultKind {
    /// `kr apply --plan-out`
    SavedPlan,
    /// `kr reassign plan --out`
    Reassignment,
    /// `kr tui --export`
    Page,
    /// `--report` with the results of checks
    Checks,
    /// `--report` with the steps of the runbook that has this title
    Runbook(&'static str),
    /// `kr migrate export --out`
    Dump,
    /// `kr migrate dry-run --out`
    Checkpoint,
}

impl ResultKind {
    /// Returns an error if writing this result would destroy a file with other content. Pipes and devices are accepted.
    pub fn check_replaceable(self, path: &Path) -> Result<(), CliError> {
        if !path.is_file() {
            return Ok(());
        }
        let mut content = Vec::new();
        File::open(path).and_then(|file| file.take(READ_BYTES).read_to_end(&mut content)).map_err(
            |error| {
                CliError::failed(format!("did not replace {}: cannot read it", path.display()))
                    .caused_by(error)
            },
        )?;
        if content.trim_ascii().is_empty() || self.is_kind_of(&content) {
            return Ok(());
        }

        let (noun, option) = self.noun_and_option();
        Err(CliError::usage(format!("did not replace {}: it is not {noun}", path.display()))
            .hint(format!("choose another name for {option}, or delete the file")))
    }

    fn is_kind_of(self, content: &[u8]) -> bool {
        let text = || String::from_utf8_lossy(content);
        match self {
            Self::SavedPlan => serde_json::from_slice::<serde_json::Value>(content)
                .is_ok_and(|plan| plan["kind"] == SavedPlan::KIND),
            Self::Reassignment => read_file(&text()).is_ok(),
            Self::Page => kr_tui::export::is_page(&text()),
            Self::Checks => {
                text().lines().take(2).any(|line| line == CHECKS_HEADING || line.starts_with(CHECKS_ELEMENT))
            }
            Self::Runbook(title) => runbook::title_of(&text()) == Some(title),
            Self::Dump => {
                let mut unpacked = Vec::new();
                let is_packed = MultiGzDecoder::new(content).take(100).read_to_end(&mut unpacked).is_ok();
                let start = if is_packed { &unpacked } else { &content[..content.len().min(100)] };
                String::from_utf8_lossy(start).contains(dump::KIND)
            }
            Self::Checkpoint => convert::is_checkpoint(content),
        }
    }

    fn noun_and_option(self) -> (&'static str, &'static str) {
        match self {
            Self::SavedPlan => ("a saved plan", "--plan-out"),
            Self::Reassignment => ("a reassignment plan", "--out"),
            Self::Page => ("an exported page", "--export"),
            Self::Checks => ("a report of checks", "--report"),
            Self::Runbook(_) => ("an earlier version of this plan", "--report"),
            Self::Dump => ("an export of ZooKeeper", "--out"),
            Self::Checkpoint => ("the records of a dry run", "--out"),
        }
    }
}
