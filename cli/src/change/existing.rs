//! What `--if-not-exists` says about objects that exist with other settings. Nothing is changed in them, so there is no review.

use kr_ops::existing::SettingDifference;
use kr_text::list::first_lines;

use crate::context::Context;

/// Maximum number of suggested commands.
const HINTS_MAX: usize = 10;

/// Counts the topics that are known to differ, and prints the commands that change them.
pub(crate) fn report_topics<'a>(
    topics: impl Iterator<Item = (&'a str, &'a [SettingDifference])>,
    context: &mut Context,
) {
    let is_known = |difference: &SettingDifference| difference.actual.is_some();
    let different = Vec::from_iter(topics.filter(|(_, differences)| differences.iter().any(is_known)));
    match different[..] {
        [] => return,
        [(name, _)] => context.warning(format!("topic \"{name}\" already exists with other settings")),
        _ => context.warning(format!("{} topics already exist with other settings", different.len())),
    }

    let differences = different.iter().flat_map(|(_, differences)| *differences);
    let hints = Vec::from_iter(differences.flat_map(|difference| &difference.hint));
    let (shown, remainder) = first_lines(&hints, HINTS_MAX);
    for hint in shown {
        context.hint(hint);
    }
    if let Some(remainder) = remainder {
        context.hint(format!("{remainder}, which -o json lists"));
    }
}

/// Says that a group exists, and how it differs.
pub(crate) fn report_group(name: &str, differences: &[SettingDifference], context: &mut Context) {
    if differences.is_empty() {
        context.status(format!("group \"{name}\" already exists"));
    }
    for difference in differences {
        context.warning(format!("group \"{name}\" already exists; {difference}"));
        if let Some(hint) = &difference.hint {
            context.hint(hint);
        }
    }
}
