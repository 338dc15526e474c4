//! Options of `kr context add` and `kr context edit` that store the format of a topic.

use std::path::Path;

use kr_records::topic_format::TopicFormat;
use toml_edit::TableLike;

use crate::commands::prelude::*;
use crate::config::paths::PathBase;
use crate::config::store::PROJECT_FILE;
use crate::config::{Store, topic_formats};
use crate::inputs::record_options::partitioner::PartitionerArg;
use crate::inputs::record_options::schemas::{FormatArgs, HEADING, IdPlaceArg, check_messages, format_error};

/// Format of some topics. It adds to the one that the context has for them.
#[derive(Debug, Args)]
pub struct StoredFormatArgs {
    /// Store the following options for these topics; * stands for any text
    #[arg(long, value_name = "PATTERN", add = Names::TOPICS, help_heading = HEADING)]
    pub(super) topic: Option<String>,
    #[command(flatten)]
    fields: FormatArgs,
    /// Place of the schema id in new records
    #[arg(long, value_enum, value_name = "PLACE", help_heading = HEADING)]
    schema_id_in: Option<IdPlaceArg>,
    /// Hash function with which the producers select the partition of a key
    #[arg(long, value_enum, value_name = "NAME", help_heading = HEADING)]
    partitioner: Option<PartitionerArg>,
}

impl StoredFormatArgs {
    fn format(&self) -> TopicFormat {
        TopicFormat {
            id_place: self.schema_id_in.map(Into::into),
            partitioner: self.partitioner.map(Into::into),
            ..self.fields.format()
        }
    }

    /// Rejects a format without topics, and topics for which nothing is set or unset.
    pub(super) fn check_usage(&self, unset: &[String]) -> Result<(), CliError> {
        let has_format = self.format() != TopicFormat::default();
        match self.topic {
            None if has_format => {
                Err(CliError::usage("specify the topics that this record format applies to")
                    .hint("add --topic NAME, or --topic '*' for all"))
            }
            Some(_) if !has_format && unset.is_empty() => {
                Err(CliError::usage("--topic needs a format")
                    .hint("add an option such as --value-schema FILE"))
            }
            _ => Ok(()),
        }
    }

    /// Adds the format to the table of a context. Paths become absolute, except those within the project of the file.
    pub(super) fn enter(&self, table: &mut dyn TableLike, file: &Path, context: &Context) {
        let Some(pattern) = &self.topic else { return };
        let locate =
            |beside, path: &Path| PathBase { environment: &context.environment, beside }.locate_beside(path);
        let project = locate(file.parent(), Path::new(""));

        let mut format = self.format();
        format.map_paths(|path| {
            let path = locate(None, path);
            match path.strip_prefix(&project) {
                Ok(relative) if file.ends_with(PROJECT_FILE) => Path::new(".").join(relative),
                _ => path,
            }
        });
        topic_formats::enter(table, pattern, &format);
    }

    /// Checks the files and messages that the options name, together with what the changed context says of these topics.
    pub(super) fn check_result(
        &self,
        store: &Store,
        name: &str,
        context: &mut Context,
    ) -> Result<(), CliError> {
        let (Some(pattern), Some(entry)) = (&self.topic, store.contexts.get(name)) else { return Ok(()) };
        if self.fields.format() == TopicFormat::default() {
            return Ok(());
        }
        let format = entry.topic_formats.of(pattern);
        check_messages(&format)?;
        format.check_files().map_err(format_error)?.iter().for_each(|note| context.status(note));
        Ok(())
    }
}
