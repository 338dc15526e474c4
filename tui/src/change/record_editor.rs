//! State of the editor in which a record is written or corrected. [`kr_records::draft`] converts its texts.

use std::sync::Arc;

use kr_monitor::recording::input::{Key, KeyCode};
use kr_ops::keys::KeySearchProgress;
use kr_ops::resend::write::{DeadLetter, RecordWrite, SourceRecord};
use kr_records::display::FoundRecord;
use kr_records::draft::{Comparison, Draft, DraftPart, EditedRecord};

use super::text_area::TextArea;

/// Key that opens a text in `$EDITOR`.
pub const EXTERNAL_EDITOR_KEY: Key = Key { code: KeyCode::Char('e'), ctrl: true, alt: false };

/// Start of an edit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DraftSource {
    /// Sample of the schemas of a topic. The selected record tells which schema or Protobuf message the topic has.
    Sample(Arc<str>, Option<Arc<FoundRecord>>),
    /// Record as the pattern for a new one in its topic.
    Copy(Arc<FoundRecord>),
    /// Record to correct. A dead letter goes to its origin.
    Correction(Arc<FoundRecord>),
}

/// Newest record of the edited key, which the edit would replace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewestRecord {
    /// The record.
    pub found: Arc<FoundRecord>,
    /// Its texts.
    pub draft: Draft,
    /// Differences between it and the edit.
    pub comparison: Comparison,
}

/// Way to discard the changes, which the user confirms by pressing its key again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Leaving {
    /// Esc closes the editor.
    Close,
    /// Ctrl-C quits.
    Quit,
}

/// Record that is being edited.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordEditor {
    /// Start of the edit.
    pub source: DraftSource,
    /// Record before the edit, with its schemas.
    pub draft: Arc<Draft>,
    /// Dead letter that is corrected.
    pub letter: Option<DeadLetter>,
    /// Stored record with which the draft starts, for the review.
    pub start: SourceRecord,
    /// Texts in the order of [`DraftPart::ALL`].
    pub texts: [TextArea; 3],
    /// Part that receives the keys.
    pub focus: DraftPart,
    /// Reason why the record was not sent; may have several lines.
    pub error: Option<String>,
    /// Result of the edit, for the preview.
    pub edited: Option<Arc<EditedRecord>>,
    /// Progress of the search for the key, which precedes the preview.
    pub search: Option<KeySearchProgress>,
    /// Result of that search, if the record replaces another one.
    pub newest: Option<Arc<NewestRecord>>,
    /// Question that the last key has caused.
    pub leaving: Option<Leaving>,
}

impl RecordEditor {
    /// Starts an edit in the value.
    pub fn new(source: DraftSource, draft: Draft, letter: Option<DeadLetter>) -> Self {
        let texts = DraftPart::ALL.map(|part| TextArea::new(draft.text(part), usize::MAX));
        let start = match &source {
            DraftSource::Sample(..) => SourceRecord::default(),
            DraftSource::Copy(found) | DraftSource::Correction(found) => {
                SourceRecord::new(found, draft.start())
            }
        };
        Self {
            source,
            start,
            draft: Arc::new(draft),
            letter,
            texts,
            focus: DraftPart::Value,
            error: None,
            edited: None,
            search: None,
            newest: None,
            leaving: None,
        }
    }

    /// Returns the title of the window.
    pub fn title(&self) -> String {
        let topic = self.draft.topic();
        match &self.source {
            DraftSource::Sample(..) | DraftSource::Copy(_) => format!("Write a record to {topic}"),
            DraftSource::Correction(record) => {
                format!(
                    "Edit offset {} of {}-{} and send it to {topic}",
                    record.offset, record.topic, record.partition
                )
            }
        }
    }

    /// Returns the text that receives the keys.
    pub fn input(&mut self) -> &mut TextArea {
        &mut self.texts[self.focus as usize]
    }

    /// Moves the focus to a later or earlier part.
    pub fn move_focus(&mut self, by: isize) {
        let count = DraftPart::ALL.len();
        self.focus = DraftPart::ALL[(self.focus as usize + count).saturating_add_signed(by) % count];
    }

    /// Returns true if the user has changed a text.
    pub fn is_changed(&self) -> bool {
        DraftPart::ALL.into_iter().zip(&self.texts).any(|(part, area)| area.text() != self.draft.text(part))
    }

    /// Returns true if the record would undo newer changes of its key, and the edit can be applied to the newest record.
    pub fn can_rebase(&self) -> bool {
        let comparison = self.newest.as_ref().map(|newest| &newest.comparison);
        comparison.is_some_and(|comparison| !comparison.reverted.is_empty() && comparison.rebased.is_ok())
    }

    /// Returns the editor for the newest record of the key, with the user's changes.
    pub fn rebased(&self) -> Option<Self> {
        let NewestRecord { found, draft, comparison } = self.newest.as_deref()?;
        let newest =
            Self::new(DraftSource::Correction(Arc::clone(found)), draft.clone(), self.letter.clone());
        let texts = comparison.rebased.clone().ok()?.map(|text| TextArea::new(text, usize::MAX));
        // The changed fields can come from an aborted record.
        let start = SourceRecord { transaction: self.start.transaction, ..newest.start };
        Some(Self { texts, start, ..newest })
    }

    /// Returns the record. If a text is invalid, it gets the focus and the editor gets an error.
    pub fn finish(&mut self) -> Option<RecordWrite> {
        match self.draft.finish(self.texts.each_ref().map(TextArea::text)) {
            Ok(edited) => {
                let record = edited.record.clone();
                let version = if record.key == self.draft.start().key { self.start.version } else { None };
                let source = SourceRecord { version, ..self.start };
                let write = RecordWrite { record, letter: self.letter.clone(), source, placement: None };
                self.newest = None;
                self.edited = Some(Arc::new(edited));
                self.error = None;
                Some(write)
            }
            Err((part, error)) => {
                self.focus = part;
                self.error = Some(error);
                None
            }
        }
    }
}
