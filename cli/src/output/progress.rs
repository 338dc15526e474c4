//! Progress of long operations on stderr: bytes, rate and remaining time.
//!
//! ```text
//! moving replicas  [==========>         ]  1.20 GiB of 2.40 GiB  51.2 MiB/s  23s left  the slowest is orders-4
//! ```
//! On a terminal, this is a bar that is redrawn. Without a terminal, a plain line is printed every ten seconds, so that
//! a log shows progress but contains no escape sequences. `--quiet` disables both. Nothing is written to stdout.

use std::time::{Duration, Instant};

use indicatif::{HumanBytes, HumanDuration, ProgressBar, ProgressDrawTarget, ProgressStyle};
use kr_ops::reassign::progress::CopyEstimate;
use kr_text::escape::escape;

use crate::process::io::Io;

/// Interval between progress lines without a terminal.
const LINE_EVERY: Duration = Duration::from_secs(10);

/// Template of the progress bar for indicatif.
const TEMPLATE: &str = "{prefix}  [{bar:30}]  {bytes} of {total_bytes}  {bytes_per_sec}  {eta} left  {msg}";

/// Progress of one operation that is measured in bytes.
#[derive(Debug)]
pub struct Progress {
    label: String,
    total: u64,
    /// Reason for a delay, if there is one.
    why: String,
    form: ProgressOutput,
}

#[derive(Debug)]
enum ProgressOutput {
    Silent,
    Bar(ProgressBar),
    Lines { began: Instant, last_printed: Instant, at_begin: Option<u64>, is_due: bool },
}

impl Progress {
    /// Starts the progress of an operation on `total` bytes. The label is short, such as `moving replicas`.
    pub fn bytes(io: &Io, is_quiet: bool, total: u64, label: &str) -> Self {
        let label = escape(label).into_owned();
        let form = if is_quiet {
            ProgressOutput::Silent
        } else if io.stderr_is_terminal {
            ProgressOutput::Bar(bar(total, &label))
        } else {
            let now = Instant::now();
            ProgressOutput::Lines { began: now, last_printed: now, at_begin: None, is_due: false }
        };
        Self { label, total, why: String::new(), form }
    }

    /// Changes the total number of bytes if it becomes known only during the operation.
    pub fn set_total(&mut self, total: u64) {
        self.total = total;
        if let ProgressOutput::Bar(bar) = &self.form {
            bar.set_length(total);
        }
    }

    /// Shows the reason for a delay. The first reason is printed immediately, so that a log shows why nothing happens.
    pub fn explain(&mut self, why: &str) {
        let why = escape(why).into_owned();
        match &mut self.form {
            ProgressOutput::Silent => {}
            ProgressOutput::Bar(bar) => bar.set_message(why.clone()),
            ProgressOutput::Lines { is_due, .. } => *is_due |= self.why.is_empty() && !why.is_empty(),
        }
        self.why = why;
    }

    /// Sets the number of bytes that are done.
    pub fn set(&mut self, done: u64, io: &mut Io) {
        match &mut self.form {
            ProgressOutput::Silent => {}
            ProgressOutput::Bar(bar) => bar.set_position(done.min(self.total)),
            ProgressOutput::Lines { began, last_printed, at_begin, is_due } => {
                let at_begin = *at_begin.get_or_insert(done);
                if *is_due || last_printed.elapsed() >= LINE_EVERY {
                    (*last_printed, *is_due) = (Instant::now(), false);
                    let moved = ProgressLine { label: &self.label, done, total: self.total, why: &self.why };
                    io.print_stderr(&moved.line(done.saturating_sub(at_begin), began.elapsed()));
                }
            }
        }
    }

    /// Removes the bar. The command itself reports the result.
    pub fn finish(self) {
        if let ProgressOutput::Bar(bar) = &self.form {
            bar.finish_and_clear();
        }
    }
}

