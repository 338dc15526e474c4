//! Finds and opens the file that precedes an archive in a series, such as that of the week before. It is only read.

use std::fs::File;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use kr_ops::error::{Kind, OpsError};
use kr_ops::observer::{Observer, warn_each};
use kr_text::shell::option;

use crate::archive::{Archive, first_run, is_archive};
use crate::contents::Contents;

/// Pairs of digits in a date. The years are few, so that hardly any number of a ticket fits.
const CENTURY: RangeInclusive<u8> = 20..=20;
/// First digits of the seconds since 1970.
const EPOCH: RangeInclusive<u8> = 17..=21;
const YEAR: RangeInclusive<u8> = 25..=49;
const MONTH: RangeInclusive<u8> = 1..=12;
const DAY: RangeInclusive<u8> = 1..=31;

/// Finds the previous file of the archive at `path`, to which `run` is about to be added. Of the archives whose names differ
/// only in their numbers, it is the one that was started last. Times of files would not survive a download.
///
/// A similar name alone makes no series, because dumps are also named after tickets. The run must select its topics with a
/// pattern, or the name must have a date.
pub fn find_previous(
    path: &Path,
    run: &Contents,
    has_pattern: bool,
    observer: &mut dyn Observer,
) -> Option<PathBuf> {
    let own_start_ms = if is_archive(path) { first_run(path)?.started_ms? } else { i64::MAX };

    let mut candidates = Vec::new();
    for other in files_of_series(path)? {
        let Some(first) = first_run(&other) else {
            observer
                .warn(format!("cannot read {}, so it does not count as an earlier backup", other.display()));
            continue;
        };
        let has_same_topics =
            first.has_same_patterns(run) || first.topics.keys().any(|name| run.topics.contains_key(name));
        if has_same_topics && other_origin(&first, run).is_none() && first.started_ms < Some(own_start_ms) {
            candidates.push((first.started_ms, other));
        }
    }
    let (_, newest) = candidates.into_iter().max()?;

    if has_pattern || has_date(path.file_name()?.to_str()?) {
        return Some(newest);
    }
    if !has_content(path) {
        let name = newest.display().to_string();
        observer.warn(format!(
            "did not check for gaps since {name}; add {} if that is the previous backup, or --previous none if not",
            option("--previous", &name)
        ));
    }
    None
}

/// Returns true if a name has a date in a usual form, or the seconds since 1970.
fn has_date(name: &str) -> bool {
    let numbers: Vec<&str> =
        name.split(|c: char| !c.is_ascii_digit()).filter(|part| !part.is_empty()).collect();
    let is_year = |number: &&str| number.len() == "YYYY".len() && number.starts_with("20");
    let is_part_of_year = |number: &&str| number.len() <= "DDD".len();
    // In `27-01-31`, no number is a date by itself.
    let mut joined = numbers.windows(3).map(<[&str]>::concat).filter(|digits| digits.len() == "YYMMDD".len());

    (numbers.iter().any(is_year) && numbers.iter().any(|number| number.len() == "MM".len()))
        || numbers.windows(2).any(|pair| is_year(&pair[0]) && is_part_of_year(&pair[1]))
        || numbers.iter().any(|digits| is_date(digits))
        || joined.any(|digits| is_date(&digits))
}

/// Returns true for digits that are a date without separators, possibly with a time.
fn is_date(digits: &str) -> bool {
    let fits = |ranges: &[RangeInclusive<u8>]| {
        let pair = |index: usize| digits.get(2 * index..2 * index + 2)?.parse::<u8>().ok();
        ranges.iter().enumerate().all(|(index, range)| pair(index).is_some_and(|pair| range.contains(&pair)))
    };
    let is_epoch = matches!(digits.len(), 10 | 13) && fits(&[EPOCH]);
    let has_year_first =
        digits.starts_with("20") && (digits.len() >= "YYYYMMDD".len() || fits(&[CENTURY, YEAR, 0..=53]));
    let orders: [&[_]; 5] = [
        &[YEAR, MONTH, DAY],
        &[DAY, MONTH, YEAR],
        &[MONTH, DAY, YEAR],
        &[DAY, MONTH, CENTURY, YEAR],
        &[MONTH, DAY, CENTURY, YEAR],
    ];
    is_epoch || has_year_first || (digits.len().is_multiple_of(2) && orders.into_iter().any(fits))
}

/// Lists the other files in the directory of `path` that have content, and a name that differs only in its numbers.
fn files_of_series(path: &Path) -> Option<Vec<PathBuf>> {
    let own_name = path.file_name()?.to_str()?;
    let entries = path.with_file_name(".").read_dir().ok()?;
    let names = entries.flatten().filter_map(|entry| entry.file_name().into_string().ok());
    let similar = names.filter(|name| name != own_name && without_numbers(name) == without_numbers(own_name));
    Some(similar.map(|name| path.with_file_name(name)).filter(|other| has_content(other)).collect())
}

/// Returns the characters of a name, with one `None` for each number.
fn without_numbers(name: &str) -> Vec<Option<char>> {
    let mut characters: Vec<_> = name.chars().map(|c| (!c.is_ascii_digit()).then_some(c)).collect();
    characters.dedup_by(|a, b| a.is_none() && b.is_none());
    characters
}

/// Returns true for a regular file that is not empty.
pub(super) fn has_content(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| file.is_file() && file.len() > 0)
}

/// Returns the reason why a run cannot follow the stored ones, if they have another cluster or other records.
pub(super) fn other_origin(stored: &Contents, run: &Contents) -> Option<String> {
    if stored.cluster_id != run.cluster_id {
        Some("it has the topics of another cluster".to_owned())
    } else if stored.selection == run.selection {
        None
    } else if stored.selection.is_empty() {
        Some("it was written without --offset, --tail and --where".to_owned())
    } else {
        Some(format!("it was written with {}", stored.selection))
    }
}

/// Reads the previous file. Damage is only a warning, because a new backup is then needed all the more.
pub(super) async fn open(
    path: &Path,
    run: &Contents,
    observer: &mut dyn Observer,
) -> Result<Archive, OpsError> {
    const HINT: &str = "name another file with --previous, or start a new chain with --previous none";

    let name = path.display().to_string();
    let file = File::open(path)
        .map_err(|error| OpsError::usage(format!("cannot read {name}")).caused_by(error).hint(HINT))?;
    if let Some(reason) = first_run(path).and_then(|first| other_origin(&first, run)) {
        return Err(
            OpsError::new(Kind::Refused, format!("cannot continue after {name}: {reason}")).hint(HINT)
        );
    }

    let archive = Archive::salvage(file, &name, observer).await.map_err(|error| error.hint(HINT))?;
    observer.status(format!("the previous backup is {name}"));
    warn_each(observer, archive.damage().into_iter().map(|failure| failure.message));
    Ok(archive)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_dates_are_told_from_numbers_of_tickets() {
        let dates = "1798761600 1798761600123 270131 2701310230 2027-031 2027031 202701 2027-W04 2027-1-5 20270131T0230 31-01-2027 27-01-31 31.01.27 01312027";
        for date in dates.split(' ') {
            assert!(has_date(&format!("s3-orders-{date}.kra")), "{date}");
        }
        for ticket in ["7", "2030", "4711", "20311", "123456", "INC0012345", "1.2.3", "48213977"] {
            assert!(!has_date(&format!("s3-orders-{ticket}.kra")), "{ticket}");
        }
    }
}
