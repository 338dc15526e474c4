//! Output of the upgrades before and after a migration.

use kr_migrate::runbook::Route;

use crate::commands::prelude::*;

/// Writes the steps of the upgrade that is due. Writes nothing if there is none.
pub(super) fn write_route(route: &Route, page: &mut Page) {
    if let Some((heading, steps)) = route.lines().split_first() {
        page.heading(heading);
        steps.iter().for_each(|line| page.line(line));
    }
}

/// Prints the same steps on standard error, for commands whose output is a list of other items.
pub(super) fn note_route(route: &Route, context: &mut Context) {
    route.lines().iter().for_each(|line| context.note(line));
}
