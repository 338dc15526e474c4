//! Reads the metadata log from its files or from the controllers, and follows it from poll to poll.

use std::path::PathBuf;
use std::time::Duration;

use kr_client::Client;
use kr_client::admin::{
    FollowResult, LogBatch, MetadataCopy, MetadataFollower, MetadataLeader, MetadataLogRequest,
};
use kr_wire::ids::{LeaderEpoch, Offset};

use crate::source::log_facts::LogFacts;
use crate::source::metadata_log::{MetadataLog, MetadataLogError};

/// Maximum number of responses that are read at once.
const MAX_ANSWERS: usize = 1000;

/// Source of the metadata log.
pub enum LogSource {
    /// `__cluster_metadata-0` directory of a controller, or a snapshot file.
    Files(PathBuf),
    /// Client for the running controllers.
    Controllers(Client),
}

/// Reason why a source does not provide the log.
#[derive(Debug, thiserror::Error)]
pub enum LogSourceError {
    /// The controllers are unavailable or deny access.
    #[error(transparent)]
    Request(#[from] kr_client::Error),
    /// The log is missing or damaged.
    #[error("cannot read the metadata log")]
    Content(#[from] MetadataLogError),
}

impl LogSource {
    /// Returns true if the log is read from running controllers.
    pub(super) fn is_live(&self) -> bool {
        matches!(self, Self::Controllers(_))
    }

    /// Reads the log. With an offset, the state at that offset is available as well.
    ///
    /// # Errors
    /// Files are damaged, or controllers are unavailable or deny access.
    pub async fn read(&self, back_to: Option<Offset>) -> Result<MetadataLog, LogSourceError> {
        Ok(match self {
            Self::Files(path) => MetadataLog::open_back_to(path, back_to)?,
            Self::Controllers(client) => MetadataLog::of_copy(&client.copy_metadata_log(back_to).await?)?,
        })
    }
}

/// Part of the metadata log that was read, and the next offset.
#[derive(Default)]
pub(super) struct CachedLog {
    facts: Option<LogFacts>,
    tail: Option<LiveLog>,
}

impl CachedLog {
    /// Reads the migration state from the metadata log, starting from the cached part.
    pub(super) async fn read(&mut self, source: &LogSource) -> Result<LogFacts, LogSourceError> {
        if let Some(mut facts) = self.facts.take()
            && self.follow(&mut facts, source).await
        {
            self.facts = Some(facts.clone());
            return Ok(facts);
        }

        let log = match source {
            LogSource::Controllers(client) => {
                let copy = client.copy_metadata_log(None).await?;
                let leader = client.metadata_leader().await?;
                let last = copy.batches.last().map(|batch| (batch.end, batch.epoch));
                let last = last.or(copy.snapshot.as_ref().map(|(id, _)| (id.end_offset, id.epoch)));
                let (end, epoch) = last.unwrap_or_default();
                let follow = MetadataFollower::new(leader.epoch, end, epoch);
                self.tail = Some(LiveLog { client: client.clone(), leader, follow });
                MetadataLog::of_copy(&copy)?
            }
            LogSource::Files(_) => source.read(None).await?,
        };

        let facts = LogFacts::of(&log);
        self.facts = Some(facts.clone());
        Ok(facts)
    }

    /// Processes new records. Returns false if the log does not continue at the same position.
    async fn follow(&mut self, facts: &mut LogFacts, source: &LogSource) -> bool {
        let new_batches = match (source, &mut self.tail) {
            (LogSource::Files(path), _) => {
                MetadataLog::open_after(path, Offset(facts.end), LeaderEpoch(facts.epoch)).ok().flatten()
            }
            (LogSource::Controllers(_), Some(tail)) => match tail.new_batches().await {
                Some(batches) if batches.is_empty() => return true,
                Some(batches) => MetadataLog::of_copy(&MetadataCopy { snapshot: None, batches }).ok(),
                None => None,
            },
            (LogSource::Controllers(_), None) => None,
        };

        let Some(log) = new_batches else { return false };
        facts.follow(&log);
        true
    }
}

/// Position in a live log.
struct LiveLog {
    client: Client,
    leader: MetadataLeader,
    follow: MetadataFollower,
}

impl LiveLog {
    /// Reads the committed records after this part; `None` if the log does not continue here or no controller answers.
    async fn new_batches(&mut self) -> Option<Vec<LogBatch>> {
        let mut new_batches = Vec::new();
        for _ in 0..MAX_ANSWERS {
            let wanted = MetadataLogRequest { max_wait: Duration::ZERO, ..self.follow.wanted() };
            let answer = self.client.read_metadata_log(&self.leader.address, &wanted).await.ok()?;
            match self.follow.take(answer) {
                FollowResult::Committed(batches) => {
                    let is_all = batches.is_empty() || self.follow.is_at_head();
                    new_batches.extend(batches);
                    if is_all {
                        return Some(new_batches);
                    }
                }
                FollowResult::Moved(answer) => {
                    self.leader = match MetadataLeader::of(&answer) {
                        Some(leader) => leader,
                        None => self.client.metadata_leader().await.ok()?,
                    };
                    self.follow.led_in(self.leader.epoch);
                }
                FollowResult::Snapshot { .. } | FollowResult::Contradiction(_) => return None,
            }
        }
        None
    }
}
