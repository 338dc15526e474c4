//! Parses and formats sizes: `50MiB/s`, `1.5 GB`, `64k`, `10485760`.

/// Binary units, largest first. The first letter alone stands for the decimal unit.
const UNITS: [(&str, u64); 5] =
    [("PiB", 1 << 50), ("TiB", 1 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)];

/// Reads an amount of bytes, or a rate with `/s` behind it. A bare number is bytes.
///
/// Units are those of Kubernetes, with or without a `B`, in any case: `k`, `M`, `G` are powers of 1000, `Ki`, `Mi`,
/// `Gi` powers of 1024.
///
/// # Errors
/// It is not an amount of bytes; the message lists the accepted forms.
pub fn parse_bytes(text: &str) -> Result<u64, String> {
    let wrong = || format!("`{text}` is not a size: use 50MiB, 1Gi, 1.5GB, 64k, or a number of bytes");
    let plain = text.trim();
    let plain = plain.strip_suffix("/s").unwrap_or(plain).trim_end();
    let end = plain.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(plain.len());
    let number = &plain[..end];
    let unit = plain[end..].trim_start();
    let factor = factor(unit).ok_or_else(wrong)?;

    if let Ok(whole) = number.parse::<u64>() {
        return whole.checked_mul(factor).ok_or_else(wrong);
    }

    let (whole, fraction) = number.split_once('.').ok_or_else(wrong)?;
    let is_digits = |text: &str| !text.is_empty() && text.chars().all(|c| c.is_ascii_digit());
    if !is_digits(whole) || !is_digits(fraction) || fraction.len() > 9 || unit.is_empty() {
        return Err(wrong());
    }
    let scale = 10u128.pow(u32::try_from(fraction.len()).map_err(|_| wrong())?);
    let digits: u128 = format!("{whole}{fraction}").parse().map_err(|_| wrong())?;
    u64::try_from(digits * u128::from(factor) / scale).map_err(|_| wrong())
}

/// Returns the number of bytes in a unit.
fn factor(unit: &str) -> Option<u64> {
    let unit = unit.to_ascii_lowercase();
    let prefix = unit.strip_suffix('b').unwrap_or(&unit);
    let (letter, is_binary) = prefix.strip_suffix('i').map_or((prefix, false), |letter| (letter, true));
    let power = ["", "k", "m", "g", "t", "p"].iter().position(|known| *known == letter)?;
    if is_binary && power == 0 {
        return None;
    }
    let base: u64 = if is_binary { 1_024 } else { 1_000 };
    Some(base.pow(u32::try_from(power).ok()?))
}

/// Formats a size as one word that [`parse_bytes`] reads as the same number.
pub fn exact_bytes(bytes: u64) -> String {
    let decimal = [("GB", 1_000_000_000), ("MB", 1_000_000), ("kB", 1_000)];
    let unit = decimal.iter().chain(&UNITS).filter(|(_, factor)| bytes > 0 && bytes.is_multiple_of(*factor));
    let (name, factor) = unit.max_by_key(|(_, factor)| *factor).unwrap_or(&("B", 1));
    format!("{}{name}", bytes / factor)
}

/// Formats a size with three digits and a binary unit.
pub fn human_bytes(bytes: u64) -> String {
    let unit = UNITS[1..].iter().find(|(_, factor)| bytes >= *factor);
    let Some((name, factor)) = unit else { return format!("{bytes} B") };
    let hundredths = u128::from(bytes) * 100 / u128::from(*factor);
    match hundredths {
        0..1_000 => format!("{}.{:02} {name}", hundredths / 100, hundredths % 100),
        1_000..10_000 => format!("{}.{} {name}", hundredths / 100, hundredths % 100 / 10),
        _ => format!("{} {name}", hundredths / 100),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exact_size_is_read_back() {
        for text in ["0B", "1025B", "100KiB", "50MB", "50MiB", "1500kB"] {
            assert_eq!(exact_bytes(parse_bytes(text).unwrap()), text);
        }
    }

    #[test]
    fn amounts_are_read_in_every_usual_form() {
        for (text, bytes) in [
            ("0", 0),
            ("10485760", 10_485_760),
            ("50MiB/s", 52_428_800),
            ("50 MB/s", 50_000_000),
            ("1.5GiB", 1_610_612_736),
            ("2kb", 2_000),
            ("64k", 64_000),
            ("1Gi", 1 << 30),
            ("1 GiB", 1 << 30),
            ("3mi/s", 3 << 20),
            ("1.25k", 1_250),
            ("7B", 7),
        ] {
            assert_eq!(parse_bytes(text), Ok(bytes), "{text}");
        }
        for text in
            ["", "-1", "MiB", "1.5", "1..5MB", "1e9", "99999999TiB", "10 apples", "1kx", "1é", "1,5GB"]
        {
            assert!(parse_bytes(text).unwrap_err().contains("use 50MiB"), "{text}");
        }
    }

    #[test]
    fn amounts_are_written_with_three_digits() {
        for (bytes, text) in [
            (0, "0 B"),
            (1023, "1023 B"),
            (1024, "1.00 KiB"),
            (1_610_612_736, "1.50 GiB"),
            (52_428_800, "50.0 MiB"),
            (1 << 50, "1024 TiB"),
        ] {
            assert_eq!(human_bytes(bytes), text);
        }
    }
}
