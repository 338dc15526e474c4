//! `--rate`: limits the number of records or bytes per second, evenly distributed.

use std::time::Duration;

use kr_text::size::parse_bytes;
use tokio::time::Instant;

/// Maximum delay that is compensated for, so that a pause is not followed by a burst.
const BURST: Duration = Duration::from_millis(200);

/// Rate limit.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Rate {
    /// Records per second.
    Records(f64),
    /// Bytes per second.
    Bytes(f64),
}

impl Rate {
    /// Returns the time that records with this total size take.
    pub fn seconds(self, records: usize, bytes: usize) -> f64 {
        match self {
            Self::Records(rate) => records as f64 / rate,
            Self::Bytes(rate) => bytes as f64 / rate,
        }
    }
}

/// Parses a rate: `100` or `0.5` are records per second, `1MiB` or `500kB/s` are bytes per second.
pub fn parse_rate(text: &str) -> Result<Rate, String> {
    let plain = text.trim();
    let plain = plain.strip_suffix("/s").unwrap_or(plain).trim_end();
    let wrong =
        || format!("`{text}` is not a rate: use 100 for records per second, or 1MiB or 500kB for bytes");
    let unit = plain.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.').trim_start();
    let number = plain[..plain.len() - unit.len()].trim_end();
    if unit.is_empty() {
        let rate = number.parse().ok().filter(|rate: &f64| *rate > 0.0 && rate.is_finite());
        return rate.map(Rate::Records).ok_or_else(wrong);
    }
    let bytes = parse_bytes(plain).ok().filter(|bytes| *bytes > 0).ok_or_else(wrong)?;
    if unit.len() == 1 && !unit.eq_ignore_ascii_case("b") {
        return Err(format!(
            "`{text}` is ambiguous: use {bytes} for records per second, or {number}{unit}B for bytes"
        ));
    }
    Ok(Rate::Bytes(bytes as f64))
}

/// Enforces a rate.
#[derive(Debug)]
pub struct RateLimiter {
    rate: Rate,
    due: Instant,
}

impl RateLimiter {
    /// Creates a limit that starts now.
    pub fn new(rate: Rate) -> Self {
        Self { rate, due: Instant::now() }
    }

    /// Returns the pause before the next record of this size, and counts the record as sent.
    pub fn pause(&mut self, bytes: usize) -> Duration {
        self.pause_at(bytes, Instant::now())
    }

    /// Like [`RateLimiter::pause`], for records that take this time at the rate ([`Rate::seconds`]).
    pub fn pause_for(&mut self, seconds: f64) -> Duration {
        self.reserve(seconds, Instant::now())
    }

    fn pause_at(&mut self, bytes: usize, now: Instant) -> Duration {
        self.reserve(self.rate.seconds(1, bytes), now)
    }

    fn reserve(&mut self, seconds: f64, now: Instant) -> Duration {
        let due = self.due.max(now.checked_sub(BURST).unwrap_or(now));
        // The pause is limited to a day, because very low rates could overflow.
        self.due = due + Duration::from_secs_f64(seconds.min(86_400.0));
        due.saturating_duration_since(now)
    }

    /// Waits until a record of this size in bytes may be sent.
    pub async fn wait(&mut self, bytes: usize) {
        let pause = self.pause(bytes);
        if !pause.is_zero() {
            tokio::time::sleep(pause).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_are_records_or_bytes() {
        assert_eq!(parse_rate("100"), Ok(Rate::Records(100.0)));
        assert_eq!(parse_rate("0.5/s"), Ok(Rate::Records(0.5)));
        assert_eq!(parse_rate("2MiB/s"), Ok(Rate::Bytes(2.0 * 1024.0 * 1024.0)));
        assert_eq!(parse_rate("500 kB/s"), Ok(Rate::Bytes(500_000.0)));
        assert_eq!(parse_rate("1Ki"), Ok(Rate::Bytes(1024.0)));
        for text in ["", "0", "-1", "fast", "1 parsec", "0kB"] {
            assert!(parse_rate(text).unwrap_err().contains("is not a rate"), "{text}");
        }
        assert_eq!(
            parse_rate("1k").unwrap_err(),
            "`1k` is ambiguous: use 1000 for records per second, or 1kB for bytes"
        );
    }

    #[test]
    fn records_are_evenly_distributed_without_a_burst_after_a_pause() {
        let now = Instant::now();
        let mut limiter = RateLimiter { rate: Rate::Records(10.0), due: now };
        let pauses: Vec<u128> = (0..3).map(|_| limiter.pause_at(1, now).as_millis()).collect();
        assert_eq!(pauses, [0, 100, 200]);
        let later = now + Duration::from_secs(60);
        let waits = (0..100).map(|_| limiter.pause_at(1, later)).take_while(Duration::is_zero).count();
        assert_eq!(waits, 3, "two records for 200 ms at 10 per second, and the current one");
    }
}
