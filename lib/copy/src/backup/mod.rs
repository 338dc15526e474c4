//! Copies a cluster's topics into an archive. An existing file is continued after its last complete frame.

mod chain;
mod copied_keys;
mod deleted;
mod earlier;
mod previous;
mod verify;

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use kr_client::admin::TopicPartition;
use kr_ops::error::{Kind, OpsError};
use kr_ops::observer::{Event, Observer, warn_each};
use kr_ops::report::Report;
use kr_os::lock::{LockedFile, truncate};
use kr_os::private_file::{ExistingFile, open_private};

pub use self::previous::find_previous;
use self::previous::has_content;
use crate::archive::{Archive, EndMark, Frame, FrameWriter, RunFailure};
use crate::contents::{Contents, Ranges};
use crate::convert::Purpose;
use crate::problems::Affected;
use crate::reader::ReadStep;
use crate::schemas::SchemaCopy;
use crate::source::Source;
use crate::tally::{Tally, TopicCopy};

/// Files of a copy into an archive.
#[derive(Clone, Copy, Debug)]
pub struct ArchivePaths<'a> {
    /// File to write or continue; `None` for a stream.
    pub path: Option<&'a Path>,
    /// File of the backup before, against which gaps are checked.
    pub previous: Option<&'a Path>,
}

/// Planned copy into an archive.
pub struct ArchiveCopy {
    source: Source,
    /// Path of the archive; `None` for a stream.
    path: Option<PathBuf>,
    /// Archive of earlier runs.
    earlier: Option<Archive>,
    ranges: Ranges,
    /// Partitions in which the earlier runs have values of keys that the source has deleted.
    with_deleted_keys: BTreeSet<TopicPartition>,
    tally: Tally,
    /// Lock of the file, from the moment at which it is first read or written.
    lock: Option<LockedFile>,
    /// File that this run has written.
    written: Option<File>,
}

impl ArchiveCopy {
    /// Plans the copy into a file, or into a stream if there is no path. A file with content is locked, checked and
    /// continued. Changes nothing.
    pub async fn plan(
        mut source: Source,
        ArchivePaths { path, previous }: ArchivePaths<'_>,
        observer: &mut dyn Observer,
    ) -> Result<Self, OpsError> {
        path.map_or(Ok(()), check_place)?;
        let earlier = match path.filter(|path| has_content(path)) {
            Some(path) => Some(earlier::open(path, &source, observer).await?),
            None => None,
        };

        let tally = source.start_tally(observer);
        source.contents.drop_other_offsets();
        if let Some(mut schemas) = source.schemas.take() {
            for name in source.contents.topics.keys() {
                schemas.load_topic(name).await?;
            }
            source.converter.schemas = Some(SchemaCopy::new(schemas, None));
        }

        let mut copy = Self {
            ranges: source.contents.ranges(),
            source,
            path: path.map(Path::to_owned),
            earlier: None,
            with_deleted_keys: BTreeSet::new(),
            tally,
            lock: None,
            written: None,
        };

        let mut unknown: Vec<_> = copy.ranges.keys().cloned().collect();
        if let Some((mut earlier, lock)) = earlier {
            copy.lock = Some(lock);
            unknown = copy.follow_earlier_runs(&mut earlier, observer).await;
            copy.warn_of_excluded_configs(&earlier, observer);
            copy.find_deleted_topics(&earlier).await?;
            copy.read_copied_keys(&earlier).await?;
            copy.find_missed_tombstones(&earlier, observer).await?;
            copy.earlier = Some(earlier);
        }
        if let Some(previous) = previous
            && (copy.earlier.is_none() || !unknown.is_empty())
        {
            copy.follow_previous_file(previous, unknown, observer).await?;
        } else if let Some(missing) = previous.filter(|previous| !previous.exists()) {
            let name = missing.display();
            warn_each(
                observer,
                [format!("the previous archive {name} does not exist; only a new archive needs it")],
            );
        }
        copy.forget_unselected_topics();
        copy.source.warn_of_unchecked_offsets(observer);

        copy.count_topics();
        Ok(copy)
    }

    fn count_topics(&mut self) {
        let contents = &self.source.contents;
        let is_stored = |name| {
            self.earlier.as_ref().is_some_and(|earlier| earlier.runs.contents.topics.contains_key(name))
        };
        self.tally
            .add_topics(contents, contents.topics.keys().map(|name| (&**name, &**name, !is_stored(name))));
        for (name, topic) in &contents.topics {
            if let Some(failure) = topic.missing_configs(name) {
                self.tally.problems.push_for(Affected::Topic(name.clone()), failure);
            }
        }
        self.tally.estimate(&self.ranges);
    }

    /// Returns the planned or copied topics, with all failures so far.
    pub fn report(&self) -> Report<TopicCopy> {
        self.tally.report()
    }

