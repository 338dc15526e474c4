//! Reads the section `dev` as text. Its values are those of the options of `kr dev up`, whose parser gives them a meaning.

use kr_text::interpolation::Interpolator;
use serde_json::{Value, json};

use super::field::{Field, Parsed};
use super::loaded::{DevSection, Loaded};
use super::sections::configs;
use super::variables;
use crate::manifest::origin::{FileError, Origin};

/// Keys that stand for an option with the same name.
const OPTIONS: [&str; 9] = [
    "name",
    "nodes",
    "controllers",
    "roles",
    "racks",
    "port",
    "secure",
    "schema_registry",
    "metadata_version",
];

/// Options that reach beyond this machine, or that delete data.
const FORBIDDEN: [&str; 5] = ["listen", "advertise", "container", "fresh", "ephemeral"];

/// Moves the section out of a document, so that its mistakes and variables stop no command that ignores it.
pub(super) fn take(loaded: &mut Loaded, document: &mut Value, origin: &Origin, variables: &Interpolator) {
    let Some(value) = document.get_mut("dev") else { return };
    let mut value = std::mem::replace(value, json!({}));
    let origin = origin.key("dev");

    loaded.dev = Some(match loaded.dev.take() {
        None => variables::expand(&mut value, &origin, variables)
            .and_then(|_| section(&Field { value: &value, origin }).map_err(|error| vec![error])),
        Some(Ok(first)) => {
            Err(vec![origin.error(format!("duplicate section; the first is at {}", first.origin))])
        }
        Some(mistakes) => mistakes,
    });
}

fn section(dev: &Field<'_>) -> Parsed<DevSection> {
    let mut section = DevSection { origin: dev.origin.clone(), options: Vec::new(), settings: Vec::new() };
    if dev.value.is_null() {
        return Ok(section);
    }

    if let Some(error) = FORBIDDEN.iter().find_map(|key| Some(forbidden(key, &dev.get(key)?))) {
        return Err(error);
    }
    dev.allow(&[&OPTIONS[..], &["settings"]].concat())?;
    dev.refuse_empty_values_except(&["settings"])?;

    for key in OPTIONS {
        let text = |field: &Field<'_>| match key {
            "racks" => Ok(field.one_or_more(Field::name)?.join(",")),
            _ => field.name(),
        };
        section.options.extend(dev.optional(key, text)?.map(|value| (key, value)));
    }
    section.settings.extend(dev.optional("settings", configs)?.into_iter().flatten());
    Ok(section)
}

fn forbidden(key: &str, field: &Field<'_>) -> FileError {
    field
        .error("a file cannot open the cluster to the network, or delete its data")
        .hint(format!("use `kr dev up --{key}`"))
}
