//! Applies `--columns`, `--sort-by` and `-o wide` to the tables of a page.
//!
//! A name refers to the heading of a column or to a field of the items. Fields that a table does not show can be used
//! for sorting and added as columns if the table has one row per item, which is the case in every list.

use super::fields::{ItemFields, resolve};
use super::options::{ViewOptions, normal};
use super::page::PagePart;
use super::{Cell, Page, Table};
use crate::error::CliError;

/// Applies the options of the user to the page that a command wrote.
///
/// Returns a usage error if a name is neither a column of the page nor a field of the items.
pub(super) fn arrange(
    page: &mut Page,
    view: &ViewOptions,
    fields: &ItemFields,
    is_wide: bool,
) -> Result<(), CliError> {
    page.no_headers = view.no_headers;
    if let Some(sort) = &view.sort {
        sort_tables(page, &sort.column, sort.is_descending, fields)?;
    }
    if !view.columns.is_empty() {
        return select(page, &view.columns, fields);
    }
    if is_wide {
        add_hidden_fields(page, fields);
    } else {
        tables(page).for_each(Table::narrow);
    }
    Ok(())
}

pub(super) fn tables(page: &mut Page) -> impl Iterator<Item = &mut Table> {
    page.parts.iter_mut().filter_map(|part| match part {
        PagePart::Table(table) => Some(table),
        _ => None,
    })
}

fn sort_tables(
    page: &mut Page,
    name: &str,
    is_descending: bool,
    fields: &ItemFields,
) -> Result<(), CliError> {
    let field = fields.find(name);
    let mut has_sorted = false;
    for table in tables(page) {
        match (&field, table.column(name)) {
            (Some(field), _) if table.len() == fields.items.len() => {
                table.reorder(&fields.order(field, is_descending));
            }
            (_, Some(column)) => table.sort_by_column(column, is_descending),
            _ => continue,
        }
        has_sorted = true;
    }
    if has_sorted || fields.items.is_empty() { Ok(()) } else { Err(unknown(page, name, fields)) }
}

/// Reduces a page to the requested columns. Fails for a name that is neither a column nor a field of the items.
fn select(page: &mut Page, names: &[String], fields: &ItemFields) -> Result<(), CliError> {
    if fields.items.is_empty() {
        return Ok(());
    }
    for name in names {
        let is_column = tables(page).any(|table| table.column(name).is_some());
        if !is_column && fields.find(name).is_none() {
            return Err(unknown(page, name, fields));
        }
    }

    // A table with one row per item can take missing columns from the fields, and then becomes the whole page.
    let has_row_per_item = |table: &Table| table.len() == fields.items.len();
    let main = tables(page).position(|table| {
        has_row_per_item(table)
            && names.iter().all(|name| table.column(name).is_some() || fields.find(name).is_some())
    });
    if let Some(main) = main {
        let table = tables(page).nth(main).expect("the position was found among the same tables");
        extend(table, names, fields);
        let table = table.clone();
        page.parts = vec![PagePart::Table(table)];
        return Ok(());
    }

    let are_only_fields = !tables(page).any(|table| names.iter().any(|name| table.column(name).is_some()));
    if are_only_fields {
        page.parts = vec![PagePart::Table(fields_table(names, fields))];
        return Ok(());
    }

    // Otherwise each table keeps the requested columns that it has. Headings stay, and other text is removed.
    page.parts.retain_mut(|part| match part {
        PagePart::Heading(_) => true,
        PagePart::Text(_) | PagePart::Paragraph { .. } | PagePart::Gap => false,
        PagePart::Table(table) => {
            let columns: Vec<usize> = names.iter().filter_map(|name| table.column(name)).collect();
            table.select(&columns);
            table.name_as_selected(names);
            !columns.is_empty()
        }
    });
    space(page);
    Ok(())
}

/// Inserts blank lines before headings and between tables.
fn space(page: &mut Page) {
    let parts = std::mem::take(&mut page.parts);
    let mut after_heading = true;
    for part in parts {
        let is_heading = matches!(part, PagePart::Heading(_));
        if !page.parts.is_empty() && (is_heading || !after_heading) {
            page.parts.push(PagePart::Gap);
        }
        after_heading = is_heading;
        page.parts.push(part);
    }
}

/// Gives a table with one row per item exactly these columns. Columns that it lacks are filled from the fields of the
/// items.
fn extend(table: &mut Table, names: &[String], fields: &ItemFields) {
    let columns: Vec<usize> = names
        .iter()
        .filter_map(|name| {
            table.column(name).or_else(|| {
                let field = fields.find(name)?;
                table.add_column(&head(&field), cells(&field, fields));
                Some(table.head().len() - 1)
            })
        })
        .collect();
    table.select(&columns);
    table.name_as_selected(names);
}

/// Adds the fields of the items that a list does not show, except nested ones and those that have no value in any item.
fn add_hidden_fields(page: &mut Page, fields: &ItemFields) {
    let is_only = tables(page).count() == 1;
    for table in tables(page) {
        if is_only && !table.has_wide_columns() && table.len() == fields.items.len() {
            for name in &fields.names {
                let is_shown = table.column(name).is_some();
                let mut values = fields.items.iter().map(|item| resolve(item, name));
                let is_plain = values.clone().all(|value| !value.is_object() && !value.is_array());
                let is_known = values.any(|value| !value.is_null());
                if !is_shown && is_plain && is_known {
                    table.add_column(&head(name), cells(name, fields));
                }
            }
        }
        table.widen();
    }
}

fn fields_table(names: &[String], fields: &ItemFields) -> Table {
    let mut table = Table::of(Vec::new());
    for _ in &fields.items {
        table.push(Vec::new());
    }
    for name in names {
        let field = fields.find(name).unwrap_or_else(|| name.clone());
        table.add_column(&head(&field), cells(&field, fields));
    }
    table.widen();
    table
}

fn head(field: &str) -> String {
    field.to_uppercase().replace('_', " ")
}

fn cells(field: &str, fields: &ItemFields) -> Vec<Cell> {
    fields.items.iter().map(|item| super::fields::cell(resolve(item, field))).collect()
}

fn unknown(page: &mut Page, name: &str, fields: &ItemFields) -> CliError {
    let mut known: Vec<String> = tables(page).flat_map(|table| table.head().to_vec()).collect();
    let mut seen: Vec<String> = known.iter().map(|name| normal(name)).collect();
    for field in &fields.names {
        if !seen.contains(&normal(field)) {
            seen.push(normal(field));
            known.push(field.clone());
        }
    }
    CliError::usage(format!("there is no column \"{name}\""))
        .hint(format!("available columns: {}", known.join(", ")))
}
