//! Exact decimals as JSON numbers: an integer in two's complement, and the number of digits after the point.

use num_bigint::{BigInt, Sign};

use crate::error::DataError;
use crate::limits::MAX_DECIMAL_DIGITS;

/// Returns the number with exactly `scale` digits after the point. `None` if it exceeds [`MAX_DECIMAL_DIGITS`].
pub(crate) fn to_json(unscaled: &[u8], scale: i32) -> Option<String> {
    let places = scale.unsigned_abs() as usize;
    // A byte holds about 2.4 digits.
    if unscaled.len() * 2 > MAX_DECIMAL_DIGITS || places > MAX_DECIMAL_DIGITS {
        return None;
    }
    let number = BigInt::from_signed_bytes_be(unscaled);
    let (sign, digits) =
        (if number.sign() == Sign::Minus { "-" } else { "" }, number.magnitude().to_string());
    Some(match scale {
        ..0 => format!("{sign}{digits}e{places}"),
        0 => format!("{sign}{digits}"),
        _ => {
            let padded = format!("{digits:0>width$}", width = places + 1);
            let (whole, fraction) = padded.split_at(padded.len() - places);
            format!("{sign}{whole}.{fraction}")
        }
    })
}

/// Parses a number such as `-12.50` or `1e3` into its unscaled value and scale.
pub(crate) fn parse(text: &str) -> Result<(BigInt, i32), DataError> {
    let parsed = || {
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let scale = i32::try_from(fraction.len()).ok()?.checked_sub(exponent.parse().ok()?)?;
        let digits = || whole.strip_prefix('-').unwrap_or(whole).bytes().chain(fraction.bytes());
        let is_small = digits().count().max(scale.unsigned_abs() as usize) <= 2 * MAX_DECIMAL_DIGITS;
        (is_small && digits().all(|byte| byte.is_ascii_digit())).then_some(())?;
        Some(([whole, fraction].concat().parse().ok()?, scale))
    };
    parsed().ok_or_else(|| DataError::expected("a decimal number", text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_keeps_value_and_scale() {
        for text in ["0", "0.00", "-0.05", "12.50", "-128", "7e3", "123456789012345678901234567890.123456789"]
        {
            let (unscaled, scale) = parse(text).unwrap();
            assert_eq!(to_json(&unscaled.to_signed_bytes_be(), scale).unwrap(), text);
        }
        assert_eq!(to_json(&[0xff, 0x38], 2).unwrap(), "-2.00");
        assert_eq!(to_json(&[1], i32::MAX), None);
        for text in ["", "-", "1_0", "1.-2", "NaN", "1e999999999"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
