//! The time zone for parsing and showing times: that of the machine, or UTC with `--utc`.
//!
//! It is stored for the thread that runs a command. Times are parsed and formatted in many places that do not know the
//! options of the command.

use std::cell::Cell;

use jiff::tz::TimeZone;

thread_local! {
    static IS_UTC: Cell<bool> = const { Cell::new(false) };
}

/// Returns the time zone of the running command.
pub fn current() -> TimeZone {
    if IS_UTC.get() { TimeZone::UTC } else { TimeZone::system() }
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
