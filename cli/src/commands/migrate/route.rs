//! Output of the upgrades before and after a migration, for commands whose output is a list of other items.

use kr_migrate::runbook::Route;

use crate::commands::prelude::*;

/// Prints the steps on standard error.
pub(super) fn note_route(route: &Route, context: &mut Context) {
    route.lines().iter().for_each(|line| context.status(line));
}
