//! Definition of a config key: type, default, update mode and valid values.

use std::fmt;
use std::time::Duration;

/// Type of a value. The numbers are those of DescribeConfigs (Kafka: `ConfigDef.Type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// `true` or `false`
    Boolean = 1,
    /// Text. Spaces at its start and end are removed.
    String = 2,
    /// Integer of 32 bits.
    Int = 3,
    /// Integer of 16 bits.
    Short = 4,
    /// Integer of 64 bits.
    Long = 5,
    /// Floating-point number.
    Double = 6,
    /// Texts, separated by commas.
    List = 7,
    /// Name of a Java class.
    Class = 8,
    /// Secret text, which is never returned to clients.
    Password = 9,
}

/// Update mode of a broker key, as in Kafka's documentation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Update {
    /// A change needs a restart.
    ReadOnly,
    /// Can be changed for a single broker.
    PerBroker,
    /// Can be changed for a single broker and for the whole cluster.
    ClusterWide,
}

/// Rule for the values of a key, in addition to its type.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Rule {
    /// All values are valid.
    Any,
    /// Minimum.
    AtLeast(i64),
    /// Minimum and maximum.
    Between(i64, i64),
    /// Minimum and maximum of a floating-point number.
    Ratio(f64, f64),
    /// One of these texts.
    OneOf(&'static [&'static str]),
    /// List of these texts. It can be empty.
    ListOf(&'static [&'static str]),
    /// List of these texts with at least one element.
    NonEmptyListOf(&'static [&'static str]),
    /// Compression level: -1 for the default of the codec, or a number between minimum and maximum.
    Level(i64, i64),
    /// `*`, or a list of `PARTITION:BROKER` pairs.
    ThrottledReplicas,
    /// `earliest`, `latest`, or `by_duration:` followed by an ISO 8601 duration.
    OffsetReset,
}

/// Config key.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Key {
    /// Name.
    pub name: &'static str,
    /// Type of the value.
    pub kind: Kind,
    /// Value if the key is not set.
    pub default: Option<&'static str>,
    /// Update mode. Keys of topics, groups and client metrics can always be changed.
    pub update: Update,
    /// Keys that are used in this order if the key is not set. For a topic key, these are broker keys.
    pub synonyms: &'static [&'static str],
    /// Rule for valid values.
    pub rule: Rule,
    /// False if the key is accepted and described but has no effect.
    pub has_effect: bool,
    /// Documentation for DescribeConfigs.
    pub doc: &'static str,
}

/// Error: a value is invalid for its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidValue {
    /// Key, or an empty text if `reason` is the complete message.
    pub key: String,
    /// Value, or `None` for null.
    pub value: Option<String>,
    /// Rule that the value breaks.
    pub reason: String,
}

impl InvalidValue {
    /// Creates an error for a combination of keys. The reason must contain their names.
    pub fn because(reason: impl Into<String>) -> Self {
        Self { key: String::new(), value: None, reason: reason.into() }
    }
}

impl fmt::Display for InvalidValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.key.is_empty() {
            return f.write_str(&self.reason);
        }
        let value = self.value.as_deref().unwrap_or("null");
        write!(f, "Invalid value {value} for configuration {}: {}", self.key, self.reason)
    }
}

impl std::error::Error for InvalidValue {}

/// Returns the elements of a list value, without spaces around them.
pub fn list(value: &str) -> impl Iterator<Item = &str> {
    value.split(',').map(str::trim).filter(|element| !element.is_empty())
}

impl Key {
    /// Returns true if the value is secret and must not be returned to clients.
    pub fn is_sensitive(&self) -> bool {
        self.kind == Kind::Password
    }

    /// Checks that a value is valid for the type and the rule of the key.
    pub fn check(&self, value: &str) -> Result<(), InvalidValue> {
        self.check_kind(value.trim()).and_then(|()| self.check_rule(value.trim())).map_err(|reason| {
            InvalidValue {
                key: self.name.to_owned(),
                value: Some(if self.is_sensitive() { "[hidden]".to_owned() } else { value.to_owned() }),
                reason,
            }
        })
    }

    fn check_kind(&self, value: &str) -> Result<(), String> {
        let number = |expected: &str| Err(format!("Not a number of type {expected}"));
        match self.kind {
            Kind::Boolean if !matches!(value.to_ascii_lowercase().as_str(), "true" | "false") => {
                Err("Expected value to be either true or false".to_owned())
            }
            Kind::Int if value.parse::<i32>().is_err() => number("INT"),
            Kind::Short if value.parse::<i16>().is_err() => number("SHORT"),
            Kind::Long if value.parse::<i64>().is_err() => number("LONG"),
            Kind::Double if value.parse::<f64>().is_err() => number("DOUBLE"),
            _ => Ok(()),
        }
    }

