//! `-o markdown`: the summary of a change as the comment of a pull request.
//!
//! Names and values are text of users. They stand in code blocks, or have their special characters escaped.

use kr_ops::review::row;
use kr_text::count::counted;
use kr_text::message::{Level, Message};

use super::change_summary::{ChangeSummary, aligned};
use super::escape::escape;

/// Maximum size of the messages, of the changes and of the list of all objects. With them, a comment stays below 60,000
/// characters. GitHub documents a limit of 65,536.
const PART_BYTES_MAX: usize = 19_000;

/// Maximum number of characters in a line, such as a message that names thousands of topics.
const LINE_CHARACTERS_MAX: usize = 2_000;

/// Formats a summary, the losses first. `errors` are the failures and gaps of the command, which a reviewer must see too.
pub(super) fn comment(summary: &ChangeSummary, errors: &[Message]) -> String {
    let mut blocks = vec![format!("### {}", inline(&summary.headline))];

    let mut messages = [errors, &summary.messages()].concat();
    messages.sort_by_key(|message| (message.level != Level::Error, message.level != Level::Warning));
    if !messages.is_empty() {
        blocks.push(fitted(messages.iter().map(list_item), "- ", "message"));
    }

    let mut lines = summary.lines();
    lines.sort_by_key(|line| !line.loses_records);
    let effects = summary.effects.iter().map(|effect| format!("  {effect}"));
    let body = Vec::from_iter(aligned(&lines).into_iter().map(|(line, _)| line).chain(effects));
    if !body.is_empty() {
        blocks.push(code_block(body));
    }

    let objects = row::by_object(&summary.rows);
    if objects.len() > lines.len() {
        let list = code_block(aligned(&objects).into_iter().map(|(line, _)| line).collect());
        let count = objects.len();
        blocks.push(format!("<details><summary>All {count} objects</summary>\n\n{list}\n\n</details>"));
    }
    blocks.join("\n\n") + "\n"
}

/// Joins the lines that fit into a part of the comment. A last line, which begins with `mark`, counts the others.
fn fitted(mut lines: impl ExactSizeIterator<Item = String>, mark: &str, noun: &str) -> String {
    let mut text = String::new();
    while let Some(mut line) = lines.next() {
        if let Some((end, _)) = line.char_indices().nth(LINE_CHARACTERS_MAX) {
            let omitted = line.split_off(end).chars().count();
            line += &format!(" ... ({omitted} characters omitted)");
        }
        if text.len() + line.len() > PART_BYTES_MAX {
            let omitted = counted(1 + lines.len(), &format!("more {noun}"));
            return format!("{text}{mark}... and {omitted}; the output without -o markdown has all");
        }
        text.extend([&line, "\n"]);
    }
    text.trim_end().to_owned()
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
fn code_block(lines: Vec<String>) -> String {
    format!("```diff\n{}\n```", fitted(lines.iter().map(|line| escape(line).into_owned()), "  ", "line"))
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

        let expected = "### In context \"\\[a\\](b)\"\n\n- **Error:** cannot read \\<b\\>\\_x\\_\n\n\
            ```diff\n+ user a\\x0a```\\x0a# b  <img src=x>\n```\n";
        assert_eq!(comment, expected);
    }

    #[test]
    fn long_comment_begins_with_its_losses_and_counts_what_it_omits() {
        let row =
            |number: usize| ReviewRow::new(Sign::Create, Subject::topic(number), format!("{}", number / 2));
        let mut rows = Vec::from_iter((0..9_000).map(row));
        rows.extend((0..9_000).map(|number| ReviewRow::new(Sign::Change, Subject::topic(number), "same")));
        let mut loss = ReviewRow::new(Sign::Delete, Subject::topic("ledger"), "");
        loss.loses_records = true;
        rows.push(loss);
        let remarks =
            (0..100).map(|number| Level::Warning.message("name ".repeat(10_000 - number))).collect();

        let comment = comment(&ChangeSummary { rows, remarks, ..Default::default() }, &[]);

        assert!(comment.len() < 60_000, "{}", comment.len());
        for part in ["```diff\n- ledger\n", "characters omitted", "more messages", "more lines"] {
            assert!(comment.contains(part), "{part}");
        }
    }
}
