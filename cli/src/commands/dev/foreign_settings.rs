//! `--server-properties` and `--from-env`: takes the settings of an Apache Kafka broker, and names those that are skipped.

use std::path::PathBuf;

use kr_interchange::{ForeignSettings, InterchangeError};
use kr_maps::CollectMap;
use kr_text::env_file::Variables;

use super::transfer::interchange_error;
use crate::commands::prelude::*;
use crate::inputs::dev_options::set_option::Property;

// Heading in the help.
pub(super) const EXISTING: &str = "Existing settings and data";

/// Sources of broker properties besides `--set`.
#[derive(Clone, Debug, Default, Args)]
pub struct ForeignSettingsArgs {
    /// Take the properties of every node from a server.properties, an env file or a Compose file, except ids,
    /// directories, listeners and credentials; may be repeated
    #[arg(long, value_name = "FILE", help_heading = EXISTING)]
    pub(super) server_properties: Vec<PathBuf>,

    /// Take the properties of every node from KAFKA_* variables, as the Docker images of Kafka do; they override the files
    #[arg(long, help_heading = EXISTING)]
    from_env: bool,
}

impl ForeignSettingsArgs {
    /// Reads the sources. Returns their properties, of which later ones override earlier ones.
    pub(super) fn read(&self, context: &mut Context) -> Result<Vec<Property>, CliError> {
        let variables = variables(context);
        let mut sources: Vec<_> =
            self.server_properties.iter().map(|path| ForeignSettings::of_file(path, &variables)).collect();
        sources.extend(self.from_env.then(|| ForeignSettings::of_variables(variables)));
        let mut properties = Vec::new();
        for settings in sources {
            let settings = settings.map_err(settings_error)?;
            report(&settings, context);
            properties.extend(settings.properties.into_iter().map(|(key, value)| Property {
                node: None,
                key,
                value,
            }));
        }
        Ok(properties)
    }
}

/// Returns the environment variables of the command.
pub(super) fn variables(context: &Context) -> Variables {
    context.environment.variables().map(|(name, value)| (name.to_owned(), value.to_owned())).collect_map()
}

/// Converts an error in the settings of a broker.
pub(super) fn settings_error(error: InterchangeError) -> CliError {
    CliError { kind: Kind::Usage, ..interchange_error(error) }
}

/// Prints the number of settings that are used, and the names of the others.
pub(super) fn report(settings: &ForeignSettings, context: &mut Context) {
    context.status(format!(
        "using {} from {}",
        counted(settings.properties.len(), "setting"),
        settings.source
    ));
    for (names, reason) in [
        (&settings.own, "`kr dev` has its own ids, directories, listeners and credentials"),
        (&settings.unknown, "`kr dev` does not know them"),
        (&settings.unresolved, "their values have placeholders; use --set"),
        (&settings.ignored, "the image that the other variables are for ignores them"),
    ] {
        if !names.is_empty() {
            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            context.status(format!("  skipped because {reason}: {}", names.join(", ")));
        }
    }
}
