//! The file of `--failed`: the input of the records that were not written, in a form that can be sent again.
//!
//! Records of unknown outcome go to a second file, because sending them again could duplicate them. Neither file ever
//! replaces data. The first write error is kept for [`FailedFile::finish`], and nothing is saved after it.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use kr_os::lock::{LockedFile, truncate};
use kr_text::file::decode_stream;

use super::{Cut, InputRules, Origin, READ_BYTES};

/// Suffix of the file with the records of unknown outcome.
const UNKNOWN_SUFFIX: &str = ".unknown";

/// A file cannot be created or written.
#[derive(Debug, thiserror::Error)]
#[error("cannot save records to {}", path.display())]
pub struct SaveError {
    /// The file.
    pub path: PathBuf,
    /// The cause. Its kind is `AlreadyExists` if the file has content or another process writes it.
    pub source: io::Error,
}

/// Form in which records are saved.
#[derive(Debug)]
enum Form {
    /// Their input. `ending` is added between two records if the first lacks it.
    Input { ending: Vec<u8>, is_text: bool },
    /// The names of their files, one per line.
    Names,
}

/// The file of records that were not written, and that of records of unknown outcome.
#[derive(Debug)]
pub struct FailedFile {
    form: Form,
    unwritten: RecordFile,
    unknown: RecordFile,
    error: Option<SaveError>,
}

impl FailedFile {
    /// Creates the file, which may exist if it is empty. The second file is created with its first record.
    pub fn create(path: &Path, rules: &InputRules) -> Result<Self, SaveError> {
        let mut unknown_path = path.as_os_str().to_owned();
        unknown_path.push(UNKNOWN_SUFFIX);
        let mut unwritten = RecordFile::at(path.to_owned());
        let mut unknown = RecordFile::at(unknown_path.into());
        if unknown.path.exists() {
            unknown.open().map(drop).map_err(|source| unknown.error(source))?;
        }
        unwritten.open().map(drop).map_err(|source| unwritten.error(source))?;

        let form = match &rules.cut {
            Cut::Delimiter(ending) => Form::Input { ending: ending.clone(), is_text: rules.is_text() },
            Cut::Format(reader) => Form::Input { ending: reader.ending().to_vec(), is_text: rules.is_text() },
            Cut::File => Form::Names,
        };
        Ok(Self { form, unwritten, unknown, error: None })
    }

    /// Returns the path of the file with the records that were not written.
    pub fn path(&self) -> &Path {
        &self.unwritten.path
    }

    /// Returns the path of the file with the records of unknown outcome.
    pub fn unknown_path(&self) -> &Path {
        &self.unknown.path
    }

    /// Returns true if the files contain the names of files, each of which is a record.
    pub fn lists_names(&self) -> bool {
        matches!(self.form, Form::Names)
    }

    /// Returns true after a write error.
    pub(crate) fn has_failed(&self) -> bool {
        self.error.is_some()
    }

    /// Adds records that were not written.
    pub(crate) fn add(&mut self, origin: &Origin, raw: &[u8]) {
        self.unwritten.add(&self.form, origin, raw);
        self.flush_from(READ_BYTES);
    }

    /// Adds a record of unknown outcome.
    pub(crate) fn add_unknown(&mut self, origin: &Origin, raw: &[u8]) {
        self.unknown.add(&self.form, origin, raw);
        self.flush_from(READ_BYTES);
    }

    /// Adds bytes that continue the last record.
    pub(super) fn extend_last(&mut self, raw: &[u8]) {
        self.unwritten.append(&self.form, raw);
        self.flush_from(READ_BYTES);
    }

    /// Writes the buffered records.
    pub(crate) fn flush(&mut self) {
        self.flush_from(1);
    }

    fn flush_from(&mut self, bytes: usize) {
        for file in [&mut self.unwritten, &mut self.unknown] {
            if self.error.is_some() {
                file.buffer.clear();
            } else if file.buffer.len() >= bytes {
                self.error = file.flush().err().map(|source| file.error(source));
            }
        }
    }

    /// Removes the records, because their transaction was committed.
    pub(crate) fn clear(&mut self) {
        self.error = self.unwritten.clear().err().map(|source| self.unwritten.error(source));
    }

