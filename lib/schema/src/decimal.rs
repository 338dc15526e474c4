//! Exact decimals as JSON numbers: an integer in two's complement, and the number of digits after the point.

use num_bigint::BigInt;

use crate::error::{DataError, shortened};
use crate::limits::MAX_DECIMAL_DIGITS;

/// Appends the number with exactly `scale` digits after the point. After an error, nothing is appended.
pub(crate) fn write(unscaled: &[u8], scale: i32, out: &mut Vec<u8>) -> Result<(), DataError> {
    let places = scale.unsigned_abs() as usize;
    // A byte holds about 2.4 digits.
    if unscaled.len() * 2 > MAX_DECIMAL_DIGITS || places > MAX_DECIMAL_DIGITS {
        return Err(DataError::new(format!("the decimal has more than {MAX_DECIMAL_DIGITS} digits")));
    }
    let (mut buffer, large);
    let digits = if unscaled.len() <= size_of::<i128>() {
        let sign = if unscaled.first().is_some_and(|byte| *byte >= 0x80) { -1 } else { 0 };
        buffer = itoa::Buffer::new();
        buffer.format(unscaled.iter().fold(sign, |number: i128, byte| (number << 8) | i128::from(*byte)))
    } else {
        large = BigInt::from_signed_bytes_be(unscaled).to_string();
        &large
    };
    let (sign, digits) = digits.as_bytes().split_at(usize::from(digits.starts_with('-')));
    out.extend_from_slice(sign);
    if scale > 0 {
        let (whole, fraction) = digits.split_at(digits.len().saturating_sub(places));
        out.extend_from_slice(if whole.is_empty() { b"0" } else { whole });
        out.push(b'.');
        out.resize(out.len() + places - fraction.len(), b'0');
        out.extend_from_slice(fraction);
    } else {
        out.extend_from_slice(digits);
    }
    if scale < 0 {
        out.push(b'e');
        out.extend_from_slice(itoa::Buffer::new().format(places).as_bytes());
    }
    Ok(())
}

/// Returns the text of [`write`], or `None` if the number is too long.
pub(crate) fn to_json(unscaled: &[u8], scale: i32) -> Option<String> {
    let mut out = Vec::new();
    write(unscaled, scale, &mut out).ok().and_then(|()| String::from_utf8(out).ok())
}

/// Returns the unscaled value of a number in a type with this precision and scale. Nothing is rounded.
pub(crate) fn parse_as(text: &str, precision: usize, scale: i32) -> Result<BigInt, DataError> {
    let (written, written_scale) = parse(text)?;
    let most = precision.min(MAX_DECIMAL_DIGITS);
    let error = |fault: String| DataError::new(format!("{} has more than {fault}", shortened(text)));
    let too_long = || error(format!("{most} digits, of which {scale} are after the point"));
    if scale.unsigned_abs() as usize > MAX_DECIMAL_DIGITS {
        return Err(too_long());
    }
    let factor = BigInt::from(10).pow(scale.abs_diff(written_scale));
    if scale < written_scale && &written % &factor != BigInt::ZERO {
        return Err(error(format!("{} after the point", kr_text::count::counted(scale, "digit"))));
    }
    let unscaled = if scale < written_scale { written / factor } else { written * factor };
    if unscaled.magnitude().to_string().len() > most { Err(too_long()) } else { Ok(unscaled) }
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
