//! Cells of CSV files that are opened in a spreadsheet.
//!
//! Any client can name its group `=HYPERLINK(...)`, and a spreadsheet evaluates such a cell even if it is quoted. An
//! apostrophe in front of it makes it text.

use std::borrow::Cow;

/// Returns true if a spreadsheet may evaluate the cell. Numbers such as `-1` and a single `-` are not formulas.
pub fn is_formula(cell: &str) -> bool {
    let Some(rest) = cell.trim_start().strip_prefix(['=', '+', '-', '@', '＝', '＋', '－', '＠']) else {
        return false;
    };
    let is_number = rest.starts_with(|c: char| c.is_ascii_digit()) && cell.parse::<f64>().is_ok();
    !rest.is_empty() && !is_number
}

/// Puts an apostrophe in front of a formula. A formula after apostrophes gets one more, so that [`original`] can restore
/// every text.
pub fn as_text(cell: &str) -> Cow<'_, str> {
    if is_formula(cell.trim_start_matches('\'')) {
        Cow::Owned(format!("'{cell}"))
    } else {
        Cow::Borrowed(cell)
    }
}

/// Removes the apostrophe that [`as_text`] added.
pub fn original(cell: &str) -> &str {
    cell.strip_prefix('\'').filter(|rest| is_formula(rest.trim_start_matches('\''))).unwrap_or(cell)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn formulas_become_text() {
        for cell in ["=1+1", "+A1", "-1+2", "@SUM(A1)", " =1", "\t=1", "\r=1", "-inf", "=1", "＝1"] {
            assert_eq!(as_text(cell), format!("'{cell}"));
        }
    }

    #[test]
    fn numbers_and_other_text_are_unchanged() {
        for cell in ["-1", "-0.5", "-1e-7", "+3", "-", "", "a=b", "'a"] {
            assert_eq!(as_text(cell), cell);
        }
    }

    proptest! {
        #[test]
        fn original_text_is_restored(cell in "['= a1-]{0,5}") {
            let written = as_text(&cell);
            prop_assert!(!is_formula(&written));
            prop_assert_eq!(original(&written), cell.as_str());
        }
    }
}
