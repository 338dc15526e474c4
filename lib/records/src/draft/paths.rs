//! Lists the values of JSON with their paths, such as `items[0].qty: 12`, for the preview of an edit.

use crate::display::is_json;
use crate::json_text::{displayed, tokens};

/// Maximum size of all lines. Each line repeats the names of its parents.
const BYTES_MAX: usize = 64 << 20;

/// Object or array whose closing bracket is still to come.
struct OpenContainer {
    /// Length of its own path.
    path_length: usize,
    /// Index of the next item of an array.
    next_index: Option<usize>,
}

/// Returns the text that a member adds to the path of its parent. `quoted_name` is a JSON string.
pub(super) fn member_step(parent: &str, quoted_name: &str) -> String {
    let name = &quoted_name[1..quoted_name.len() - 1];
    let is_plain = !name.is_empty() && name.chars().all(|sign| sign.is_alphanumeric() || sign == '_');
    match (is_plain, parent.is_empty()) {
        (true, true) => name.to_owned(),
        (true, false) => format!(".{name}"),
        (false, _) => format!("[{}]", displayed(quoted_name)),
    }
}

/// Returns a line for each scalar and each empty container. Returns `None` for other text than an object or an array.
pub(super) fn lines_with_paths(json: &str) -> Option<Vec<String>> {
    if !is_json(json) {
        return None;
    }

    let mut lines = Vec::new();
    let mut bytes = 0;
    let mut path = String::new();
    let mut open: Vec<OpenContainer> = Vec::new();
    let mut tokens =
        tokens(json).map(|token| &json[token]).filter(|token| !matches!(*token, "," | ":")).peekable();
    while let Some(mut token) = tokens.next() {
        if is_closing(token) {
            open.pop();
            continue;
        }

        if let Some(parent) = open.last_mut() {
            path.truncate(parent.path_length);
            if let Some(index) = &mut parent.next_index {
                path += &format!("[{index}]");
                *index += 1;
            } else {
                path += &member_step(&path, token);
                token = tokens.next()?;
            }
        }

        let mut value = displayed(token).into_owned();
        if matches!(token, "{" | "[") {
            let Some(closing) = tokens.next_if(|next| is_closing(next)) else {
                open.push(OpenContainer { path_length: path.len(), next_index: (token == "[").then_some(0) });
                continue;
            };
            value += closing;
        }

        bytes += path.len() + value.len();
        if bytes > BYTES_MAX {
            return None;
        }
        lines.push(if path.is_empty() { value } else { format!("{path}: {value}") });
    }
    Some(lines)
}

fn is_closing(token: &str) -> bool {
    matches!(token, "}" | "]")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_value_has_its_path() {
        let lines =
            lines_with_paths(r#"{"items":[{"qty":1.50},[true,{}]],"a.b":{"":"}"},"tags":[]}"#).unwrap();
        let wanted =
            ["items[0].qty: 1.50", "items[1][0]: true", "items[1][1]: {}", r#"["a.b"][""]: "}""#, "tags: []"];
        assert_eq!(lines, wanted);
        assert_eq!(lines_with_paths("{ }").unwrap(), ["{}"]);
        assert_eq!(lines_with_paths("{ broken"), None);
    }
}