/// Progress of an operation without a known end, as one line of text.
#[derive(Debug)]
pub struct StatusLine(StatusOutput);

#[derive(Debug)]
enum StatusOutput {
    Silent,
    Redrawn(ProgressBar),
    Lines { last_printed: Instant },
}

impl StatusLine {
    /// Creates a line that shows nothing yet. Dropping it removes it from the terminal.
    pub fn new(io: &Io, is_quiet: bool) -> Self {
        Self(if is_quiet {
            StatusOutput::Silent
        } else if io.stderr_is_terminal {
            StatusOutput::Redrawn(ProgressBar::new_spinner())
        } else {
            StatusOutput::Lines { last_printed: Instant::now() }
        })
    }

    /// Replaces the text.
    pub fn set(&mut self, text: &str, io: &mut Io) {
        match &mut self.0 {
            StatusOutput::Redrawn(spinner) => {
                spinner.set_message(text.to_owned());
                spinner.tick();
            }
            StatusOutput::Lines { last_printed } if last_printed.elapsed() >= LINE_EVERY => {
                *last_printed = Instant::now();
                io.print_stderr(text);
            }
            StatusOutput::Silent | StatusOutput::Lines { .. } => {}
        }
    }
}

fn bar(total: u64, label: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(Some(total), ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template(TEMPLATE).expect("the template is constant and valid");
    bar.with_style(style.progress_chars("=> ")).with_prefix(label.to_owned())
}

/// Content of a progress line.
struct ProgressLine<'a> {
    label: &'a str,
    done: u64,
    total: u64,
    why: &'a str,
}

impl ProgressLine<'_> {
    /// Returns the progress line. Rate and remaining time are computed from `done_here` bytes in the time `took`.
    fn line(&self, done_here: u64, took: Duration) -> String {
        let Self { label, done, total, why } = self;
        let mut line = format!("{label}: {} of {}", HumanBytes(*done), HumanBytes(*total));
        let bytes_left = total.saturating_sub(*done);
        if let Some(CopyEstimate { rate, time_left }) = CopyEstimate::new(done_here, took, bytes_left) {
            line.push_str(&format!(", {}/s, {} left", HumanBytes(rate), HumanDuration(time_left)));
        }
        if !why.is_empty() {
            line.push_str(&format!("; {why}"));
        }
        line
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(done: u64, total: u64, done_here: u64, seconds: u64) -> String {
        ProgressLine { label: "moving replicas", done, total, why: "" }
            .line(done_here, Duration::from_secs(seconds))
    }

    #[test]
    fn progress_line_shows_bytes_rate_and_remaining_time() {
        const MIB: u64 = 1 << 20;
        assert_eq!(
            line(60 * MIB, 120 * MIB, 20 * MIB, 10),
            "moving replicas: 60.00 MiB of 120.00 MiB, 2.00 MiB/s, 30 seconds left"
        );
    }

    #[test]
    fn progress_line_ends_with_the_reason_for_a_delay() {
        const MIB: u64 = 1 << 20;
        let moved = ProgressLine {
            label: "moving replicas",
            done: MIB,
            total: 3 * MIB,
            why: "the slowest is orders-4",
        };
        assert_eq!(
            moved.line(MIB, Duration::from_secs(1)),
            "moving replicas: 1.00 MiB of 3.00 MiB, 1.00 MiB/s, 2 seconds left; the slowest is orders-4"
        );
    }

    #[test]
    fn remaining_time_is_omitted_without_a_known_rate() {
        assert_eq!(line(5, 10, 0, 10), "moving replicas: 5 B of 10 B");
        assert_eq!(line(5, 10, 5, 0), "moving replicas: 5 B of 10 B");
    }

    #[test]
    fn remaining_time_is_zero_if_more_than_the_total_is_done() {
        assert_eq!(line(20, 10, 20, 10), "moving replicas: 20 B of 10 B, 2 B/s, 0 seconds left");
    }
}
