//! Options that select the metadata log: its files, or the controllers.

use std::path::PathBuf;
use std::time::Duration;

use kr_client::admin::{
    FollowResult, LogBatch, MetadataCopy, MetadataFollower, MetadataLeader, MetadataLogRequest,
};
use kr_kafka::properties::Properties;
use kr_migrate::source::log_facts::LogFacts;
use kr_migrate::source::metadata_log::{MetadataLog, MetadataLogError};
use kr_text::settings_file::SettingsFile;
use kr_wire::ids::{LeaderEpoch, Offset};

use super::source::HEADING;
use crate::commands::prelude::*;

/// Maximum number of responses that are read at once.
const MAX_ANSWERS: usize = 1000;

/// Part of the metadata log that was read, and the next offset.
#[derive(Default)]
pub struct CachedLog {
    facts: Option<LogFacts>,
    tail: Option<LiveLog>,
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

/// Source of the metadata log.
#[derive(Clone, Debug, Args)]
pub struct MetadataArgs {
    /// __cluster_metadata-0 directory of a controller, or a snapshot file
    #[arg(long = "metadata-dir", value_name = "DIR", help_heading = HEADING)]
    metadata_dir: Option<PathBuf>,
    /// Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is
    /// given
    #[arg(long, value_name = "CONTROLLERS", value_delimiter = ',', help_heading = HEADING)]
    #[arg(add = Names::FreeText)]
    controllers: Vec<String>,
    /// Client properties for the controller listener, or the server.properties of a controller [default:
    /// --command-config]
    #[arg(long = "controller-config", value_name = "FILE", requires = "controllers", help_heading = HEADING)]
    pub(super) controller_config: Option<PathBuf>,
    /// True if the controllers come from a folder, so that they do not run before the migration.
    #[arg(skip)]
    pub(super) is_planned: bool,
    /// Connection options from an earlier call, so that secrets are requested only once.
    #[arg(skip)]
    pub(super) known_options: Option<Box<kr_client::Options>>,
}

impl MetadataArgs {
    /// Returns true if a log was specified.
    pub fn is_given(&self) -> bool {
        self.metadata_dir.is_some() || !self.controllers.is_empty()
    }

    /// Returns true if the log is read from running controllers.
    pub fn is_live(&self) -> bool {
        self.metadata_dir.is_none() && !self.controllers.is_empty()
    }

    /// Reads the log. With an offset, the state at that offset is available as well.
    ///
    /// # Errors
    /// No log was specified, files are damaged, or controllers are unavailable or deny access.
    pub async fn read(
        &self,
        back_to: Option<Offset>,
        context: &mut Context,
    ) -> Result<MetadataLog, CliError> {
        if let Some(path) = &self.metadata_dir {
            return MetadataLog::open_back_to(path, back_to).map_err(metadata_log_error);
        }
        if self.controllers.is_empty() {
            return Err(CliError::usage("specify the metadata log")
                .hint("use --controllers HOST:PORT or --metadata-dir DIR"));
        }
        let client = self.client(context)?.expect("controllers were specified");
        of_copy(&client.copy_metadata_log(back_to).await?)
    }

    /// Reads the log if one was specified.
    ///
    /// # Errors
    /// Returns the same errors as [`MetadataArgs::read`].
    pub async fn read_if_given(&self, context: &mut Context) -> Result<Option<MetadataLog>, CliError> {
        if self.is_given() { self.read(None, context).await.map(Some) } else { Ok(None) }
    }

    /// Reads the migration state from the metadata log, starting from the cached part.
    ///
    /// # Errors
    /// Returns the same errors as [`MetadataArgs::read`].
    pub async fn facts(&self, kept: &mut CachedLog, context: &mut Context) -> Result<LogFacts, CliError> {
        if let Some(mut facts) = kept.facts.take()
            && self.follow(&mut facts, kept).await
        {
            kept.facts = Some(facts.clone());
            return Ok(facts);
        }

        let log = match self.client(context)? {
            Some(client) if self.is_live() => {
                let copy = client.copy_metadata_log(None).await?;
                let leader = client.metadata_leader().await?;
                let last = copy.batches.last().map(|batch| (batch.end, batch.epoch));
                let last = last.or(copy.snapshot.as_ref().map(|(id, _)| (id.end_offset, id.epoch)));
                let (end, epoch) = last.unwrap_or_default();
                let follow = MetadataFollower::new(leader.epoch, end, epoch);
                kept.tail = Some(LiveLog { client, leader, follow });
                of_copy(&copy)?
            }
            _ => self.read(None, context).await?,
        };

        let facts = LogFacts::of(&log);
        kept.facts = Some(facts.clone());
        Ok(facts)
    }

    /// Processes new records. Returns false if the log does not continue at the same position.
    async fn follow(&self, facts: &mut LogFacts, kept: &mut CachedLog) -> bool {
        let new_batches = match (&self.metadata_dir, &mut kept.tail) {
            (Some(path), _) => {
                MetadataLog::open_after(path, Offset(facts.end), LeaderEpoch(facts.epoch)).ok().flatten()
            }
            (None, Some(tail)) => match tail.new_batches().await {
                Some(batches) if batches.is_empty() => return true,
                Some(batches) => MetadataLog::of_copy(&MetadataCopy { snapshot: None, batches }).ok(),
                None => None,
            },
            (None, None) => None,
        };

        let Some(log) = new_batches else { return false };
        facts.follow(&log);
        true
    }

    /// Returns the id of the cluster from the file next to the log's directory, or from the controllers. `None` if it
    /// is unknown.
    pub async fn cluster_id(&self, context: &mut Context) -> Result<Option<String>, CliError> {
        if let Some(path) = &self.metadata_dir {
            let beside = path.parent().map(|parent| parent.join("meta.properties"));
            let own = beside.and_then(|path| SettingsFile::read(&path).and_then(Properties::of_file).ok());
            return Ok(own.and_then(|own| own.get("cluster.id").map(str::to_owned)));
        }
        let Some(client) = self.client(context)? else { return Ok(None) };
        // Controllers report it since Kafka 3.7.
        Ok(client.describe_cluster().await.ok().and_then(|cluster| cluster.cluster_id))
    }

    /// Returns a client for the specified controllers, if any. It does not connect yet.
    pub fn client(&self, context: &mut Context) -> Result<Option<Client>, CliError> {
        if self.controllers.is_empty() {
            return Ok(None);
        }
        if let Some(options) = self.known_options.as_deref() {
            return Ok(Some(Client::unconnected(options.clone())?));
        }
        context.client_at(&self.controllers, self.controller_config.as_deref()).map(Some)
    }
}

fn of_copy(copy: &MetadataCopy) -> Result<MetadataLog, CliError> {
    MetadataLog::of_copy(copy).map_err(metadata_log_error)
}

fn metadata_log_error(error: MetadataLogError) -> CliError {
    CliError::failed("cannot read the metadata log").caused_by(error)
}
