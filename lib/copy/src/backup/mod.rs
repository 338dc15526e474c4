//! Copies a cluster's topics into an archive. An existing file is continued after its last complete frame.

mod verify;

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use kr_client::private_file::{ExistingFile, open_private};
use kr_ops::error::{Kind, OpsError};
use kr_ops::observer::{Event, Observer, warn_each};
use kr_ops::report::{Failure, Report};

use crate::archive::{Archive, EndMark, Frame, FrameWriter};
use crate::contents::{Contents, Ranges};
use crate::convert::Purpose;
use crate::reader::ReadStep;
use crate::schemas::SchemaCopy;
use crate::source::Source;
use crate::tally::{Tally, TopicCopy};

/// Planned copy into an archive.
pub struct ArchiveCopy {
    source: Source,
    /// Path of the archive; `None` for a stream.
    path: Option<PathBuf>,
    /// Archive of earlier runs, whose file is locked.
    earlier: Option<Archive>,
    ranges: Ranges,
    tally: Tally,
    /// File that this run has written. A new one stays locked through it.
    written: Option<File>,
}

impl ArchiveCopy {
    /// Plans the copy into a file, or into a stream if there is no path. Changes nothing.
    pub async fn plan(
        mut source: Source,
        path: Option<&Path>,
        observer: &mut dyn Observer,
    ) -> Result<Self, OpsError> {
        let earlier =
            match path.filter(|path| path.metadata().is_ok_and(|file| file.is_file() && file.len() > 0)) {
                Some(path) => Some(open_earlier(path, &source, observer).await?),
                None => None,
            };
        let mut tally = source.start_tally(observer);
        let stored = earlier.as_ref().map(|archive| &archive.contents);
        source.contents.topics.retain(|name, topic| {
            let is_same =
                stored.and_then(|stored| stored.topics.get(name)).is_none_or(|old| old.id == topic.id);
            let message =
                format!("the archive has an earlier topic \"{name}\", which was deleted and created again");
            tally.failures.extend(
                (!is_same).then(|| Failure::new("OTHER_TOPIC", name, message).hint("use a new file")),
            );
            is_same
        });
        source.contents.drop_other_offsets();
        let mut ranges = source.contents.ranges();
        for (partition, copied) in stored.map(|stored| stored.ranges()).unwrap_or_default() {
            let Some(range) = ranges.get_mut(&partition) else { continue };
            range.start = source.continue_at(range, copied.end);
            let epoch = stored.and_then(|stored| stored.leader_epoch(&partition));
            if let Err(failure) = source.check_kept(&partition, copied.end, epoch).await {
                // The archive keeps the earlier epoch, so that the next run finds the loss too.
                if let Some(topic) = source.contents.topics.get_mut(&*partition.topic) {
                    topic.leader_epochs.remove(&partition.partition.0);
                }
                range.end = range.start;
                tally.fail(partition, failure);
            }
        }
        if let Some(mut schemas) = source.schemas.take() {
            for name in source.contents.topics.keys() {
                schemas.load_topic(name).await?;
            }
            source.converter.schemas = Some(SchemaCopy::new(schemas, None));
        }
        for (name, topic) in &source.contents.topics {
            tally.add_topic(
                &source.contents,
                name,
                name,
                stored.is_none_or(|stored| !stored.topics.contains_key(name)),
            );
            tally.failures.extend(topic.missing_configs(name));
        }
        tally.estimate(&ranges);
        Ok(Self { source, path: path.map(Path::to_owned), earlier, ranges, tally, written: None })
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
            let mut file = open_private(&path, ExistingFile::Append)?;
            let is_regular = file.metadata()?.is_file();
            match &self.earlier {
                Some(earlier) => file.set_len(earlier.length)?,
                None if is_regular && (file.try_lock().is_err() || file.metadata()?.len() > 0) => {
                    return Err(io::Error::other("another process is writing it"));
                }
                None => {}
            }
            self.write(&mut file, observer).await?;
            if is_regular { self.written.insert(file).sync_all() } else { Ok(()) }
        };
        let written = written.await;
        written
            .map_err(|error| OpsError::failed(format!("cannot write {}", path.display())).caused_by(error))?;
        self.find_lost_tombstones(observer).await
    }

    async fn write(&mut self, output: &mut dyn Write, observer: &mut dyn Observer) -> io::Result<()> {
        let position = self.earlier.as_ref().map_or(0, |earlier| earlier.length);
        let mut frames = FrameWriter { output: BufWriter::new(output), position };
        frames.write(&Frame::Contents(self.source.contents.clone()))?;
        let Contents { cluster_id, selection, .. } = self.source.contents.clone();
        let origin = Contents { cluster_id, selection, ..Contents::default() };
        self.tally.begin_copy();
        self.tally.begin_progress("copying", &self.ranges);
        let mut reader = self.source.read(self.ranges.clone(), Purpose::Store).map_err(io::Error::other)?;
        let mut written_schemas = 0;
        loop {
            let step = reader.next().await;
            let schemas = reader.converter.schemas.iter().flat_map(|schemas| &schemas.source.stored);
            for schema in schemas.skip(written_schemas) {
                frames.write(&Frame::Schema(schema.clone()))?;
                written_schemas += 1;
            }
            let Some(step) = step else { break };
            // The gap precedes the records after it, so that a killed run cannot hide it.
            if let ReadStep::Gap(partition, offsets) = &step {
                let gaps = vec![(partition.topic.to_string(), partition.partition.0, offsets.clone())];
                frames.write(&Frame::Contents(Contents { gaps, ..origin.clone() }))?;
            }
            if let Some(piece) = self.tally.note(step, observer) {
                piece
                    .batches
                    .iter()
                    .for_each(|batch| self.tally.count(&piece.partition, (batch.count(), batch.bytes.len())));
                frames.write(&Frame::Records(piece))?;
                frames.output.flush()?;
            }
        }
        observer.notify(Event::ProgressEnded);
        warn_each(observer, reader.converter.schemas.iter().flat_map(SchemaCopy::warnings));
        if !self.tally.verifies {
            self.source.report_stray_ids(false, &mut self.tally, observer).await;
        }
        let failures = self.tally.failures.iter().filter(|failure| failure.kind != Kind::Condition);
        let failures = failures.map(|failure| failure.message.clone()).collect();
        frames.write(&Frame::End(EndMark { failures, ..EndMark::default() }))?;
        frames.output.flush()
    }
}

/// Locks and checks an archive that this copy continues.
async fn open_earlier(
    path: &Path,
    source: &Source,
    observer: &mut dyn Observer,
) -> Result<Archive, OpsError> {
    let name = path.display().to_string();
    let file =
        File::open(path).map_err(|error| OpsError::failed(format!("cannot read {name}")).caused_by(error))?;
    let refused = |why: &str| OpsError::new(Kind::Refused, format!("did not add to {name}: {why}"));
    file.try_lock().map_err(|_| refused("another process is writing it"))?;
    let archive =
        Archive::new(file, &name).scan(u64::MAX, observer).await.map_err(|error| match error.kind {
            Kind::Usage => refused(&error.message).hint("use a new file"),
            _ => error,
        })?;
    let (stored, wanted) = (&archive.contents, &source.contents);
    let difference = match stored.topics.is_empty() {
        false if stored.cluster_id != wanted.cluster_id => "it has the topics of another cluster".to_owned(),
        false if stored.selection != wanted.selection => match stored.selection.as_str() {
            "" => "it was written without --offset, --tail and --where".to_owned(),
            options => format!("it was written with {options}"),
        },
        _ => return Ok(archive),
    };
    Err(refused(&difference).hint("use a new file"))
}
