//! `-o markdown`: the summary of a change as the comment of a pull request.
//!
//! Names and values are text of users. They stand in code blocks, or have their special characters escaped.

use kr_ops::review::row;
use kr_text::message::{Level, Message};

use super::change_summary::{ChangeSummary, aligned};
use super::escape::escape;

/// Maximum size of the list of all objects. GitHub rejects a comment with more than 65,536 characters.
const LIST_BYTES_MAX: usize = 30_000;

/// Formats a summary. `errors` are the failures and gaps of the command, which a reviewer must see too.
pub(super) fn comment(summary: &ChangeSummary, errors: &[Message]) -> String {
    let mut blocks = vec![format!("### {}", inline(&summary.headline))];

    let body = Vec::from_iter(summary.body().into_iter().map(|(line, _)| line));
    if !body.is_empty() {
        blocks.push(code_block(&body));
    }

    let messages = summary.messages();
    let items = Vec::from_iter(errors.iter().chain(&messages).map(list_item));
    if !items.is_empty() {
        blocks.push(items.join("\n"));
    }

    let objects = row::by_object(&summary.rows);
    if objects.len() > summary.lines().len() {
        let list = code_block(&Vec::from_iter(aligned(&objects).into_iter().map(|(line, _)| line)));
        if list.len() <= LIST_BYTES_MAX {
            let count = objects.len();
            blocks.push(format!("<details><summary>All {count} objects</summary>\n\n{list}\n\n</details>"));
        }
    }
    blocks.join("\n\n") + "\n"
}

fn list_item(message: &Message) -> String {
    let label = match message.level {
        Level::Error => "**Error:** ",
        Level::Warning => "**Warning:** ",
        Level::Note => "Note: ",
        Level::Tip | Level::Hint => "Hint: ",
        Level::Status | Level::Statement => "",
    };
    format!("- {label}{}", inline(&message.text))
}

/// Escapes the characters that have a meaning within a line.
fn inline(text: &str) -> String {
    let mut escaped = String::new();
    for character in escape(text).chars() {
        if "\\`*_[]<>&|~$#".contains(character) {
            escaped.push('\\');
        }
        escaped.push(character);
    }
    escaped
}

/// Returns a block that no line can end, because each begins with a sign or with blanks and a word.
fn code_block(lines: &[String]) -> String {
    let lines: String = lines.iter().map(|line| format!("{}\n", escape(line))).collect();
    format!("```diff\n{lines}```")
}

#[cfg(test)]
mod tests {
    use kr_ops::review::row::{ReviewRow, Sign, Subject};

    use super::*;

    #[test]
    fn names_and_values_stay_text() {
        let row = ReviewRow::new(Sign::Create, Subject::new("user", "a\n```\n# b"), "<img src=x>");
        let summary = ChangeSummary {
            headline: "In context \"[a](b)\"".to_owned(),
            rows: vec![row],
            ..Default::default()
        };

        let comment = comment(&summary, &[Level::Error.message("cannot read <b>_x_")]);

        let expected = "### In context \"\\[a\\](b)\"\n\n```diff\n+ user a\\x0a```\\x0a# b  <img src=x>\n```\n\n\
            - **Error:** cannot read \\<b\\>\\_x\\_\n";
        assert_eq!(comment, expected);
    }
}
