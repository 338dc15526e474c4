//! Formats a runbook as Markdown for a change ticket, or as a shell script to adapt and run step by step.

use std::fmt::Write as _;

use kr_text::escape::escape;
use kr_text::shell::quoted;

use super::guide::WayBack;
use super::shell::{ONE_ARGUMENT, STRICT_MODE, definitions};
use super::{GuideLine, Runbook, Step};

/// The runbook in Markdown: the steps as a checklist, and then the changes of every file.
pub fn markdown(runbook: &Runbook) -> String {
    let mut text = format!("# {}\n\n{}\n", plain(&runbook.title), runbook.summary());
    text.push_str(&section("Read first", &runbook.cautions));
    text.extend(runbook.steps.iter().map(checklist));
    text.push_str(&section("Notes", &runbook.notes));

    text.push_str("\n## Changes of the files\n");
    for (path, diff) in runbook.steps.iter().flat_map(Step::files) {
        let _ = write!(text, "\n- {}\n", code(path));
        if !diff.is_empty() {
            let diff: String = diff.lines().map(|line| format!("  {line}\n")).collect();
            let _ = write!(text, "\n  ```diff\n{diff}  ```\n");
        }
    }
    text
}

/// Returns a list under a heading, or nothing for an empty list.
fn section(title: &str, items: &[String]) -> String {
    let list: String = items.iter().map(|item| format!("- {}\n", plain(item))).collect();
    if list.is_empty() { list } else { format!("\n## {title}\n\n{list}") }
}

fn checklist(step: &Step) -> String {
    let mut text = format!("\n## {}: {}\n\n", step.position(), plain(&step.heading()));
    for blocker in &step.blockers {
        let _ = writeln!(text, "- [ ] **Solve first:** {}", plain(blocker));
    }
    for line in step.guide_lines(true) {
        let _ = match line {
            GuideLine::Fact(label, message) => writeln!(text, "- **{label}:** {}", plain(&message)),
            GuideLine::Task(label, message) => writeln!(text, "- [ ] **{label}:** {}", plain(&message)),
            GuideLine::Command(command) => writeln!(text, "- [ ] **Run:** {}", code(&command)),
        };
    }
    text
}

/// Escapes text for one line of Markdown, so that names in it cannot add links, images, HTML or table cells. Backticks
/// are kept, because messages mark commands with them.
pub fn plain(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    // Markdown shows code as it is. A name with backticks may upset the pairs, and then everything is escaped.
    let has_pairs = text.matches('`').count().is_multiple_of(2) && !text.contains("``");
    let mut is_code = false;
    for c in escape(&text.replace(['\n', '\r'], " ")).chars() {
        is_code ^= has_pairs && c == '`';
        match c {
            '*' | '\\' if is_code => out.push(c),
            '<' => out.push_str("&lt;"),
            '*' | '|' | '\\' => out.extend(['\\', c]),
            '(' if out.ends_with(']') => out.extend(['\\', c]),
            c => out.push(c),
        }
    }
    out
}

/// Formats a command as inline code that no backtick or line break in it can end.
fn code(command: &str) -> String {
    let longest = command.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest + 1);
    let blank = if longest > 0 { " " } else { "" };
    format!("{fence}{blank}{}{blank}{fence}", escape(command))
}

/// The runbook as a script with a function for each step: `sh FILE brokers` runs that step and stops at the first
/// failure.
pub fn script(runbook: &Runbook) -> String {
    let mut text =
        format!("#!/bin/sh\n# {}. Run one step at a time: sh FILE STEP\n", comment(&runbook.title));
    for note in runbook.cautions.iter().chain(&runbook.notes) {
        let _ = writeln!(text, "# - {}", comment(note));
    }
    // Without the trap, bash continues after Ctrl-C if the running command handles the signal.
    let _ = write!(text, "{STRICT_MODE}\n{}", definitions(&runbook.variables));
    for (index, step) in runbook.steps.iter().enumerate() {
        let next = next_command(step, runbook.steps.get(index + 1));
        let _ = write!(text, "\n{}() {{\n{}  progress \"{next}\"\n}}\n", function(step), body(step));
    }
    text.extend(["\n", ONE_ARGUMENT, "case ${1:-} in\n"]);
    for step in &runbook.steps {
        let _ = writeln!(text, "  {}) {} ;;", step.names().join("|"), function(step));
    }
    let names: Vec<&str> = runbook.steps.iter().map(|step| step.name.as_str()).collect();
    let _ = write!(
        text,
        "  *) echo 'usage: sh FILE STEP, with STEP one of {}' >&2; exit 2 ;;\nesac\n",
        names.join(" ")
    );
    text
}

/// Name of a step's function. Not every shell accepts a hyphen.
fn function(step: &Step) -> String {
    format!("step_{}", step.name.replace('-', "_"))
}

/// Returns the last line of a step, for double quotes in the shell.
fn next_command(step: &Step, next: Option<&Step>) -> String {
    let is_final = |step: &Step| step.guide.way_back == WayBack::Impossible;
    match next {
        Some(next) if is_final(next) && !is_final(step) => {
            format!(
                "next: after some days, because there is no way back, run $(as_command sh \"$0\" {})",
                next.name
            )
        }
        Some(next) => format!("next: $(as_command sh \"$0\" {})", next.name),
        None => {
            let verb = if is_final(step) { "post" } else { "status" };
            format!("next: $(as_command kr migrate {verb} ${{PREPARED_FOLDER:+\"$PREPARED_FOLDER\"}})")
        }
    }
}

fn body(step: &Step) -> String {
    let mut text = format!("  take_lock\n  echo {}\n", quoted(&format!("{}: {}", step.label, step.title)));
    text.push_str("  require_own_cluster\n");
    for blocker in &step.blockers {
        let _ = writeln!(text, "  echo {}", quoted(&format!("solve first: {blocker}")));
    }
    for action in &step.actions {
        let note = format!("note: {}", action.note.as_deref().unwrap_or_default());
        let _ = match &action.command {
            Some(command) => writeln!(text, "  {command}"),
            None => writeln!(text, "  echo {}", quoted(&note)),
        };
    }
    for signal in &step.signals {
        let _ = writeln!(text, "  # {}", comment(signal));
    }
    step.gate.iter().for_each(|command| text.extend(["  ", command, "\n"]));
    text
}

fn comment(text: &str) -> String {
    text.replace(['\n', '\r'], " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_add_no_markup() {
        assert_eq!(plain("![a](b) <c> \\|\nd"), r"![a]\(b) &lt;c> \\\| d");
        assert_eq!(plain(r"* `kr 'a'\''s' 'b/*'` \"), r"\* `kr 'a'\''s' 'b/*'` \\");
        assert_eq!(code("start 'a`b\n'"), r"`` start 'a`b\x0a' ``");
    }
}
