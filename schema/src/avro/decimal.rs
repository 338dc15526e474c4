//! Decimals as exact JSON numbers. In the data, they are integers in two's complement, most significant byte first.

use num_bigint::BigInt;

use crate::error::DataError;

/// Size of a decimal in the data. The time of a conversion grows with the square of it.
const MAX_BYTES: usize = 1024;

/// Digits of a decimal that always fit into [`MAX_BYTES`].
const MAX_DIGITS: usize = 2400;

/// Largest scale that is written with zeros instead of an exponent.
const MAX_PLAIN_SCALE: usize = 1000;

/// Appends `unscaled` times ten to the power of `-scale`, with all digits of the scale.
pub(super) fn write(unscaled: &[u8], scale: i64, out: &mut Vec<u8>) -> Result<(), DataError> {
    let (mut buffer, large);
    let digits = if unscaled.len() <= 16 {
        let sign = if unscaled.first().is_some_and(|byte| *byte >= 0x80) { -1 } else { 0 };
        buffer = itoa::Buffer::new();
        buffer.format(unscaled.iter().fold(sign, |number: i128, byte| number << 8 | i128::from(*byte)))
    } else if unscaled.len() <= MAX_BYTES {
        large = BigInt::from_signed_bytes_be(unscaled).to_string();
        &large
    } else {
        return Err(DataError::new(format!("the decimal has more than {MAX_BYTES} bytes")));
    };
    let (sign, digits) = digits.as_bytes().split_at(usize::from(digits.starts_with('-')));
    out.extend_from_slice(sign);
    match usize::try_from(scale) {
        Ok(0) => out.extend_from_slice(digits),
        Ok(scale @ ..=MAX_PLAIN_SCALE) => {
            let (whole, fraction) = digits.split_at(digits.len().saturating_sub(scale));
            out.extend_from_slice(if whole.is_empty() { b"0" } else { whole });
            out.push(b'.');
            out.resize(out.len() + scale - fraction.len(), b'0');
            out.extend_from_slice(fraction);
        }
        _ => {
            out.extend_from_slice(digits);
            out.push(b'e');
            out.extend_from_slice(itoa::Buffer::new().format(-scale).as_bytes());
        }
    }
    Ok(())
}

/// Number as written: its digits times ten to the power of `-scale`.
#[derive(Debug)]
pub(super) struct Decimal {
    is_negative: bool,
    /// Digits without leading zeros; empty for zero.
    digits: String,
    pub scale: i64,
}

impl Decimal {
    /// Parses a number such as `-12.50` or `1e3`.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (number, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let unsigned = number.strip_prefix('-').unwrap_or(number);
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let digits = [whole, fraction].concat();
        if whole.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        let scale = i64::try_from(fraction.len()).ok()?.checked_sub(exponent.parse().ok()?)?;
        Some(Self {
            is_negative: unsigned != number,
            digits: digits.trim_start_matches('0').to_owned(),
            scale,
        })
    }

    /// Returns the integer that means this number at a scale. Nothing is rounded.
    pub(super) fn unscaled(&self, scale: i64, precision: usize) -> Result<BigInt, String> {
        let significant = self.digits.trim_end_matches('0');
        if significant.is_empty() {
            return Ok(BigInt::ZERO);
        }
        let zeros = (self.digits.len() - significant.len()) as i64;
        let Ok(zeros) = usize::try_from(scale.saturating_sub(self.scale).saturating_add(zeros)) else {
            return Err(format!("has more than {scale} digits after the point"));
        };
        let most = precision.min(MAX_DIGITS);
        if zeros.saturating_add(significant.len()) > most {
            return Err(format!("has more than {most} digits, of which {scale} are after the point"));
        }
        let sign = if self.is_negative { "-" } else { "" };
        format!("{sign}{significant}{}", "0".repeat(zeros)).parse().map_err(|_| "is not a number".to_owned())
    }
}
