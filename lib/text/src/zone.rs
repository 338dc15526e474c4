//! The time zone for parsing and showing times: that of the machine, or UTC with `--utc`.
//!
//! It is stored for the thread that runs a command. Times are parsed and formatted in many places that do not know the
//! options of the command.

use std::cell::Cell;

use jiff::tz::TimeZone;

thread_local! {
    static IS_UTC: Cell<bool> = const { Cell::new(false) };
}

/// Values of `TZ` that mean UTC, also on a machine without a database of time zones.
const NAMES_OF_UTC: [&str; 3] = ["UTC", "Etc/UTC", "GMT"];

/// Returns the time zone of the running command. It is unknown only if `TZ` names a zone that this machine lacks.
pub fn current() -> TimeZone {
    if IS_UTC.get() {
        return TimeZone::UTC;
    }

    let zone = TimeZone::system();
    // Most containers have no time zone, and their clock is in UTC.
    let is_utc = zone.is_unknown()
        && std::env::var("TZ").ok().is_none_or(|name| NAMES_OF_UTC.contains(&name.as_str()));
    if is_utc { TimeZone::UTC } else { zone }
}

/// Selects the time zone until the returned value is dropped.
pub fn choose(is_utc: bool) -> Choice {
    Choice { before: IS_UTC.replace(is_utc) }
}

/// Selected time zone. Dropping it restores the previous one.
#[derive(Debug)]
#[must_use = "the previous time zone is restored when this value is dropped"]
pub struct Choice {
    before: bool,
}

impl Drop for Choice {
    fn drop(&mut self) {
        IS_UTC.set(self.before);
    }
}
