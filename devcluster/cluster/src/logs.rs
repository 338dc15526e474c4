//! Text logs of the nodes: writes them, and reads several logs merged by time.
//!
//! A line has the format `2026-01-02T03:04:05.678Z INFO message`, so that sorting lines as text sorts them by time.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use kr_maps::CollectMap;
use kr_node::Level;
use kr_server::LogSink;

use crate::cluster_dir::ClusterDir;
use crate::names::{log_path, rotated_log};

/// Size at which a log is renamed to `.1`. The logs of a node thus take at most twice as much.
const MAX_BYTES: u64 = 8 << 20;

/// Returns the name of a node's log, without its extension.
pub fn node_log(node: i32) -> String {
    format!("node-{node}")
}

/// Claims a file in the directory `logs` of a cluster.
fn claim(cluster_dir: &ClusterDir, log: &Path) -> bool {
    let name = log.strip_prefix(cluster_dir.dir()).unwrap_or(log);
    // A cluster that was deleted must not get a manifest again.
    cluster_dir.logs().is_dir() && cluster_dir.claim(&[name]).is_ok()
}

/// Returns a sink that appends to a log. Write errors are ignored, because they are no reason to stop a node.
pub fn sink(cluster_dir: &ClusterDir, name: &str) -> LogSink {
    let cluster_dir = cluster_dir.clone();
    let path = log_path(&cluster_dir.logs(), name);
    let mut file: Option<(File, u64)> = None;
    Box::new(move |level, message| {
        if level > Level::Info {
            return;
        }
        if file.as_ref().is_some_and(|(_, size)| *size > MAX_BYTES) {
            file = None;
            let older = rotated_log(&path);
            // If others have a file with that name, the older lines are dropped.
            let _ = if claim(&cluster_dir, &older) { fs::rename(&path, older) } else { fs::write(&path, "") };
        }
        if file.is_none() && claim(&cluster_dir, &path) {
            file = open(&path).ok();
        }
        if let Some((file, size)) = &mut file {
            let line = line(SystemTime::now(), level, message);
            if file.write_all(line.as_bytes()).is_ok() {
                *size += line.len() as u64;
            }
        }
    })
}

fn open(path: &Path) -> io::Result<(File, u64)> {
    let file = OpenOptions::new().create(true).append(true).open(path)?;
    let size = file.metadata()?.len();
    Ok((file, size))
}

fn line(now: SystemTime, level: Level, message: &str) -> String {
    let level = match level {
        Level::Error => "ERROR",
        Level::Warn => "WARN ",
        Level::Info => "INFO ",
        Level::Debug => "DEBUG",
    };
    // The message may contain text from another node. Without line breaks, it cannot look like a separate line.
    let message = message.replace(['\n', '\r'], " ");
    format!("{} {level} {message}\n", timestamp(now))
}

/// Formats a time as UTC, as in RFC 3339 with milliseconds.
fn timestamp(now: SystemTime) -> String {
    let since = now.duration_since(UNIX_EPOCH).unwrap_or_default();
    let seconds = since.as_secs();
    let (year, month, day) = date_from_days(seconds / 86_400);
    let of_day = seconds % 86_400;
    format!(
        "{year:04}-{month:02}-{day:02}T{:02}:{:02}:{:02}.{:03}Z",
        of_day / 3600,
        of_day / 60 % 60,
        of_day % 60,
        since.subsec_millis()
    )
}

/// Converts a number of days since 1970-01-01 to year, month and day.
fn date_from_days(days: u64) -> (u64, u64, u64) {
    // Counting years from March puts the leap day at the end of the year. 400 years have 146,097 days.
    let days = days + 719_468;
    let era = days / 146_097;
    let day_of_era = days % 146_097;
    let year_of_era = (day_of_era - day_of_era / 1460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let march_month = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * march_month + 2) / 5 + 1;
    let month = if march_month < 10 { march_month + 3 } else { march_month - 9 };
    let year = era * 400 + year_of_era + u64::from(month <= 2);
    (year, month, day)
}

/// Line of a log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LogLine {
    /// Text of the line without its line break. Begins with the time.
    pub text: String,
    /// Name of the log: `node-1` or `supervisor`.
    pub source: String,
}

impl LogLine {
    /// Returns true if the line was written at this time or later.
    pub fn is_since(&self, time: SystemTime) -> bool {
        self.text >= timestamp(time)
    }
}

/// Reader that returns the lines of several logs, and later the lines added since.
#[derive(Debug)]
pub struct Reader {
    dir: PathBuf,
    /// Name of each log and the position up to which it was read.
    sources: BTreeMap<String, u64>,
}

