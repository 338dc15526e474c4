//! Text for the records that a group gives up with its offsets.

use kr_client::admin::TotalLag;
use kr_text::count::counted;

/// Describes a lag as a number of records. Offsets have gaps, so the number is an upper bound.
pub fn describe_unread(lag: TotalLag) -> String {
    match (lag.at_least().unwrap_or(0), lag.unknown()) {
        (0, 0) => "no unread records".to_owned(),
        (0, _) => "an unknown number of unread records".to_owned(),
        (known, 0) => format!("up to {}", counted(known, "unread record")),
        (known, unknown) => format!(
            "up to {} and an unknown number in {}",
            counted(known, "unread record"),
            counted(unknown, "more partition")
        ),
    }
}
