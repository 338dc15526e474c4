//! Numbers of a filter. They are compared digit by digit, so that 64-bit ids and decimals stay exact.

use std::cmp::Ordering;

/// Compares two numbers in decimal notation. Returns `None` if a text is not a number.
pub fn compare(left: &str, right: &str) -> Option<Ordering> {
    match (Decimal::parse(left), Decimal::parse(right)) {
        (Some(left), Some(right)) => Some(left.compare(&right)),
        // Infinity, or an exponent without a practical meaning.
        _ => left.parse::<f64>().ok()?.partial_cmp(&right.parse().ok()?),
    }
}

/// Returns a number without the zeros at the end of its fraction: the text of `12.50` is `12.5`.
pub fn shortest(number: &str) -> &str {
    let is_fraction = number.contains('.') && !number.contains(['e', 'E']);
    if is_fraction { number.trim_end_matches('0').trim_end_matches('.') } else { number }
}

/// Number of the form `0.DIGITS * 10^exponent`.
struct Decimal<'a> {
    /// -1, 0 or 1.
    sign: i8,
    /// Digits from the first one that is not zero. They may contain a point.
    digits: &'a str,
    exponent: i64,
}

impl<'a> Decimal<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let sign = if text.starts_with('-') { -1 } else { 1 };
        let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
        let (mantissa, exponent) = match unsigned.split_once(['e', 'E']) {
            Some((mantissa, exponent)) => (mantissa, exponent.parse::<i32>().ok()?),
            None => (unsigned, 0),
        };
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let count = whole.len() + fraction.len();
        if count == 0 || !whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        let digits = mantissa.trim_start_matches(['0', '.']);
        let zeros = count - (digits.len() - usize::from(digits.contains('.')));
        let exponent = i64::from(exponent) + whole.len() as i64 - zeros as i64;
        Some(Self { sign: if digits.is_empty() { 0 } else { sign }, digits, exponent })
    }

    fn compare(&self, other: &Self) -> Ordering {
        if self.sign != other.sign || self.sign == 0 {
            return self.sign.cmp(&other.sign);
        }
        let digits = |number: &Decimal<'a>| {
            number.digits.trim_end_matches(['0', '.']).bytes().filter(|byte| *byte != b'.')
        };
        let magnitude = self.exponent.cmp(&other.exponent).then_with(|| digits(self).cmp(digits(other)));
        if self.sign < 0 { magnitude.reverse() } else { magnitude }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn numbers_that_are_equal_as_floats_differ() {
        for (less, more) in [
            ("9007199254740992", "9007199254740993"),
            ("-9223372036854775808", "-9223372036854775807"),
            ("12345678901234567890.12", "12345678901234567890.13"),
            ("0.1", "0.10000000000000000001"),
            ("1e400", "2e400"),
            ("5", "Infinity"),
        ] {
            assert_eq!(
                (compare(less, more), compare(more, less)),
                (Some(Ordering::Less), Some(Ordering::Greater))
            );
        }
    }

    #[test]
    fn spelling_does_not_matter() {
        for (left, right) in [("12.50", "12.5"), ("1e3", "1000."), ("-0.0", "0e9"), ("+.05", "005E-2")] {
            assert_eq!(compare(left, right), Some(Ordering::Equal), "{left} {right}");
        }
        for text in ["", ".", "-", "1.2.3", "1e", "0x10", "NaN"] {
            assert_eq!(compare(text, "1"), None, "{text}");
        }
    }

    proptest! {
        #[test]
        fn short_numbers_compare_like_floats(
            left in r"-?[0-2]{1,4}(\.[0-2]{1,4})?(e-?[0-3])?",
            right in r"-?[0-2]{1,4}(\.[0-2]{1,4})?(e-?[0-3])?",
        ) {
            let float = |text: &str| text.parse::<f64>().unwrap();
            prop_assert_eq!(compare(&left, &right), float(&left).partial_cmp(&float(&right)));
        }
    }
}