    fn check_rule(&self, value: &str) -> Result<(), String> {
        let whole = || value.parse::<i64>().unwrap_or(i64::MIN);
        let known = |names: &[&str]| match list(value).find(|element| !names.contains(element)) {
            Some(_) => Err(format!("String must be one of: {}", names.join(", "))),
            None => Ok(()),
        };
        match self.rule {
            Rule::Any => Ok(()),
            Rule::AtLeast(min) if whole() < min => Err(format!("Value must be at least {min}")),
            Rule::Between(min, _) if whole() < min => Err(format!("Value must be at least {min}")),
            Rule::Between(_, max) if whole() > max => Err(format!("Value must be no more than {max}")),
            Rule::AtLeast(_) | Rule::Between(..) => Ok(()),
            Rule::Ratio(min, max) => match value.parse::<f64>() {
                Ok(ratio) if (min..=max).contains(&ratio) => Ok(()),
                _ => Err(format!("Value must be between {min} and {max}")),
            },
            Rule::OneOf(names) if !names.contains(&value) => {
                Err(format!("String must be one of: {}", names.join(", ")))
            }
            Rule::OneOf(_) => Ok(()),
            Rule::NonEmptyListOf(_) if list(value).next().is_none() => {
                Err("Configuration must not be empty".to_owned())
            }
            Rule::ListOf(names) | Rule::NonEmptyListOf(names) => known(names),
            Rule::Level(min, max) if whole() == -1 || (min..=max).contains(&whole()) => Ok(()),
            Rule::Level(min, max) => Err(format!("Value must be between {min} and {max} or equal to -1")),
            Rule::ThrottledReplicas => throttled_replicas(value),
            Rule::OffsetReset => offset_reset(value),
        }
    }
}

fn throttled_replicas(value: &str) -> Result<(), String> {
    let pair = |element: &str| {
        element.split_once(':').is_some_and(|(partition, broker)| {
            partition.trim().parse::<u32>().is_ok() && broker.trim().parse::<u32>().is_ok()
        })
    };
    if value == "*" || list(value).all(pair) {
        return Ok(());
    }
    Err("Must be the literal '*' or a list of [partitionId]:[brokerId] separated by commas".to_owned())
}

fn offset_reset(value: &str) -> Result<(), String> {
    match value.strip_prefix("by_duration:") {
        Some(duration) if iso_duration(duration).is_some() => Ok(()),
        None if matches!(value, "earliest" | "latest") => Ok(()),
        _ => Err(
            "The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'."
                .to_owned(),
        ),
    }
}

/// Parses an ISO 8601 duration of days, hours, minutes and seconds, such as `P1DT2H` or `PT0.5S`. Rejects negative
/// durations.
pub fn iso_duration(text: &str) -> Option<Duration> {
    let rest = text.strip_prefix('P')?;
    let (mut date, time) = rest.split_once('T').map_or((rest, None), |(date, time)| (date, Some(time)));
    let days = iso_part(&mut date, 'D', 86_400)?;
    let mut parts = vec![days];

    if let Some(mut time) = time {
        let hours = iso_part(&mut time, 'H', 3600)?;
        let minutes = iso_part(&mut time, 'M', 60)?;
        let seconds = match time.strip_suffix('S') {
            Some(number) => Some(iso_seconds(number)?),
            None if time.is_empty() => None,
            None => return None,
        };
        let of_time = [hours, minutes, seconds];
        if of_time.iter().all(Option::is_none) {
            return None;
        }
        parts.extend(of_time);
    }

    let given: Vec<Duration> = parts.into_iter().flatten().collect();
    (date.is_empty() && !given.is_empty())
        .then(|| given.into_iter().fold(Duration::ZERO, Duration::saturating_add))
}

/// Removes the number before a unit from the text. Returns `Some(None)` if the text does not contain the unit, and
/// `None` if the number is invalid.
fn iso_part(text: &mut &str, unit: char, seconds: u64) -> Option<Option<Duration>> {
    let Some((number, after)) = text.split_once(unit) else { return Some(None) };
    *text = after;
    if !number.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }

    let count = number.parse::<u64>().ok()?;
    Some(Some(Duration::from_secs(count.saturating_mul(seconds))))
}

fn iso_seconds(number: &str) -> Option<Duration> {
    let (whole, decimals) = number.split_once('.').unwrap_or((number, ""));
    let digits = |part: &str| part.len() <= 9 && part.bytes().all(|byte| byte.is_ascii_digit());
    if !digits(whole) || !digits(decimals) {
        return None;
    }

    let nanos = format!("{decimals:0<9}").parse().ok()?;
    Some(Duration::new(whole.parse().ok()?, nanos))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn share_group_offset_reset_accepts_earliest_latest_and_durations() {
        for good in ["earliest", "latest", "by_duration:PT1H", "by_duration:P1DT2H3M4.5S", "by_duration:P7D"]
        {
            assert_eq!(offset_reset(good), Ok(()), "{good}");
        }
        for bad in
            ["none", "EARLIEST", "by_duration:-PT1H", "by_duration:x", "by_duration:P", "by_duration:PT"]
        {
            assert!(offset_reset(bad).is_err(), "{bad}");
        }
        for bad in ["PT1", "PT1S2H", "P1H", "PT1.5H", "PT-1H", "1D", "PT18446744073709551615.1000000000S"] {
            assert_eq!(iso_duration(bad), None, "{bad}");
        }
        assert_eq!(iso_duration("P1DT2H3M4.5S"), Some(Duration::from_millis(93_784_500)));
    }
}
