//! `-o prometheus`: gauges in Prometheus's text format, version 0.0.4.
//!
//! An unknown value has no sample, because 0 would read as healthy. The gauge `COMMAND_complete` tells that something
//! could not be read. Samples have no timestamps, which the textfile collector of the node exporter would reject.

use std::fmt::{Display, Write};

use kr_text::escape::is_unsafe;

/// Commands that print metrics.
pub(crate) const COMMANDS: [&str; 3] = ["pulse", "group lag", "doctor"];

/// Name and description of `kr_group_lag_records`.
pub(crate) const LAG_RECORDS: (&str, &str) =
    ("records", "Unread records in the partitions whose lag is known.");
/// Name and description of `kr_group_lag_unknown_partitions`.
pub(crate) const LAG_UNKNOWN: (&str, &str) = ("unknown_partitions", "Partitions whose lag is unknown.");
/// Name and description of `kr_group_lag_seconds`.
pub(crate) const LAG_SECONDS: (&str, &str) = ("seconds", "Age of the oldest unread record.");

/// Labels of a sample, as names and values.
pub type Labels<'a> = &'a [(&'static str, &'a dyn Display)];

/// Metrics of one command and one cluster.
#[derive(Debug)]
pub struct Metrics {
    /// Start of all names, such as `kr_pulse`.
    prefix: &'static str,
    cluster_id: Option<String>,
    is_complete: bool,
    text: String,
}

/// Gauge to which samples are added. It is left out if it gets none.
pub struct Gauge<'a> {
    metrics: &'a mut Metrics,
    name: String,
    /// Description; `None` after it was written.
    help: Option<&'static str>,
}

impl Metrics {
    /// Creates empty metrics. Each sample gets the label `cluster_id`, so that files of several clusters can be merged.
    pub fn new(prefix: &'static str, cluster_id: Option<String>) -> Self {
        Self { prefix, cluster_id, is_complete: true, text: String::new() }
    }

    /// Starts a gauge. Its name follows the prefix.
    pub fn gauge(&mut self, name: &str, help: &'static str) -> Gauge<'_> {
        Gauge { name: format!("{}_{name}", self.prefix), metrics: self, help: Some(help) }
    }

    /// Records that data is missing unless the condition holds.
    pub fn require(&mut self, is_complete: bool) {
        self.is_complete &= is_complete;
    }

    /// Returns the text with all gauges.
    pub(crate) fn into_text(mut self) -> String {
        let is_complete = Some(u8::from(self.is_complete));
        self.gauge("complete", "1 if everything could be read; otherwise samples are missing or too low.")
            .sample(&[], is_complete);
        self.text
    }
}

impl Gauge<'_> {
    /// Adds a sample if its value, a number, is known.
    pub fn sample(&mut self, labels: Labels<'_>, value: Option<impl Display>) {
        let Some(value) = value else { return };
        let name = &self.name;
        let Metrics { text, cluster_id, .. } = &mut *self.metrics;

        // Writing to a string cannot fail.
        if let Some(help) = self.help.take() {
            let _ = writeln!(text, "# HELP {name} {help}\n# TYPE {name} gauge");
        }

        let cluster = cluster_id.iter().map(|id| label("cluster_id", id));
        let labels: Vec<String> =
            cluster.chain(labels.iter().map(|(name, value)| label(name, &value.to_string()))).collect();
        let _ = if labels.is_empty() {
            writeln!(text, "{name} {value}")
        } else {
            writeln!(text, "{name}{{{}}} {value}", labels.join(","))
        };
    }
}

/// Returns a count that may be too low unless it is exact. A count of 0 is then unknown.
pub fn lower_bound<T: Default + PartialEq>(count: T, is_exact: bool) -> Option<T> {
    (is_exact || count != T::default()).then_some(count)
}

/// Formats a label. The format has no escapes for other control characters than the line feed, so they are replaced by
/// their codes as text. Different values stay different, because a repeated series would invalidate all of them.
fn label(name: &str, value: &str) -> String {
    let mut text = format!("{name}=\"");
    for (at, c) in value.char_indices() {
        match c {
            '\n' => text.push_str("\\n"),
            _ if is_unsafe(c) || value[at..].starts_with("\\u{") => {
                text.push('\\');
                text.extend(c.escape_unicode());
            }
            '\\' | '"' => text.extend(['\\', c]),
            _ => text.push(c),
        }
    }
    text + "\""
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_values_have_no_sample() {
        let mut metrics = Metrics::new("kr_x", Some("c".to_owned()));
        let mut lag = metrics.gauge("lag", "Lag.");
        lag.sample(&[("id", &1)], lower_bound(0, true));
        lag.sample(&[("id", &2)], lower_bound(0, false));
        lag.sample(&[("id", &3)], lower_bound(7, false));
        metrics.gauge("empty", "Nothing.").sample(&[], None::<u8>);
        metrics.require(false);
        insta::assert_snapshot!(metrics.into_text(), @r#"
        # HELP kr_x_lag Lag.
        # TYPE kr_x_lag gauge
        kr_x_lag{cluster_id="c",id="1"} 0
        kr_x_lag{cluster_id="c",id="3"} 7
        # HELP kr_x_complete 1 if everything could be read; otherwise samples are missing or too low.
        # TYPE kr_x_complete gauge
        kr_x_complete{cluster_id="c"} 0
        "#);
    }

    #[test]
    fn odd_names_are_escaped_and_stay_different() {
        assert_eq!(label("g", "a\"b\\c\nä}"), r#"g="a\"b\\c\nä}""#);
        assert_eq!(label("g", "\u{1b}"), r#"g="\\u{1b}""#);
        assert_eq!(label("g", "\\u{1b}"), r#"g="\\u{5c}u{1b}""#);
    }
}
