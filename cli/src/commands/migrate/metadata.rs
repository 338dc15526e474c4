//! Options that select the metadata log: its files, or the controllers.

use std::path::PathBuf;

use kr_client::Client;
use kr_kafka::properties::Properties;
use kr_migrate::source::metadata_log::MetadataLog;
use kr_migrate::state::{LogSource, LogSourceError};
use kr_text::settings_file::SettingsFile;
use kr_wire::ids::Offset;

use super::source::HEADING;
use crate::commands::prelude::*;

/// Source of the metadata log.
#[derive(Clone, Debug, Args)]
pub struct MetadataArgs {
    /// __cluster_metadata-0 directory of a controller, or a snapshot file
    #[arg(long = "metadata-dir", value_name = "DIR", help_heading = HEADING)]
    pub(super) metadata_dir: Option<PathBuf>,
    /// Controllers as HOST:PORT, separated by commas; the metadata log is read from them unless --metadata-dir is
    /// given
    #[arg(long, value_name = "CONTROLLERS", value_delimiter = ',', help_heading = HEADING)]
    #[arg(value_parser = controller_address, add = Names::FreeText)]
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

/// Rejects a count, which `kr dev up --controllers` takes.
fn controller_address(text: &str) -> Result<String, &'static str> {
    match text.parse::<u32>() {
        Ok(_) => Err(
            "it takes HOST:PORT of running controllers, not their number; leave it out if there are none yet",
        ),
        Err(_) => Ok(text.to_owned()),
    }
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
        let source = match &self.metadata_dir {
            Some(path) => Some(LogSource::Files(path.clone())),
            None => self.client(context)?.map(LogSource::Controllers),
        };
        let source = source.ok_or_else(|| {
            CliError::usage("specify the metadata log")
                .hint("use --controllers HOST:PORT or --metadata-dir DIR")
        })?;
        source.read(back_to).await.map_err(log_error)
    }

    /// Reads the log if one was specified.
    ///
    /// # Errors
    /// Returns the same errors as [`MetadataArgs::read`].
    pub async fn read_if_given(&self, context: &mut Context) -> Result<Option<MetadataLog>, CliError> {
        if self.is_given() { self.read(None, context).await.map(Some) } else { Ok(None) }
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

/// Converts an error of the metadata log to a CLI error.
pub(super) fn log_error(error: LogSourceError) -> CliError {
    match error {
        LogSourceError::Request(error) => error.into(),
        LogSourceError::Content(error) => CliError::failed("cannot read the metadata log").caused_by(error),
    }
}
