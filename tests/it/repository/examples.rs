//! Checks that commands in Markdown files and in help have no comments.
//!
//! Interactive zsh, the default shell of macOS, passes a pasted comment on as arguments.

use crate::tree;

/// Languages of the code blocks that may hold commands.
const SHELLS: [&str; 6] = ["", "sh", "bash", "zsh", "shell", "console"];

#[test]
fn commands_in_pages_have_no_comments() {
    assert_no_comments("", ".md", commands_in_page);
}

#[test]
fn commands_in_help_have_no_comments() {
    assert_no_comments("man", ".1", commands_in_man_page);
}

#[test]
fn output_and_other_languages_are_not_commands() {
    let page = "# Title\n```sh\na\n```\n```yaml\nb: 1\n```\n```\n$ c\n# output\n```\n  ```\n  d\n  ```\n";
    assert_eq!(commands_in_page(page), ["a", "$ c", "d"]);
}

#[test]
fn comment_starts_with_an_unquoted_word() {
    for command in ["# a", "a # b", "a #b", "a \"it's\" # b"] {
        assert!(has_comment(command), "{command}");
    }
    for command in ["a#b", "echo $#", "a ' # b'", "a \" # b\""] {
        assert!(!has_comment(command), "{command}");
    }
}

fn assert_no_comments(directory: &str, ending: &str, commands: fn(&str) -> Vec<&str>) {
    let mut checked = 0;
    let mut commented = Vec::new();
    for file in tree::files(directory, &[ending]) {
        for command in commands(&file.text) {
            checked += 1;
            if has_comment(command) {
                commented.push(format!("{}: {command}", file.path));
            }
        }
    }

    assert!(checked > 100, "only {checked} commands were found");
    assert!(commented.is_empty(), "move these comments into the text:\n{}", commented.join("\n"));
}

/// Returns the lines of all shell blocks. In a block that starts with a prompt, lines without one are output.
fn commands_in_page(page: &str) -> Vec<&str> {
    let mut commands = Vec::new();
    let mut lines = page.lines().map(str::trim_start);
    while let Some(language) = lines.find_map(|line| line.strip_prefix("```")) {
        let mut block: Vec<&str> = lines.by_ref().take_while(|line| *line != "```").collect();
        if block.first().is_some_and(|line| line.starts_with("$ ")) {
            block.retain(|line| line.starts_with("$ "));
        }
        if SHELLS.contains(&language) {
            commands.extend(block);
        }
    }
    commands
}

/// Returns the indented lines of a man page, which is generated from help.
fn commands_in_man_page(page: &str) -> Vec<&str> {
    page.lines().filter_map(|line| line.strip_prefix("  ")).collect()
}

fn has_comment(command: &str) -> bool {
    let mut open_quote = None;
    let mut previous = ' ';
    for character in command.chars() {
        match (open_quote, character) {
            (None, '#') if previous.is_whitespace() => return true,
            (None, '\'' | '"') => open_quote = Some(character),
            (Some(quote), _) if quote == character => open_quote = None,
            _ => {}
        }
        previous = character;
    }
    false
}
