//! Parses and formats sizes: `50MiB/s`, `1.5 GB`, `64k`, `10485760`.

use bytesize::{ByteSize, GB, GIB, KB, KIB, MB, MIB, TIB};

/// Reads an amount of bytes, or a rate with `/s` behind it. A bare number is bytes.
///
/// Units are those of Kubernetes, with or without a `B`, in any case: `k`, `M`, `G` are powers of 1000, `Ki`, `Mi`,
/// `Gi` powers of 1024.
///
/// # Errors
/// It is not an amount of bytes; the message lists the accepted forms.
pub fn parse_bytes(text: &str) -> Result<u64, String> {
    let amount = text.trim().trim_end_matches("/s");
    let is_fraction_of_a_byte = amount.contains('.') && amount.parse::<f64>().is_ok();
    // The library saturates.
    let size = amount.parse().ok().filter(|ByteSize(bytes)| *bytes < u64::MAX && !is_fraction_of_a_byte);
    size.map(|size| size.0)
        .ok_or_else(|| format!("`{text}` is not a size: use 50MiB, 1Gi, 1.5GB, 64k, or a number of bytes"))
}

/// Formats a size as one word that [`parse_bytes`] reads as the same number.
pub fn exact_bytes(bytes: u64) -> String {
    let units = [("TiB", TIB), ("GiB", GIB), ("GB", GB), ("MiB", MIB), ("MB", MB), ("KiB", KIB), ("kB", KB)];
    let unit = units.into_iter().find(|(_, factor)| bytes > 0 && bytes.is_multiple_of(*factor));
    let (name, factor) = unit.unwrap_or(("B", 1));
    format!("{}{name}", bytes / factor)
}

/// Formats a size with three digits and a binary unit.
pub fn human_bytes(bytes: u64) -> String {
    let with_decimals = |decimals: usize| format!("{:.decimals$}", ByteSize(bytes).display().iec());
    let fits = |text: &String| text.len() <= "1.50 GiB".len();
    [2, 1].into_iter().map(with_decimals).find(fits).unwrap_or_else(|| with_decimals(0))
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
            (1023 << 40, "1023 TiB"),
        ] {
            assert_eq!(human_bytes(bytes), text);
        }
    }
}