    /// Moves the records to the second file, because the outcome of their transaction is unknown.
    pub(crate) fn doubt(&mut self) {
        self.flush();
        let copied =
            File::open(&self.unwritten.path).and_then(|mut from| io::copy(&mut from, self.unknown.open()?));
        match copied {
            Ok(_) if self.error.is_none() => self.clear(),
            Ok(_) => {}
            Err(source) => self.error = Some(self.unknown.error(source)),
        }
    }

    /// Writes everything to the disk. Returns the first error since the creation.
    pub fn finish(&mut self) -> Result<(), SaveError> {
        self.flush();
        self.error.take().map_or(Ok(()), Err)?;
        for saved in [&self.unwritten, &self.unknown] {
            saved.file.as_deref().map_or(Ok(()), File::sync_data).map_err(|source| saved.error(source))?;
        }
        Ok(())
    }
}

/// One file of records.
#[derive(Debug)]
struct RecordFile {
    path: PathBuf,
    file: Option<LockedFile>,
    /// Bytes that are not written yet.
    buffer: Vec<u8>,
    /// Number of bytes in the file.
    length: u64,
    /// Bytes that must precede the next record, because the last one had no ending.
    separator: Vec<u8>,
}

impl RecordFile {
    fn at(path: PathBuf) -> Self {
        Self { path, file: None, buffer: Vec::new(), length: 0, separator: Vec::new() }
    }

    fn error(&self, source: io::Error) -> SaveError {
        SaveError { path: self.path.clone(), source }
    }

    fn open(&mut self) -> io::Result<&mut File> {
        let file = self.file.take().map_or_else(|| open_empty(&self.path), Ok)?;
        Ok(self.file.insert(file))
    }

    fn add(&mut self, form: &Form, origin: &Origin, raw: &[u8]) {
        let Form::Input { is_text, .. } = form else {
            self.buffer.extend_from_slice(origin.file.as_deref().unwrap_or("-").as_bytes());
            return self.buffer.push(b'\n');
        };
        if *is_text && self.length == 0 && self.buffer.is_empty() && looks_encoded(raw) {
            self.buffer.extend_from_slice("\u{feff}".as_bytes());
        }
        self.buffer.append(&mut self.separator);
        self.append(form, raw);
    }

    fn append(&mut self, form: &Form, raw: &[u8]) {
        let (Form::Input { ending, is_text }, Some(last)) = (form, raw.last()) else { return };
        self.buffer.extend_from_slice(raw);

        self.separator.clear();
        if !raw.ends_with(ending) {
            // A CR at the end of the record must not become part of a Windows line end.
            if *is_text && *last == b'\r' && ending.starts_with(b"\n") {
                self.separator.push(b'\r');
            }
            self.separator.extend_from_slice(ending);
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        let buffer = std::mem::take(&mut self.buffer);
        let length = self.length;
        let file = self.open()?;
        // Half a record must not be sent again.
        file.write_all(&buffer).inspect_err(|_| drop(truncate(file, length)))?;
        self.length += buffer.len() as u64;
        Ok(())
    }

    fn clear(&mut self) -> io::Result<()> {
        (self.buffer, self.separator, self.length) = (Vec::new(), Vec::new(), 0);
        truncate(self.open()?, 0)
    }
}

/// Opens a regular file that is new or empty, and locks it against other runs.
fn open_empty(path: &Path) -> io::Result<LockedFile> {
    // Opening a named pipe would block.
    if path.metadata().is_ok_and(|metadata| !metadata.is_file()) {
        return Err(io::Error::other("it is not a regular file"));
    }
    let file = File::options().create(true).truncate(false).write(true).open(path)?;
    let taken = |reason| Err(io::Error::new(io::ErrorKind::AlreadyExists, reason));
    match LockedFile::try_lock_or_warn(file, path) {
        None => taken("another process is using it"),
        Some(file) if file.metadata()?.len() > 0 => taken("it already exists and is not empty"),
        Some(file) => Ok(file),
    }
}

/// Returns true if a text that starts with these bytes would lose a byte-order mark or be decoded as UTF-16.
fn looks_encoded(raw: &[u8]) -> bool {
    let mut read = Vec::new();
    decode_stream(raw).and_then(|mut text| text.read_to_end(&mut read)).is_err() || read != raw
}
