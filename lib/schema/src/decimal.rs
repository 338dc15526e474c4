//! Exact decimals as JSON numbers: an integer in two's complement, and the number of digits after the point.

use num_bigint::BigInt;

use crate::error::{DataError, shortened};
use crate::limits::MAX_DECIMAL_DIGITS;

/// Appends the number with exactly `scale` digits after the point. After an error, nothing is appended.
/// `unscaled` is big-endian. A negative scale is written as an exponent.
pub(crate) fn write(unscaled: &[u8], scale: i32, out: &mut Vec<u8>) -> Result<(), DataError> {
    let places = scale.unsigned_abs() as usize;
    // A byte holds about 2.4 digits.
    if unscaled.len() * 2 > MAX_DECIMAL_DIGITS || places > MAX_DECIMAL_DIGITS {
        return Err(DataError::new(format!("the decimal has more than {MAX_DECIMAL_DIGITS} digits")));
    }

    let mut buffer;
    let large;
    // Most numbers fit into an `i128`, which needs no allocation.
    let digits = if unscaled.len() <= size_of::<i128>() {
        // Starting with all bits set extends the sign of a negative number.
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

/// Number with the scale that its text has.
pub(crate) struct Decimal {
    /// Integer in two's complement, in as few bytes as possible.
    pub unscaled: Vec<u8>,
    pub scale: i32,
}

impl Decimal {
    /// Parses a number such as `-12.50` or `1e3`.
    pub(crate) fn parse(text: &str) -> Result<Decimal, DataError> {
        match parse_short(text) {
            Some((unscaled, scale)) => Ok(Decimal { unscaled: short_bytes(unscaled), scale }),
            None => parse(text)
                .map(|(unscaled, scale)| Decimal { unscaled: unscaled.to_signed_bytes_be(), scale }),
        }
    }
}

/// Returns the number of digits of the unscaled value of a valid number.
pub(crate) fn precision(text: &[u8]) -> usize {
    let digits =
        text.iter().take_while(|byte| !matches!(byte, b'e' | b'E')).filter(|byte| byte.is_ascii_digit());
    digits.skip_while(|digit| **digit == b'0').count().max(1)
}

/// Parses an integer, which may be written as `1.0` or `1e3`.
pub(crate) fn parse_integer(text: &str) -> Option<i128> {
    let exact = || parse_as(text, usize::MAX, 0).ok()?.try_into().ok();
    text.parse::<i64>().ok().map(i128::from).or_else(exact)
}

/// Returns the unscaled value of a number in a type with this precision and scale, in two's complement.
pub(crate) fn unscaled_bytes(text: &str, precision: usize, scale: i32) -> Result<Vec<u8>, DataError> {
    let short = parse_short(text).and_then(|(written, written_scale)| {
        written.checked_mul(10_i64.checked_pow(scale.checked_sub(written_scale)?.try_into().ok()?)?)
    });
    match short
        .filter(|unscaled| (unscaled.unsigned_abs().checked_ilog10().unwrap_or(0) as usize) < precision)
    {
        Some(unscaled) => Ok(short_bytes(unscaled)),
        None => parse_as(text, precision, scale).map(|unscaled| unscaled.to_signed_bytes_be()),
    }
}

/// Returns true if a number is a whole multiple of another.
pub(crate) fn is_multiple(number: &str, unit: &str) -> bool {
    let (Ok((number, scale)), Ok((unit, unit_scale))) = (parse(number), parse(unit)) else { return false };
    let factor = BigInt::from(10).pow(scale.abs_diff(unit_scale));
    let (number, unit) = if scale < unit_scale { (number * factor, unit) } else { (number, unit * factor) };
    unit != BigInt::ZERO && number % unit == BigInt::ZERO
}

/// Parses the usual numbers, which have no exponent and fit 64 bits. This is many times faster than [`parse`].
fn parse_short(text: &str) -> Option<(i64, i32)> {
    let digits = text.strip_prefix('-').unwrap_or(text);
    let mut unscaled = 0_i64;
    let mut scale = None;
    for byte in digits.bytes() {
        match (byte, scale) {
            (b'0'..=b'9', _) => {
                unscaled = unscaled.checked_mul(10)?.checked_add((byte - b'0').into())?;
                scale = scale.map(|scale: i32| scale + 1);
            }
            (b'.', None) => scale = Some(0),
            _ => return None,
        }
    }

    let is_usual = digits.len() <= 40 && digits.starts_with(|c: char| c.is_ascii_digit());
    let is_negative = digits.len() < text.len();
    is_usual.then_some((if is_negative { -unscaled } else { unscaled }, scale.unwrap_or(0)))
}

fn short_bytes(number: i64) -> Vec<u8> {
    let sign_bits = (number ^ (number >> 63)).leading_zeros() as usize;
    number.to_be_bytes()[(sign_bits - 1) / 8..].to_vec()
}

/// Returns the unscaled value of a number in a type with this precision and scale. Nothing is rounded.
fn parse_as(text: &str, precision: usize, scale: i32) -> Result<BigInt, DataError> {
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

/// Parses a number into its unscaled value and scale.
fn parse(text: &str) -> Result<(BigInt, i32), DataError> {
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

    fn to_json(unscaled: &[u8], scale: i32) -> Option<String> {
        let mut out = Vec::new();
        write(unscaled, scale, &mut out).ok().and_then(|()| String::from_utf8(out).ok())
    }

    proptest::proptest! {
        #[test]
        fn short_numbers_give_the_bytes_of_long_ones(text in "-?[0-9]{1,20}(\\.[0-9]{0,4})?|-?12[789]", most in 1..22_usize) {
            let long = parse_as(&text, most, 3).map(|unscaled| unscaled.to_signed_bytes_be());
            assert_eq!(unscaled_bytes(&text, most, 3), long);
            let (unscaled, _) = parse(&text).unwrap();
            assert_eq!(Decimal::parse(&text).unwrap().unscaled, unscaled.to_signed_bytes_be());
            assert_eq!(precision(text.as_bytes()), unscaled.magnitude().to_string().len());
        }
    }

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
