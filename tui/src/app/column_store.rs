//! File with the columns that the user has chosen for the records of topics. This is a stored format:
//!
//! ```json
//! {"format": 1, "topics": {"orders": {"fields": ["value.total"], "sort": "value.total", "descending": true}}}
//! ```
//! A topic has the same columns in all clusters, because its records mostly have the same shape in each.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;

use kr_os::private_file::{create_private_dir, write_private};
use kr_records::filter::RecordPath;
use serde::{Deserialize, Serialize};

use crate::model::record_columns::{ColumnChoice, ColumnChoices, RowOrder};

const FORMAT: u32 = 1;

#[derive(Deserialize, Serialize)]
struct StoredColumns {
    format: u32,
    topics: BTreeMap<Arc<str>, StoredChoice>,
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct StoredChoice {
    fields: Option<Vec<String>>,
    sort: Option<String>,
    descending: bool,
}

fn read(file: &Path) -> io::Result<StoredColumns> {
    let stored = match std::fs::read(file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            StoredColumns { format: FORMAT, topics: BTreeMap::new() }
        }
        content => serde_json::from_slice(&content?)?,
    };
    if stored.format == FORMAT { Ok(stored) } else { Err(io::Error::other("a newer release has written it")) }
}

/// Returns the choices for all topics.
pub(super) fn load(file: &Path) -> io::Result<ColumnChoices> {
    let choice = |StoredChoice { fields, sort, descending }| ColumnChoice {
        fields: fields.map(|paths| paths.iter().filter_map(|path| RecordPath::parse(path)).collect()),
        sort: sort
            .and_then(|path| Some(RowOrder { field: RecordPath::parse(&path)?, is_descending: descending })),
    };
    Ok(read(file)?.topics.into_iter().map(|(topic, stored)| (topic, choice(stored))).collect())
}

/// Replaces the choice for one topic. It reads the file again, because another screen may have changed other topics.
pub(super) fn save(
    file: &Path,
    topic: Arc<str>,
    ColumnChoice { fields, sort }: ColumnChoice,
) -> io::Result<()> {
    let mut stored = read(file)?;
    let choice = StoredChoice {
        fields: fields.map(|paths| paths.iter().map(ToString::to_string).collect()),
        descending: sort.as_ref().is_some_and(|order| order.is_descending),
        sort: sort.map(|order| order.field.to_string()),
    };
    stored.topics.insert(topic, choice);

    file.parent().map_or(Ok(()), create_private_dir)?;
    write_private(file, kr_text::json::pretty(&stored)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saving_keeps_other_topics_and_a_file_that_it_cannot_read() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("columns.json");
        let field = RecordPath::parse("value.total").unwrap();
        let choice = ColumnChoice {
            fields: Some(vec![field.clone()]),
            sort: Some(RowOrder { field, is_descending: true }),
        };

        std::fs::write(&file, r#"{"format":1,"topics":{"a":{"fields":["value.total"],"sort":"value.total","descending":true}}}"#).unwrap();
        save(&file, "b".into(), choice.clone()).unwrap();
        assert_eq!(load(&file).unwrap(), [("a".into(), choice.clone()), ("b".into(), choice.clone())].into());

        std::fs::write(&file, r#"{"format":2,"topics":{}}"#).unwrap();
        assert!(save(&file, "b".into(), choice).is_err());
    }
}
