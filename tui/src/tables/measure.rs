//! Units of numeric columns, and the parsing of numbers with units as displayed or in binary units.

use kr_text::duration::parse_duration;
use kr_text::size::parse_bytes;

kr_text::named_enum! {
    /// Unit of a number.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub enum Measure {
        /// Plain number.
        #[default]
        Count = "a number",
        /// Id of a node, which is shown without separators.
        NodeId = "a node id",
        /// Bytes.
        Bytes = "a size such as 812, 1.5KB or 4MiB",
        /// Seconds.
        Seconds = "a time such as 30, 45s or 1m22s",
    }

    /// Describes valid input, for messages.
    pub fn hint;
}

impl Measure {
    /// Parses a number with or without units.
    pub fn read(self, text: &str) -> Option<f64> {
        let plain = text.parse().ok();
        match self {
            Self::Count | Self::NodeId => plain,
            Self::Bytes => plain.or_else(|| Some(parse_bytes(text).ok()? as f64)),
            Self::Seconds => plain.or_else(|| Some(parse_duration(&text.to_lowercase()).ok()?.as_secs_f64())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn displayed_and_binary_units_are_accepted() {
        let read = |text| Measure::Bytes.read(text);
        assert_eq!(
            [read("812"), read("812B"), read("1k"), read("1.5KB")].map(Option::unwrap),
            [812.0, 812.0, 1_000.0, 1_500.0]
        );
        assert_eq!(
            [read("4MiB"), read("4mi"), read("2gb")].map(Option::unwrap),
            [4_194_304.0, 4_194_304.0, 2_000_000_000.0]
        );
        assert_eq!([read("1x"), read("kb"), read("1k2")], [None; 3]);
        let read = |text| Measure::Seconds.read(text);
        assert_eq!(
            [read("60"), read("1m"), read("1m22s"), read("3h05m"), read("2d")].map(Option::unwrap),
            [60.0, 60.0, 82.0, 11_100.0, 172_800.0]
        );
        assert_eq!([read("1m22"), read("1kb"), read("m")], [None; 3]);
        assert_eq!(Measure::Count.read("1k"), None);
    }
}