impl Reader {
    /// Creates a reader for these logs.
    pub fn new(dir: PathBuf, names: impl IntoIterator<Item = String>) -> Self {
        Self { dir, sources: names.into_iter().map(|name| (name, 0)).collect_map() }
    }

    /// Returns all complete lines that were not returned before, sorted by time. A missing log counts as empty.
    pub fn next_lines(&mut self) -> io::Result<Vec<LogLine>> {
        let mut lines = Vec::new();
        for (source, position) in &mut self.sources {
            let mut file = match File::open(log_path(&self.dir, source)) {
                Ok(file) => file,
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(error) => return Err(error),
            };
            if file.metadata()?.len() < *position {
                // The log was rotated, so read the new file from its start.
                *position = 0;
            }
            file.seek(SeekFrom::Start(*position))?;
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes)?;
            let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
            *position += whole as u64;
            let text = String::from_utf8_lossy(&bytes[..whole]);
            lines.extend(text.lines().map(|text| LogLine { text: text.to_owned(), source: source.clone() }));
        }
        // The sort is stable, so lines of one log with equal times keep their order.
        lines.sort_by(|a, b| a.text.get(..24).cmp(&b.text.get(..24)));
        Ok(lines)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn lines_begin_with_the_time_in_utc() {
        let at = |seconds, ms| UNIX_EPOCH + Duration::from_secs(seconds) + Duration::from_millis(ms);
        assert_eq!(timestamp(at(0, 0)), "1970-01-01T00:00:00.000Z");
        assert_eq!(timestamp(at(951_782_400, 7)), "2000-02-29T00:00:00.007Z");
        assert_eq!(timestamp(at(1_767_225_599, 999)), "2025-12-31T23:59:59.999Z");
        assert_eq!(line(at(0, 0), Level::Warn, "a\nb"), "1970-01-01T00:00:00.000Z WARN  a b\n");
    }

    #[test]
    fn logs_are_merged_by_time_and_followed() {
        let dir = tempfile::tempdir().expect("a directory");
        let names = || [node_log(1), node_log(2)];
        let mut reader = Reader::new(dir.path().to_owned(), names());
        assert_eq!(reader.next_lines().expect("readable"), []);
        let write = |name: &str, text: &str| {
            let (mut file, _) = open(&log_path(dir.path(), name)).expect("open");
            file.write_all(text.as_bytes()).expect("written");
        };
        write("node-1", "1970-01-01T00:00:01.000Z a\n1970-01-01T00:00:03.000Z c\n1970-01-01T");
        write("node-2", "1970-01-01T00:00:02.000Z b\n");
        let texts = |lines: Vec<LogLine>| -> Vec<String> {
            lines.into_iter().map(|line| format!("{} {}", line.source, &line.text[25..])).collect()
        };
        assert_eq!(texts(reader.next_lines().expect("readable")), ["node-1 a", "node-2 b", "node-1 c"]);
        write("node-1", "00:00:04.000Z d\n");
        assert_eq!(texts(reader.next_lines().expect("readable")), ["node-1 d"]);
    }

    #[test]
    fn rotation_replaces_only_a_log_that_it_has_written() {
        let dir = tempfile::tempdir().expect("a directory");
        let cluster_dir = ClusterDir::of(dir.path(), "dev");
        let logs = cluster_dir.logs();
        cluster_dir.create().expect("created");
        fs::write(logs.join("node-2.log.1"), "mine").expect("written");

        for name in ["node-1", "node-2"] {
            let mut sink = sink(&cluster_dir, name);
            sink(Level::Info, &"x".repeat(MAX_BYTES as usize));
            sink(Level::Info, "next");
        }

        let size = |name: &str| logs.join(name).metadata().expect("the file exists").len();
        assert!(size("node-1.log.1") > MAX_BYTES && size("node-2.log") < MAX_BYTES);
        assert_eq!(size("node-2.log.1"), 4);
    }

    #[test]
    fn reader_returns_lines_written_by_the_sink() {
        let dir = tempfile::tempdir().expect("a directory");
        let cluster_dir = ClusterDir::of(dir.path(), "dev");
        let logs = cluster_dir.logs();
        cluster_dir.create().expect("created");
        let mut sink = sink(&cluster_dir, "node-1");
        sink(Level::Info, "hello");
        sink(Level::Debug, "not this");
        let lines = Reader::new(logs, [node_log(1)]).next_lines().expect("readable");
        assert_eq!(lines.len(), 1);
        assert!(lines[0].text.ends_with("INFO  hello"), "{lines:?}");
    }
}
