//! `file:` URLs in properties.

use std::path::{MAIN_SEPARATOR, Path};

/// Returns the path in a `file:` URL, or `None` for other text. `file:/x` and `file:///x` mean the same file.
pub fn to_path(url: &str) -> Option<&str> {
    let (_, rest) = url.split_once(':').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("file"))?;
    let path = rest.strip_prefix("//").unwrap_or(rest);
    let has_drive =
        matches!(path.as_bytes(), [b'/', letter, b':', b'/' | b'\\', ..] if letter.is_ascii_alphabetic());
    Some(if has_drive { &path[1..] } else { path })
}

/// Returns the URL of a file. On Windows it is `file:/C:/x`, because Java rejects backslashes.
pub fn from_path(path: &Path) -> String {
    let text = path.to_string_lossy().replace(MAIN_SEPARATOR, "/");
    let start = match text.as_bytes() {
        [b'/', b'/', ..] => "//",
        [_, b':', b'/', ..] => "/",
        _ => "",
    };
    format!("file:{start}{text}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slashes_before_the_path_are_optional() {
        assert_eq!(["file:C:/key", "file:/C:/key", "FILE:///C:/key"].map(to_path), [Some("C:/key"); 3]);
        assert_eq!(["file:/key", "file:///key", "/key"].map(to_path), [Some("/key"), Some("/key"), None]);
    }

    #[test]
    fn url_leads_back_to_its_path() {
        for path in ["/etc/key", "C:/key", "//server/share/key"] {
            assert_eq!(to_path(&from_path(Path::new(path))), Some(path));
        }
    }
}
