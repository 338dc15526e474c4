//! Recovers the operator's Compose file without the migration, after the scripts have put the file of a phase in its place.
//!
//! Everything is generated from that original. Edits that the operator makes during the migration are carried over to it.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};

use kr_text::settings_file::{ComposeDocument, Service};
use similar::{Algorithm, ChangeTag, DiffOp, DiffTag, TextDiff, capture_diff_slices};

use super::READ_FILE;
use super::phase_file::{heading, phase_file_path};
use crate::config::Stage;

/// An edit concerns what the files of the folder decide.
#[derive(Debug, thiserror::Error)]
#[error("{} has edits of a node's variables, or in the lines that the migration has written", file.display())]
pub struct EditConflict {
    /// The operator's file.
    pub file: PathBuf,
    /// The file of its phase in the folder.
    pub unedited: PathBuf,
}

/// Returns the phase that the heading of a file names.
fn stage_of(text: &str) -> Option<Stage> {
    Stage::ALL.into_iter().find(|stage| text.lines().any(|line| line == heading(*stage)))
}

fn read(path: &Path) -> Option<String> {
    kr_text::file::read(path).ok()
}

/// Returns true if the scripts of a folder replace a Compose file, but it is not that of a phase.
pub fn lacks_phase(file: &Path, folder: &Path) -> bool {
    let has_phase = |path: &Path| read(path).is_some_and(|text| stage_of(&text).is_some());
    has_phase(&folder.join(phase_file_path(Stage::Controllers))) && !has_phase(file)
}

/// Returns the text without the migration, or `None` if the file is not that of a phase of this folder.
///
/// # Errors
/// The operator has edited a controller, or the variables of a node.
pub fn original_text(document: &ComposeDocument, folder: &Path) -> Result<Option<String>, EditConflict> {
    let edited = &document.text;
    let of_stage = |stage| read(&folder.join(phase_file_path(stage)));
    let Some(stage) = stage_of(edited) else { return Ok(None) };
    let [Some(of_phase), Some(original), Some(last)] =
        [stage, Stage::Rollback, Stage::Finalize].map(of_stage)
    else {
        return Ok(None);
    };

    // The file descends from the one that a script has installed, or from the one that `prepare` has read since.
    let known = read(&folder.join(READ_FILE)).filter(|known| stage_of(known) == Some(stage));
    let base =
        known.filter(|known| distance(known, edited) <= distance(&of_phase, edited)).unwrap_or(of_phase);
    if base == *edited {
        return Ok(Some(original));
    }

    let changed = |before: &str, after: &str| {
        changed_services(document, before, after, |one, other| one.written == other.written)
    };
    let with_other_variables = |before: &str, after: &str| {
        changed_services(document, before, after, |one, other| one.variables == other.variables)
    };
    let nodes = with_other_variables(&original, &last).unwrap_or_default();
    let keeps_nodes = with_other_variables(&base, edited).is_some_and(|names| names.is_disjoint(&nodes));

    match carry_over(&base, edited, &original) {
        // A line at the end of a controller would otherwise join the service above it.
        Some(merged) if keeps_nodes && changed(&base, edited) == changed(&original, &merged) => {
            Ok(Some(merged))
        }
        _ => Err(EditConflict { file: document.path.clone(), unedited: folder.join(phase_file_path(stage)) }),
    }
}

/// Returns the number of lines in which two texts differ.
fn distance(one: &str, other: &str) -> usize {
    TextDiff::from_lines(one, other)
        .iter_all_changes()
        .filter(|change| change.tag() != ChangeTag::Equal)
        .count()
}

/// Returns the services in which two texts differ, or `None` if one is invalid.
fn changed_services(
    document: &ComposeDocument,
    before: &str,
    after: &str,
    is_same: fn(&Service, &Service) -> bool,
) -> Option<BTreeSet<String>> {
    let (before, after) =
        (document.services_with_text(before).ok()?, document.services_with_text(after).ok()?);
    let is_in = |all: &[Service], one: &Service| {
        all.iter().any(|other| other.name == one.name && is_same(one, other))
    };
    let changed =
        before.iter().chain(&after).filter(|service| !is_in(&before, service) || !is_in(&after, service));
    Some(changed.map(|service| service.name.clone()).collect())
}

/// Makes the edits from `base` to `edited` in `other`. Returns `None` if one concerns lines that `other` lacks.
fn carry_over(base: &str, edited: &str, other: &str) -> Option<String> {
    let [base, edited, other] = [base, edited, other].map(|text| Vec::from_iter(text.lines()));
    let mut shared = capture_diff_slices(Algorithm::Patience, &base, &other);
    shared.retain(|operation| operation.tag() == DiffTag::Equal);

    let mut merged = other.clone();
    let edits = capture_diff_slices(Algorithm::Patience, &base, &edited);
    for edit in edits.iter().rev().filter(|edit| edit.tag() != DiffTag::Equal) {
        let is_appended = edit.old_range().start == base.len();
        let lines =
            if is_appended { other.len()..other.len() } else { position_in(&shared, edit.old_range())? };
        merged.splice(lines, edited[edit.new_range()].iter().copied());
    }
    Some(merged.iter().flat_map(|line| [line, "\n"]).collect())
}

/// Returns the new position of lines that are inside a block of unchanged ones. New lines follow the nearest block above them.
fn position_in(blocks: &[DiffOp], lines: Range<usize>) -> Option<Range<usize>> {
    let Some(block) = blocks.iter().rfind(|block| block.old_range().start <= lines.start) else {
        return lines.is_empty().then_some(0..0);
    };
    let (old, new) = (block.old_range(), block.new_range());
    let moved = |line: usize| new.start + (line.min(old.end) - old.start);
    (lines.is_empty() || lines.end <= old.end).then(|| moved(lines.start)..moved(lines.end))
}
