//! `kr tui --replay`: shows a recording in the terminal, or exports a page of it.

use std::path::Path;

use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, civil};
use kr_monitor::format::Zone;
use kr_monitor::recording::input::Key;
use kr_monitor::recording::{self, RecordingBuffer};
use kr_monitor::snapshot::Time;
use kr_text::local_time::parse_time;
use kr_text::zone;
use kr_tui::app::ScreenSource;
use kr_tui::commands::parse_key;
use kr_tui::export;
use kr_tui::export::still::{self, FrameOptions};
use kr_tui::model::Settings;
use kr_tui::model::export_format::ExportFormat;
use kr_tui::theme::Theme;

use super::args::TuiArgs;
use crate::context::Context;
use crate::error::{CliError, Exit};
use crate::output::result_file::ResultKind;

/// Recording with the position to show.
pub(super) struct OpenedRecording {
    buffer: RecordingBuffer,
    from: Time,
    end: Time,
}

/// Opens the specified recording.
pub(super) fn open_recording(
    file: &Path,
    args: &TuiArgs,
    context: &mut Context,
) -> Result<OpenedRecording, CliError> {
    let recording =
        recording::read(file).map_err(|error| CliError::usage("specify a recording").caused_by(error))?;
    if recording.torn_bytes > 0 {
        context.status(format!(
            "the last {} bytes of the recording are damaged and were ignored",
            recording.torn_bytes
        ));
    }
    let buffer = recording.buffer;
    let (first, end) = buffer.span().unwrap_or_default();
    let from = match &args.at {
        Some(text) => parse_moment(text, (first, end), &zone::current()).ok_or_else(|| {
            CliError::usage(format!("`{text}` is not a time in a recording"))
                .hint("use 12:04:22, +1m30s after the start, -10s before the end, or 2026-01-31T12:04:22Z")
        })?,
        // By default, an export shows the end and a replay starts at the beginning.
        None if args.export.is_some() => end,
        None => first,
    };
    Ok(OpenedRecording { buffer, from, end })
}

impl OpenedRecording {
    /// Returns the content of the screen, with the settings in the recording. Changes are not allowed.
    pub(super) fn show(mut self, speed: f64) -> Result<ScreenSource, CliError> {
        let reader = self
            .buffer
            .reader_at(kr_monitor::recording::playback::PlaybackPosition::at(self.end))
            .map_err(damaged)?;
        let settings = Settings { is_read_only: true, ..reader.state.settings.into() };
        Ok(ScreenSource::Replay { settings, buffer: Box::new(self.buffer), from: self.from, speed })
    }

    /// Exports a page to a file. The extension determines the format.
    pub(super) fn export(mut self, to: &Path, args: &TuiArgs, theme: Theme) -> Result<Exit, CliError> {
        let ending = to.extension().and_then(|ending| ending.to_str()).unwrap_or_default();
        let form = ExportFormat::of(ending).ok_or_else(|| {
            CliError::usage(format!("cannot derive a format from the name {}", to.display()))
                .hint("use a name that ends with .svg, .html, .txt, .csv or .json")
        })?;
        let keys = args.press.as_deref().map(keys).transpose()?;
        let zone = Zone(zone::current());
        let still = FrameOptions { at: self.from, size: args.size, keys, theme, zone };
        let model = still::model(&mut self.buffer, &still).map_err(damaged)?;
        let page = export::page(&model, form).ok_or_else(|| {
            CliError::usage("this page contains no table")
                .hint("use .svg, .html or .txt, or select another page with --press")
        })?;
        ResultKind::Page.check_replaceable(to)?;
        std::fs::write(to, page)
            .map_err(|error| CliError::failed(format!("cannot write {}", to.display())).caused_by(error))?;
        Ok(Exit::DONE)
    }
}

fn damaged(error: recording::RecordingError) -> CliError {
    CliError::failed("cannot render the recording").caused_by(error)
}

fn keys(text: &str) -> Result<Vec<Key>, CliError> {
    let key = |word: &str| {
        parse_key(word).ok_or_else(|| {
            CliError::usage(format!("`{word}` is not a key"))
                .hint("write keys as in the help of `kr tui`, separated by blanks: \"5 down enter\"")
        })
    };
    text.split_whitespace().map(key).collect()
}

/// Parses a moment of a recording. `12:04:22` is the last occurrence of this time, `+1m` is relative to the beginning
/// and `-10s` to the end. Anything else is a point in time.
fn parse_moment(text: &str, (first, end): (Time, Time), zone: &TimeZone) -> Option<Time> {
    let span = |text: &str| text.parse::<SignedDuration>().ok().map(|span| span.as_millis() as i64);
    if let Some(after) = text.strip_prefix('+') {
        return Some(Time(first.0 + span(after)?));
    }
    if let Some(before) = text.strip_prefix('-') {
        return Some(Time(end.0 - span(before)?));
    }
    if let Ok(clock) = text.parse::<civil::Time>() {
        let last = Timestamp::from_millisecond(end.0).ok()?.to_zoned_datetime(zone.clone());
        let same_day = last.date().to_datetime(clock).to_zoned_datetime(zone.clone()).ok()?;
        let day_before =
            last.date().yesterday().ok()?.to_datetime(clock).to_zoned_datetime(zone.clone()).ok()?;
        let at = if same_day > last { day_before } else { same_day };
        return Some(Time(at.timestamp().as_millisecond()));
    }
    parse_time(text, Timestamp::from_millisecond(end.0).ok()?).ok().map(Time)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moments_can_be_parsed_in_every_form() {
        // From 2026-11-20 23:50 to 2026-11-21 00:10 UTC.
        let span = (Time(1_795_218_600_000), Time(1_795_219_800_000));
        let at = |text| parse_moment(text, span, &TimeZone::UTC).map(|time| (time.0 - span.0.0) / 1000);
        assert_eq!(at("+1m30s"), Some(90));
        assert_eq!(at("-10s"), Some(1190));
        assert_eq!(at("23:55:00"), Some(300));
        assert_eq!(at("00:05"), Some(900));
        assert_eq!(at("2026-11-21T00:00:00Z"), Some(600));
        assert_eq!(at("soon"), None);
    }
}
