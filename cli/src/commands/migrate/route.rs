//! Output of the upgrades before and after a migration.

use kr_migrate::inputs::Readiness;
use kr_migrate::runbook::{Route, RoutePosition};

use crate::commands::prelude::*;

/// Writes the steps of the upgrade that is due. Writes nothing if there is none.
pub(super) fn write_route(route: &Route, page: &mut Page) {
    if let Some((heading, steps)) = route.lines().split_first() {
        page.heading(heading);
        steps.iter().for_each(|line| page.line(line));
    }
}

/// Like [`write_route`], but does not demand an upgrade of a cluster that can migrate without it.
pub(super) fn write_route_unless_ready(route: &Route, readiness: Readiness, page: &mut Page) {
    if readiness != Readiness::Ready || route.position == RoutePosition::UpgradeToKafka4 {
        write_route(route, page);
    } else if route.position == RoutePosition::UpgradeToKafka3 {
        page.gap();
        page.line(
            "The brokers use a protocol version before 3.9. The migration works with it, and keeps it.",
        );
    }
}

/// Prints the same steps on standard error, for commands whose output is a list of other items.
pub(super) fn note_route(route: &Route, context: &mut Context) {
    route.lines().iter().for_each(|line| context.note(line));
}
