//! Spellings of paths. Only those that begin with `\\?\` can be long or contain names of devices, but users and many
//! programs do not understand them.

use std::borrow::Cow;
use std::ffi::OsString;
use std::io;
use std::path::{Component, Path, PathBuf, Prefix};

/// Returns the absolute path without links, in a form that can be shown and passed to other programs.
pub fn canonical(path: &Path) -> io::Result<PathBuf> {
    dunce::canonicalize(path)
}

/// Returns true if a file cannot have this name although it may have each of its characters. Windows drops a final dot,
/// and before version 11 takes `aux.events-0` for the device `aux`.
pub fn is_reserved(name: &str) -> bool {
    let stem = name.split('.').next().unwrap_or(name).to_ascii_lowercase();
    let port = stem.strip_suffix(|c: char| c.is_ascii_digit());
    name.ends_with('.')
        || matches!(&*stem, "con" | "prn" | "aux" | "nul")
        || matches!(port, Some("com" | "lpt"))
}

/// Returns a spelling of a path in which even reserved names mean files.
pub fn literal(path: &Path) -> Cow<'_, Path> {
    let has_reserved_name =
        |path: &&Path| path.file_name().is_some_and(|name| is_reserved(&name.to_string_lossy()));
    let Some(ordinary) = path.ancestors().filter(has_reserved_name).last().and_then(Path::parent) else {
        return path.into();
    };
    match (verbatim(&ordinary.join(".")), path.strip_prefix(ordinary)) {
        (Ok(start), Ok(rest)) => start.join(rest).into(),
        _ => path.into(),
    }
}

/// Returns the absolute form of a path that has no limit of 260 characters. Devices keep their meaning.
pub(super) fn verbatim(path: &Path) -> io::Result<PathBuf> {
    let path = std::path::absolute(path)?;
    let mut components = path.components();
    let Some(Component::Prefix(prefix)) = components.next() else { return Ok(path) };
    let start: OsString = match prefix.kind() {
        Prefix::Disk(_) => [r"\\?\".as_ref(), prefix.as_os_str()].into_iter().collect(),
        Prefix::UNC(server, share) => {
            [r"\\?\UNC\".as_ref(), server, r"\".as_ref(), share].into_iter().collect()
        }
        _ => return Ok(path),
    };
    Ok([&start, components.as_path().as_os_str()].into_iter().collect::<OsString>().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn devices_are_reserved_with_any_extension_but_not_as_part_of_a_word() {
        assert_eq!(["NUL", "aux.events-0", "com1", "name."].map(is_reserved), [true; 4]);
        assert_eq!(["con-0", "com.example-0", "com10", "events.aux"].map(is_reserved), [false; 4]);
    }

    #[test]
    fn only_paths_with_reserved_names_get_another_spelling() {
        let spelling = |path| literal(Path::new(path)).display().to_string();
        assert_eq!(spelling(r"C:\data\orders-0"), r"C:\data\orders-0");
        assert_eq!(spelling(r"C:/x/../data\aux.events-0/0.log"), r"\\?\C:\data\aux.events-0\0.log");
        assert_eq!(spelling(r"\\server\share\data\nul.x-0"), r"\\?\UNC\server\share\data\nul.x-0");
    }
}
