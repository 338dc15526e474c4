//! Thread that reads the sources one after the other, and passes their records to [`super::Inputs`].

use std::cell::LazyCell;
use std::io::{self, Read};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use kr_text::file::decode_stream;
use tokio::sync::mpsc;

use super::splitter::{Buffers, Splitter};
use super::{Cut, InputEvent, InputRules, LengthLimit, READ_BYTES, Source, Unreadable};

/// Maximum number of events that wait for those of further files.
const HELD_EVENTS_MAX: usize = 2048;

/// State of the reading thread.
pub(super) struct SourceReader<'a> {
    rules: &'a InputRules,
    limit: LazyCell<usize, LengthLimit>,
    buffers: Buffers,
    outbox: Outbox,
    has_stopped_sending: Arc<AtomicBool>,
}

/// Events for the other thread. Waking it costs more than reading a small file, so those of several files go together.
struct Outbox {
    sender: mpsc::Sender<Vec<InputEvent>>,
    events: Vec<InputEvent>,
    /// Number of bytes that were read for these events.
    bytes: usize,
}

impl Outbox {
    fn is_full(&self) -> bool {
        self.bytes >= READ_BYTES || self.events.len() >= HELD_EVENTS_MAX
    }

    fn flush(&mut self) {
        self.bytes = 0;
        if !self.events.is_empty() {
            // Without a receiver, reading stops before its next step.
            let _ = self.sender.blocking_send(std::mem::take(&mut self.events));
        }
    }
}

impl<'a> SourceReader<'a> {
    /// Reads until the last source ends, or the receiver is closed.
    pub fn read_all(
        sources: Vec<Source>,
        rules: &'a InputRules,
        limit: LengthLimit,
        sender: mpsc::Sender<Vec<InputEvent>>,
        has_stopped_sending: Arc<AtomicBool>,
    ) {
        let outbox = Outbox { sender, events: Vec::new(), bytes: 0 };
        let mut reader = Self {
            rules,
            limit: LazyCell::new(limit),
            buffers: Buffers::default(),
            outbox,
            has_stopped_sending,
        };
        for source in sources {
            if reader.outbox.sender.is_closed() {
                return;
            }

            let file = source.name();
            let name = || file.as_deref().unwrap_or("standard input").to_owned();
            let end = reader.read(source, file.clone()).map_err(|source| Unreadable { name: name(), source });
            reader.outbox.events.push(InputEvent::End(end));
        }
        reader.outbox.flush();
    }

    /// Splits a source into records, until it ends or the receiver is closed.
    fn read(&mut self, source: Source, file: Option<Arc<str>>) -> io::Result<()> {
        // Only a regular file never waits for a writer.
        let can_wait = !matches!(&source, Source::File(path) if path.is_file());
        if can_wait {
            self.outbox.flush();
        }

        let mut recipe = self.rules.recipe.clone();
        let mut reader: Box<dyn Read> = match source {
            Source::Stdin(reader) => reader,
            Source::File(path) => {
                if let Some(part) = recipe.file_key {
                    recipe.key = part.of(&path);
                }
                Box::new(kr_text::file::open(&path)?)
            }
        };
        if self.rules.is_text() {
            reader = decode_stream(reader)?;
        }

        let outbox = &mut self.outbox;
        let mut splitter = Splitter::new(self.rules, recipe, &self.limit, file, &mut self.buffers);
        let mut last_count = 0;
        while !outbox.sender.is_closed() {
            if can_wait || outbox.is_full() {
                outbox.flush();
                splitter.copy_names();
            }
            let bytes = splitter.fill(&mut *reader)?;
            let is_all = bytes == 0;
            outbox.bytes += bytes;
            // Records that will not be produced are only counted and saved, so they need no parsing.
            if self.has_stopped_sending.load(Ordering::Relaxed) {
                outbox.events.extend(splitter.unparsed());
            }

            // Batches have similar sizes, so this usually avoids a reallocation.
            let mut batch = Vec::with_capacity(if is_all { 1 } else { last_count + last_count / 8 });
            batch.extend(std::iter::from_fn(|| splitter.next(is_all)));
            last_count = batch.len();
            if !batch.is_empty() {
                outbox.events.push(InputEvent::Records(batch));
            }

            // After a record whose end is unknown, no further one can be found. Reading continues only to save the rest.
            let has_unsplit_rest = splitter.is_lost() && !matches!(self.rules.cut, Cut::File);
            if has_unsplit_rest {
                outbox.events.push(InputEvent::Unsplit(splitter.unsplit()));
            }
            let must_save_rest = has_unsplit_rest && self.rules.keeps_raw;
            if is_all || (splitter.is_lost() && !must_save_rest) {
                break;
            }
        }
        Ok(())
    }
}
