//! Rules that all formats share: the column that a name stands for, and the warning of `--sort-by`.

use super::Page;
use super::arrange::tables;
use super::fields::{ItemFields, declared};
use super::items::AnyItems;
use super::options::{ViewOptions, normal};
use crate::error::CliError;

/// Returns the options with the whole heading for each name that has only its first words: `size` for `SIZE OF LEADERS`.
pub(super) fn with_whole_heading(items: &dyn AnyItems, view: &ViewOptions) -> Result<ViewOptions, CliError> {
    let mut view = view.clone();
    let mut names =
        Vec::from_iter(view.columns.iter_mut().chain(view.sort.as_mut().map(|sort| &mut sort.column)));
    if !names.is_empty() {
        // A name that the items declare is no abbreviation.
        let declared = declared(&items.schema());
        names.retain(|name| !declared.contains(&normal(name)));
    }
    if names.is_empty() {
        return Ok(view);
    }

    let mut page = Page::new(false);
    items.write(&mut page);
    let headings: Vec<String> = tables(&mut page).flat_map(|table| table.head().to_vec()).collect();
    for typed in names {
        let name = normal(typed);
        let whole = headings.iter().find(|heading| normal(heading).starts_with(&format!("{name}_")));
        if let Some(whole) = whole
            && !headings.iter().any(|heading| normal(heading) == name)
            && ItemFields::of(items)?.find(&name).is_none()
        {
            typed.clone_from(whole);
        }
    }
    Ok(view)
}

/// Returns a warning if the items cannot be sorted, because none has a value in the field.
pub(crate) fn warning(items: &dyn AnyItems, view: &ViewOptions) -> Option<String> {
    let sort = view.sort.as_ref()?;
    if items.count() <= 1 {
        return None;
    }

    let fields = ItemFields::named_by(items, view).ok()?;
    let field = fields.find(&sort.column)?;
    let is_empty = (0..items.count()).all(|index| fields.sort_key(index, &field).is_null());
    is_empty.then(|| format!("--sort-by has no effect: no item has a value for \"{field}\""))
}
