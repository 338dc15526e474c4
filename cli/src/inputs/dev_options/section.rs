//! Parses the section `dev` of cluster files as the options of `kr dev up` that it stands for.

use std::path::PathBuf;

use clap::Parser;
use kr_devcluster::{PlanError, RegistryChoice, Spec, check_file};
use kr_ops::manifest::{DevSection, FileError, Loaded, Origin};

use super::DeclarableArgs;
use crate::config::dev_login::DEFAULT_NAME;

/// Cluster that a file describes.
#[derive(Clone, Debug, Default, Parser)]
#[command(no_binary_name = true)]
pub struct DeclaredCluster {
    /// Real path of the file.
    #[arg(skip)]
    pub file: PathBuf,
    #[arg(long)]
    pub name: Option<String>,
    #[arg(long)]
    pub port: Option<u16>,
    #[command(flatten)]
    pub options: DeclarableArgs,
}

impl DeclaredCluster {
    /// Returns the cluster of the files, if they have the section.
    pub fn from_files(loaded: &Loaded) -> Result<Option<Self>, Vec<FileError>> {
        let Some(section) = loaded.dev.clone().transpose()? else { return Ok(None) };
        let words = words(&section);

        // Each option is checked alone first, so that its mistake has its line.
        let alone = |(word, origin): &(String, Origin)| {
            Self::from_words([word], origin)?.check(origin, is_of_one_option)
        };
        let mistakes = Vec::from_iter(words.iter().filter_map(|word| alone(word).err()));
        if !mistakes.is_empty() {
            return Err(mistakes);
        }

        let origin = &section.origin;
        let mut cluster =
            Self::from_words(words.iter().map(|(word, _)| word), origin).map_err(|error| vec![error])?;
        cluster.check(origin, |_| true).map_err(|error| vec![error])?;
        if loaded.manifest.has_schemas() && cluster.spec().registry == Some(RegistryChoice::Off) {
            return Err(vec![origin.key("schema_registry").error("the section schemas needs a registry")]);
        }

        cluster.file = origin.file().canonicalize().unwrap_or_else(|_| origin.file().to_owned());
        Ok(Some(cluster))
    }

    /// Returns the options as a specification.
    pub fn spec(&self) -> Spec {
        Spec { port: self.port, ..self.options.spec(self.name.as_deref().unwrap_or(DEFAULT_NAME)) }
    }

    fn from_words<'a>(
        words: impl IntoIterator<Item = &'a String>,
        origin: &Origin,
    ) -> Result<Self, FileError> {
        Self::try_parse_from(words).map_err(|error| origin.error(reason(&error)))
    }

    fn check(&self, origin: &Origin, is_mistake: fn(&PlanError) -> bool) -> Result<(), FileError> {
        let Some(error) = check_file(&self.spec()).err().filter(is_mistake) else { return Ok(()) };
        let hint = match error {
            PlanError::UnknownProperty(_) => Some("list the properties with `kr broker config get 1 --all`"),
            _ => error.hint(),
        };
        Err(hint.into_iter().fold(origin.error(error.to_string()), FileError::hint))
    }
}

/// Returns true if no other option can make an option valid.
fn is_of_one_option(error: &PlanError) -> bool {
    !matches!(error, PlanError::Count { what: "controllers", .. } | PlanError::PortRange { .. })
}

/// Returns the options of the command line with their positions in the file.
fn words(section: &DevSection) -> Vec<(String, Origin)> {
    let option = |(key, value): &(&str, String)| {
        let word = match (*key, value.to_ascii_lowercase().as_str()) {
            ("schema_registry", "true" | "yes") => "--schema-registry".to_owned(),
            ("schema_registry", "false" | "no") => "--no-schema-registry".to_owned(),
            _ => format!("--{}={value}", key.replace('_', "-")),
        };
        (word, section.origin.key(key))
    };
    let setting = |(key, value): &(String, String)| {
        (format!("--set={key}={value}"), section.origin.key("settings").key(key))
    };
    section.options.iter().map(option).chain(section.settings.iter().map(setting)).collect()
}

/// Describes an invalid value without the name of its option.
fn reason(error: &clap::Error) -> String {
    use clap::error::ContextKind::{InvalidValue, ValidValue};

    let value = error.get(InvalidValue).map(ToString::to_string).unwrap_or_default();
    match (std::error::Error::source(error), error.get(ValidValue)) {
        (Some(cause), _) => format!("`{value}` is not valid: {cause}"),
        (None, Some(valid)) => format!("`{value}` is not one of {valid}"),
        (None, None) => format!("`{value}` is not valid"),
    }
}
