//! Reads the file of `--waivers`: accepted findings by check and subject, with a reason and an optional end date.

use std::path::Path;

use glob::Pattern;
use jiff::ZonedDateTime;
use jiff::civil::Date;
use kr_migrate::checks::{self, Waiver};
use kr_migrate::phase::PROGRESS_CHECKS;
use kr_ops::error::Kind;
use serde::Deserialize;
use toml_edit::Datetime;

use crate::context::Context;
use crate::error::CliError;

/// File of waivers.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct WaiverFile {
    #[serde(default, rename = "waiver")]
    waivers: Vec<WaiverEntry>,
}

/// Single waiver.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct WaiverEntry {
    /// Id of the check.
    id: String,
    /// Pattern of the subjects with `*` and `?` as in a shell; by default all.
    subject: Option<String>,
    /// Reason.
    reason: String,
    /// Last valid day.
    until: Option<Datetime>,
}

/// Returns the waivers of a file that are in effect, and warns about the expired ones.
///
/// Returns a configuration error if the file is unreadable or invalid.
pub(super) fn read(path: &Path, context: &mut Context) -> Result<Vec<Waiver>, CliError> {
    let wrong =
        |why: String| CliError::new(Kind::Config, format!("cannot use waivers of {}: {why}", path.display()));
    let text = kr_text::file::read_toml(path)
        .map_err(|error| wrong("cannot be read".to_owned()).caused_by(error))?;
    let file: WaiverFile =
        toml_edit::de::from_str(&text).map_err(|error| wrong(error.message().to_owned()))?;

    let mut waivers = Vec::new();
    let today = ZonedDateTime::now().date();
    for entry in file.waivers {
        let id = &entry.id;
        if PROGRESS_CHECKS.iter().any(|check| check.id.eq_ignore_ascii_case(id)) {
            let error = wrong(format!("{id} is a condition of a running migration and cannot be waived"));
            return Err(error.hint("waive the finding that causes it; see `kr migrate check`"));
        }
        let Some(check) = checks::all().find(|check| check.id.eq_ignore_ascii_case(id)) else {
            return Err(
                wrong(format!("unknown check {id}")).hint("list the checks with `kr migrate check --list`")
            );
        };
        if entry.reason.trim().is_empty() {
            return Err(wrong(format!("the waiver of {id} has no reason")));
        }

        let parse = |subject: &str| {
            Pattern::new(subject)
                .map_err(|error| wrong(format!("{subject:?} is not a valid pattern")).caused_by(error))
        };
        let subject = entry.subject.as_deref().map(parse).transpose()?;
        match entry.last_day().filter(|last| *last < today) {
            Some(last) => context.warning(format!("the waiver of {id} expired on {last}")),
            None => waivers.push(Waiver { check: check.id, subject, reason: entry.reason }),
        }
    }
    Ok(waivers)
}

impl WaiverEntry {
    fn last_day(&self) -> Option<Date> {
        let date = self.until.as_ref()?.date?;
        let year = i16::try_from(date.year).ok()?;
        let month = i8::try_from(date.month).ok()?;
        let day = i8::try_from(date.day).ok()?;
        Date::new(year, month, day).ok()
    }
}
