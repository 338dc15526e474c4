//! The system clock, for the threads that perform I/O. All other code gets the time as an argument or in a message.

use std::time::SystemTime;

use crate::snapshot::Time;

/// Returns the current time of the system clock.
pub fn system_time() -> Time {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Time(i64::try_from(since.as_millis()).unwrap_or(i64::MAX))
}
