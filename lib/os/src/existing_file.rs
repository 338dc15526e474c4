//! Choice for [`crate::private_file::open_private`], which each system implements.

/// Treatment of a file that already exists. Its permissions do not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExistingFile {
    /// Overwrite its content. Also writes to pipes and devices.
    Overwrite,
    /// Write at its end.
    Append,
    /// Keep its content, and write at its start. This is for a file that is locked before it is changed.
    Keep,
    /// Fail and leave it unchanged.
    Refuse,
}
