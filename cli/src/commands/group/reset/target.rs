//! Parses `--to POSITION`, the position at which a group continues to read.
//!
//! In addition to the forms of [`LogPosition`] there are `current` (the committed offset), `group:OTHER` (the offsets
//! of another group) and `file:FILE` (the offsets in a file, `-` for standard input). `-5` counts from the committed
//! offset, and `+5` from the next record.

use jiff::Timestamp;
use kr_ops::group::reset::positions::Target;
use kr_records::log_position::{LogPosition, PositionError};

/// Parses a position.
pub fn parse(text: &str, now: Timestamp) -> Result<Target, PositionError> {
    let unknown = || PositionError::Unknown(text.to_owned());
    if text == "current" {
        return Ok(Target::Current);
    }
    if let Some(group) = text.strip_prefix("group:") {
        return (!group.is_empty()).then(|| Target::Group(group.to_owned())).ok_or_else(unknown);
    }
    if let Some(file) = text.strip_prefix("file:") {
        return (!file.is_empty()).then(|| Target::File(file.into())).ok_or_else(unknown);
    }
    LogPosition::parse(text, now).map(|position| match position {
        LogPosition::Earliest => Target::Earliest,
        LogPosition::Latest => Target::Latest,
        LogPosition::Offset(offset) => Target::Offset(offset),
        LogPosition::Forward(0) => Target::Shift(0),
        LogPosition::Forward(count) => Target::Skip(count),
        LogPosition::Back(count) => Target::Shift(count.saturating_neg()),
        LogPosition::Time(ms) => Target::Timestamp(ms),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> Option<Target> {
        parse(text, Timestamp::from_second(1_700_000_000).unwrap()).ok()
    }

    #[test]
    fn positions_can_be_parsed_in_every_form() {
        for (text, target) in [
            ("earliest", Target::Earliest),
            ("end", Target::Latest),
            ("current", Target::Current),
            ("17", Target::Offset(17)),
            ("+5", Target::Skip(5)),
            ("+0", Target::Shift(0)),
            ("-5", Target::Shift(-5)),
            ("-1h", Target::Timestamp(1_699_996_400_000)),
            ("PT1H", Target::Timestamp(1_699_996_400_000)),
            ("@1700000000", Target::Timestamp(1_700_000_000_000)),
            ("2023-11-14T22:13:20Z", Target::Timestamp(1_700_000_000_000)),
            ("now", Target::Timestamp(1_700_000_000_000)),
            ("group:other", Target::Group("other".to_owned())),
            ("file:-", Target::File("-".into())),
        ] {
            assert_eq!(at(text), Some(target), "{text}");
        }
    }

    #[test]
    fn invalid_positions_are_rejected() {
        for wrong in
            ["", "somewhere", "group:", "file:", "@soon", "5x", "99999999999999999999", "1700000000000"]
        {
            assert_eq!(at(wrong), None, "{wrong}");
        }
    }
}
