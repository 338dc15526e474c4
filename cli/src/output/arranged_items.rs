//! The items of a report in the order of `--sort-by` and with the fields of `--columns`, for all formats but tables.

use std::borrow::Cow;

use serde::ser::{Error as _, Serialize, SerializeSeq, Serializer};
use serde_json::Value;

use super::fields::ItemFields;
use super::items::AnyItems;
use super::options::ViewOptions;
use crate::error::CliError;

/// Items as JSON values.
pub(super) enum ArrangedItems<'a> {
    /// Whole items, with their indexes in order. Each becomes a value only when it is needed, because all would take much memory.
    Whole(&'a dyn AnyItems, Vec<usize>),
    /// Selected fields.
    Columns(ItemFields),
}

impl<'a> ArrangedItems<'a> {
    /// Applies the options. Fails for unknown names.
    pub(super) fn of(items: &'a dyn AnyItems, view: &ViewOptions) -> Result<Self, CliError> {
        if view.columns.is_empty() {
            return Ok(Self::Whole(items, order(items, view)?));
        }
        Ok(Self::Columns(ItemFields::named_by(items, view)?.arrange_with_headings(items, view)?))
    }

    /// Returns the values.
    pub(super) fn values(&self) -> Box<dyn Iterator<Item = Result<Cow<'_, Value>, CliError>> + '_> {
        match self {
            Self::Whole(items, order) => Box::new(
                order.iter().map(|index| items.value(*index).map(Cow::Owned).map_err(CliError::json)),
            ),
            Self::Columns(fields) => Box::new(fields.items.iter().map(|item| Ok(Cow::Borrowed(item)))),
        }
    }

    /// Returns the names of the fields.
    pub(super) fn names(&self) -> Vec<String> {
        match self {
            Self::Whole(items, _) => ItemFields::of(*items).map(|fields| fields.names).unwrap_or_default(),
            Self::Columns(fields) => fields.names.clone(),
        }
    }
}

impl Serialize for ArrangedItems<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let values = self.values();
        let mut items = serializer.serialize_seq(values.size_hint().1)?;
        for value in values {
            items.serialize_element(&value.map_err(|error| S::Error::custom(error.message))?)?;
        }
        items.end()
    }
}

/// Returns the indexes of the items in the order of `--sort-by`.
pub(super) fn order(items: &dyn AnyItems, view: &ViewOptions) -> Result<Vec<usize>, CliError> {
    let Some(sort) = &view.sort else { return Ok((0..items.count()).collect()) };
    let view = &ViewOptions { columns: Vec::new(), ..view.clone() };
    let fields = ItemFields::named_by(items, view)?.with_headings(items, view);
    Ok(fields.order(&fields.known(&sort.column)?, sort.is_descending))
}
