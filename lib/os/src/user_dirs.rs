//! Directories in which `kr` keeps the files of a user.

use std::path::{Path, PathBuf};

/// Purpose of a directory.
#[derive(Clone, Copy, Debug)]
pub enum UserDir {
    /// Contexts and their secrets.
    Config,
    /// Dev clusters and snapshots.
    Data,
    /// Journal and recordings.
    State,
    /// Files that may be deleted at any time.
    Cache,
}

impl UserDir {
    /// Returns the directory, given the user's home and environment. The XDG variables apply on every system.
    pub fn locate<'a>(
        self,
        home: Option<&Path>,
        variable: impl Fn(&str) -> Option<&'a str>,
    ) -> Option<PathBuf> {
        let (xdg_variable, below_home, windows_variable, below_windows) = match self {
            Self::Config => ("XDG_CONFIG_HOME", ".config/kr", "APPDATA", "kr"),
            Self::Data => ("XDG_DATA_HOME", ".local/share/kr", "LOCALAPPDATA", r"kr\data"),
            Self::State => ("XDG_STATE_HOME", ".local/state/kr", "LOCALAPPDATA", r"kr\state"),
            Self::Cache => ("XDG_CACHE_HOME", ".cache/kr", "LOCALAPPDATA", r"kr\cache"),
        };
        match (variable(xdg_variable), variable(windows_variable)) {
            (Some(base), _) => Some(Path::new(base).join("kr")),
            (None, Some(base)) if cfg!(windows) => Some(Path::new(base).join(below_windows)),
            (None, _) => Some(home?.join(below_home)),
        }
    }
}
