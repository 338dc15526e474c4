//! Option with the properties files of the nodes.

use clap::Args;
use kr_migrate::source::properties::Properties;

use super::files::expand;
use crate::error::CliError;

/// Properties files to read.
#[derive(Debug, Args)]
pub struct PropertiesArgs {
    /// server.properties files of brokers and planned controllers, or patterns such as 'nodes/*/server.properties'
    #[arg(long = "properties", value_name = "FILES", num_args = 1.., help_heading = "Input")]
    node_files: Vec<String>,
}

impl PropertiesArgs {
    /// Returns true if no files were specified.
    pub fn is_empty(&self) -> bool {
        self.node_files.is_empty()
    }

    /// Reads the files, sorted by name and without duplicates.
    ///
    /// Returns an error for a name without a match or a file that cannot be read.
    pub fn read(&self) -> Result<Vec<Properties>, CliError> {
        let paths = expand(&self.node_files)
            .map_err(|error| error.hint("specify the server.properties of every broker"))?;
        let failed = || CliError::failed("cannot read the settings of the nodes");
        let read = |path| Properties::open(path).map_err(|error| failed().caused_by(error));
        paths.iter().map(|path| read(path)).collect()
    }
}
