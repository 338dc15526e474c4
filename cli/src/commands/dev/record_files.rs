//! Checks the files of the section `records` without a cluster, so that a mistake is reported before anything changes.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;

use kr_ops::apply::positions::{at, file_error};
use kr_ops::manifest::{Loaded, Origin, RecordFile, schemas};
use kr_records::format::unescape;
use kr_records::input::{Cut, InputRules, Inputs, JsonLayout, LONGEST_BYTES, Source};
use kr_records::key_field::KeyField;
use kr_records::recipe::Recipe;
use kr_records::schemas::{EncoderOptions, NamedSchema, RecordEncoder, RecordField, SchemaChoice};
use kr_schema::Schema;

use crate::commands::prelude::*;

/// Fails if a file cannot be read, or has a part that is no record, or that does not fit its declared schema.
pub(super) async fn check(loaded: &Loaded) -> Result<(), CliError> {
    let files = &loaded.manifest.records;
    let schemas = if files.is_empty() { BTreeMap::new() } else { schemas::parsed(loaded) };
    for (records, origin) in files.iter().zip(&loaded.record_origins) {
        if let Err(error) = require_file(&records.path) {
            let message = format!("cannot read {}: {error}", records.path.display());
            return Err(file_error(origin.key("file").error(message)));
        }

        let recipe = recipe(records, origin)?;
        let needs_registry = |field| {
            let subject = format!("{}-{field}", records.topic);
            !schemas.contains_key(&subject)
                && loaded.manifest.schemas.iter().any(|declared| declared.contains_key(&subject))
        };
        if RecordField::BOTH.into_iter().any(needs_registry) {
            continue;
        }

        let encoder = encoder(&records.topic, &schemas).await?;
        if recipe.is_json || recipe.key_field.is_some() || encoder.is_some() {
            let encodes_values = schemas.contains_key(&format!("{}-value", records.topic));
            read(records, Recipe { encodes_values, ..recipe }, encoder)
                .await
                .map_err(|error| at(error, origin))?;
        }
    }
    Ok(())
}

fn require_file(path: &Path) -> io::Result<()> {
    if std::fs::metadata(path)?.is_dir() { Err(io::ErrorKind::IsADirectory.into()) } else { Ok(()) }
}

fn recipe(records: &RecordFile, origin: &Origin) -> Result<Recipe, CliError> {
    let invalid = |key, reason: String| file_error(origin.key(key).error(reason));
    let key_field = records.key_field.as_deref().map(str::parse::<KeyField>).transpose();
    let key_delimiter = records.key_delimiter.as_deref().map(unescape).transpose();
    Ok(Recipe {
        topic: Some(records.topic.as_str().into()),
        is_json: records.is_json,
        key_field: key_field.map_err(|reason| invalid("key_field", reason))?,
        key_delimiter: key_delimiter.map_err(|reason| invalid("key_delimiter", reason))?,
        ..Recipe::default()
    })
}

/// Returns the encoder of a topic, if its keys or values have a schema.
async fn encoder(
    topic: &str,
    schemas: &BTreeMap<String, Arc<Schema>>,
) -> Result<Option<RecordEncoder>, CliError> {
    let mut options = None::<EncoderOptions>;
    for field in RecordField::BOTH {
        if let Some(schema) = schemas.get(&format!("{topic}-{field}")).cloned() {
            let schema = NamedSchema { schema, id: None, guid: None };
            options.get_or_insert_default().rules[field].schema = SchemaChoice::Registered(schema);
        }
    }

    let Some(mut encoder) = options.map(RecordEncoder::new) else { return Ok(None) };
    encoder.prepare(&topic.into()).await.map_err(|error| CliError::failed(error.to_string()))?;
    Ok(Some(encoder))
}

/// Reads a file as `kr produce` will.
async fn read(
    records: &RecordFile,
    mut recipe: Recipe,
    encoder: Option<RecordEncoder>,
) -> Result<(), CliError> {
    let refuses_arrays = encoder.as_ref().is_some_and(|encoder| encoder.refuses_arrays(&records.topic));
    recipe.json_layout = match recipe.encodes_values {
        _ if recipe.key_delimiter.is_some() => JsonLayout::Lines,
        _ if recipe.is_json || refuses_arrays => JsonLayout::ValuesAndArrays,
        true => JsonLayout::Values,
        false => JsonLayout::Documents,
    };

    let rules = InputRules { cut: Cut::Delimiter(b"\n".to_vec()), recipe, keeps_raw: false };
    let inputs = Inputs::read(vec![Source::File(records.path.clone())], rules, Box::new(|| LONGEST_BYTES));
    match inputs.first_invalid(encoder).await {
        Ok(None) => Ok(()),
        Ok(Some((origin, reason))) => Err(CliError::failed(format!("{origin}: {reason}"))),
        Err(error) => Err(CliError::failed(error.to_string()).caused_by(error.source)),
    }
}