    /// Writes the archive. `stream` gets it if there is no path.
    pub async fn run(&mut self, stream: &mut dyn Write, observer: &mut dyn Observer) -> Result<(), OpsError> {
        if self.source.contents.topics.is_empty() {
            return Ok(());
        }
        let Some(path) = self.path.clone() else {
            let written = self.write(stream, observer).await;
            return written.map_err(|error| OpsError::failed("cannot write the archive").caused_by(error));
        };
        let written = async {
            let mut file = open_private(&path, ExistingFile::Keep)?;
            let is_regular = kr_os::file::is_regular(&file);
            match &self.earlier {
                Some(earlier) => truncate(&file, earlier.length)?,
                None if is_regular => {
                    self.lock = LockedFile::try_lock(file.try_clone()?)?;
                    if self.lock.is_none() || file.metadata()?.len() > 0 {
                        return Err(io::Error::other("another process is writing it"));
                    }
                }
                None => {}
            }
            self.write(&mut file, observer).await?;
            if is_regular { self.written.insert(file).sync_all() } else { Ok(()) }
        };
        let written = written.await;
        written
            .map_err(|error| OpsError::failed(format!("cannot write {}", path.display())).caused_by(error))?;
        self.update_differences(observer).await
    }

    /// Writes one run after the earlier ones: its contents, the schemas and records, and an end mark.
    async fn write(&mut self, output: &mut dyn Write, observer: &mut dyn Observer) -> io::Result<()> {
        let position = self.earlier.as_ref().map_or(0, |earlier| earlier.length);
        let mut frames = FrameWriter { output: BufWriter::new(output), position };
        frames.write(&Frame::Run(self.planned_contents()))?;

        self.tally.begin_copy();
        self.tally.begin_progress("copying", &self.ranges);
        let mut reader = self.source.read(self.ranges.clone(), Purpose::Store).map_err(io::Error::other)?;
        let mut written_schemas = 0;
        loop {
            let step = reader.next().await;
            // Reading can discover schemas. They are written before the records that use them.
            let schemas = reader.converter.schemas.iter().flat_map(|schemas| &schemas.source.stored);
            for schema in schemas.skip(written_schemas) {
                frames.write(&Frame::Schema(schema.clone()))?;
                written_schemas += 1;
            }
            let Some(step) = step else { break };

            // The gap precedes the records after it, so that a killed run cannot hide it.
            if let ReadStep::Gap(gap) = &step {
                frames.write(&Frame::Gaps(vec![gap.clone()]))?;
            }
            if let Some(piece) = self.tally.note(step, observer) {
                for batch in &piece.batches {
                    self.tally.count(&piece.partition, (batch.count(), batch.bytes.len()));
                }
                frames.write(&Frame::Records(piece))?;
                frames.output.flush()?;
            }
        }

        observer.notify(Event::ProgressEnded);
        warn_each(observer, reader.converter.schemas.iter().flat_map(SchemaCopy::warnings));
        if !self.tally.verifies {
            let has_target_registry = false;
            self.source.report_stray_ids(has_target_registry, &mut self.tally, observer).await;
        }

        let deleted_topics = self.source.drop_failures_of_deleted_topics(&mut self.tally, observer).await;
        if !deleted_topics.is_empty() {
            frames.write(&Frame::DeletedTopics(deleted_topics))?;
        }
        frames.write(&Frame::End(self.end_mark()))?;
        frames.output.flush()
    }

    /// Returns the description of this run. Its offsets include a gap at their start, so that a killed run cannot hide it.
    fn planned_contents(&self) -> Contents {
        let mut contents = self.source.contents.clone();
        for (partition, planned) in &self.ranges {
            if let Some(range) = contents.range_mut(partition) {
                range.start = range.start.min(planned.start);
            }
        }
        contents
    }

    /// Returns the end of this run. A topic that the source has deleted is complete, although the run could not find it.
    fn end_mark(&self) -> EndMark {
        let deleted = &self.source.contents.deleted_topics;
        let still_exists = |part: &Affected| !matches!(part, Affected::Topic(name) if deleted.contains(name));

        // A loss is stored in the frame that it belongs to, or a restore finds it again.
        let errors = self.tally.problems.iter().filter(|problem| problem.failure.kind != Kind::Condition);
        let failures = errors.filter(|problem| problem.may_concern(still_exists)).map(|problem| RunFailure {
            description: problem.failure.message.clone(),
            parts: problem.part.clone().map(|part| vec![part]),
        });
        EndMark { failures: failures.collect(), ..EndMark::default() }
    }
}

/// Fails if a path cannot name a file, so that a dry run shows that too.
fn check_place(path: &Path) -> Result<(), OpsError> {
    let directory = path.parent().filter(|directory| !directory.as_os_str().is_empty());
    let problem = if path.is_dir() {
        "it is a directory"
    } else if directory.is_some_and(|directory| matches!(directory.try_exists(), Ok(false))) {
        "its directory does not exist"
    } else {
        return Ok(());
    };
    Err(OpsError::failed(format!("cannot write {}: {problem}", path.display())))
}
