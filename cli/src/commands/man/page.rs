//! Renders the manual page of a command. Only kr(1) has the global options, exit codes, variables and files.

use clap::Command;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};

use crate::syntax::help::is_prose;
use crate::syntax::split_line::{SplitLine, needs_verb};

/// Sections of kr(1), each with its terms and their meanings.
const REFERENCE: [(&str, &[(&str, &str)]); 3] = [
    (
        "EXIT STATUS",
        &[
            ("0", "Success."),
            ("1", "At least one target failed. Standard error names each of them."),
            ("2", "The command line or the configuration is wrong."),
            ("3", "A check found a problem, or a condition is not met."),
            ("4", "The cluster cannot be reached, or did not respond in time."),
            ("5", "Authentication failed, or the user is not authorized."),
            ("6", "A safety rule refused the command, or it was not confirmed."),
            ("130", "The command was interrupted."),
        ],
    ),
    (
        "ENVIRONMENT",
        &[
            ("KR_CONTEXT", "Context to use without -c."),
            ("KR_BOOTSTRAP_SERVERS, KR_BOOTSTRAP", "Brokers to use without -b."),
            ("KAFKA_BOOTSTRAP_SERVERS, KAFKA_BROKERS", "Brokers to use, as other tools read them."),
            ("KR_SASL_USERNAME, KR_SECURITY_PROTOCOL", "Any client property, in capitals after KR_."),
            ("KR_CONFIG", "Configuration file."),
            ("KR_DATA_DIR", "Directory of local clusters and their snapshots."),
            ("KR_DEV_NAME", "Local cluster to use without --name."),
            (
                "XDG_CONFIG_HOME, XDG_DATA_HOME, XDG_STATE_HOME, XDG_CACHE_HOME",
                "Base directories of the files.",
            ),
            ("NO_COLOR", "Disables colors."),
            ("VISUAL, EDITOR", "Editor of contexts."),
        ],
    ),
    (
        "FILES",
        &[
            ("~/.config/kr/config.toml", "Contexts."),
            ("~/.config/kr/secrets/", "Stored passwords of contexts."),
            ("~/.local/share/kr/clusters/", "Data of local clusters."),
            ("~/.local/share/kr/snapshots/", "Snapshots of local clusters."),
            (
                "~/.local/state/kr/journal.jsonl",
                "Changes made from this machine, with the data to undo them.",
            ),
            ("~/.local/state/kr/recordings/", "Recorded sessions of the terminal UI."),
            ("~/.local/state/kr/columns.json", "Columns of records in the terminal UI."),
            ("~/.local/state/kr/copies/", "Progress of copies."),
            ("~/.local/state/kr/throttles/", "Throttles to restore after a reassignment."),
            (
                "~/.local/state/kr/trusted.json",
                "Accepted .kr.toml files, which hold the contexts of a project.",
            ),
            ("~/.cache/kr/", "Names for shell completion. Safe to delete."),
        ],
    ),
];

/// Manual page with the name of its file.
#[derive(Debug)]
pub struct ManPage {
    /// Name of the file, such as `kr-topic-list.1`.
    pub file: String,
    /// Page in roff format.
    pub text: Vec<u8>,
}

/// Returns the pages of all visible commands of a tree.
pub fn pages(mut root: Command) -> Vec<ManPage> {
    root.build();
    let mut found = Vec::new();
    let mut left = vec![&root];
    while let Some(command) = left.pop() {
        found.push(page(&root, command));
        left.extend(command.get_subcommands().filter(|inner| !inner.is_hide_set()));
    }
    found
}

/// Returns the words of a command in a built tree, such as `kr topic list`.
pub(super) fn line_of(command: &Command) -> &str {
    command.get_bin_name().unwrap_or("kr")
}

/// Returns the page of a command in a built tree.
pub(super) fn page(root: &Command, command: &Command) -> ManPage {
    let name = line_of(command).replace(' ', "-");
    let is_root = name == "kr";
    // Only kr(1) shows the global options.
    let mut shown =
        command.clone().mut_args(|arg| if arg.is_global_set() && !is_root { arg.hide(true) } else { arg });
    let about = command.get_long_about().or(command.get_about()).map(ToString::to_string).unwrap_or_default();
    // The first paragraph is already in the NAME section.
    let description = about.split_once("\n\n").map_or(about.as_str(), |(_, rest)| rest);

    let opening = opening_sections(line_of(command), &shown.render_usage().to_string(), description);
    let closing = closing_sections(root, command, description);
    // An empty date would be left out, and the later fields would move.
    let man = Man::new(shown)
        .title(&name)
        .date(" ")
        .source(concat!("kr ", env!("CARGO_PKG_VERSION")))
        .manual("kr manual");
    let text = render(&man, command, &opening, &closing).expect("writing to memory does not fail");

    // Each part begins with the same definitions, which the page needs only once.
    let preamble = Roff::new().render();
    let body = String::from_utf8_lossy(&text).replace(&preamble, "");
    ManPage { file: format!("{name}.1"), text: (preamble + &body).into_bytes() }
}

/// Returns the sections before the options: SYNOPSIS and DESCRIPTION. `line` has the words of the command.
fn opening_sections(line: &str, usage: &str, description: &str) -> Roff {
    let mut roff = Roff::new();
    roff.control("SH", ["SYNOPSIS"]);
    for form in usage.trim_start_matches("Usage:").lines() {
        let arguments = form.trim().trim_start_matches(line);
        roff.text([bold(line), roman(arguments)]).control("br", []);
    }
    roff.control("SH", ["DESCRIPTION"]).text([roman(description)]);
    roff
}

/// Returns the sections after the options: notes, examples, the reference of kr(1), and SEE ALSO.
fn closing_sections(root: &Command, command: &Command, description: &str) -> Roff {
    let is_root = line_of(command) == "kr";
    let mut roff = Roff::new();
    add_examples(command, &mut roff);
    if is_root {
        for (title, terms) in REFERENCE {
            roff.control("SH", [title]);
            for (term, meaning) in terms {
                roff.control("TP", []).text([bold(*term)]).text([roman(*meaning)]);
            }
        }
    }

    roff.control("SH", ["SEE ALSO"]).text([roman(related_pages(root, command, description).join(", "))]);
    if !is_root {
        roff.control("PP", [])
            .text([roman("kr(1) has the global options, such as -b and -c, and the exit codes.")]);
    }
    roff
}

/// Renders the parts of a page in their order.
fn render(man: &Man, command: &Command, opening: &Roff, closing: &Roff) -> std::io::Result<Vec<u8>> {
    let mut text = Vec::new();
    man.render_title(&mut text)?;
    man.render_name_section(&mut text)?;
    opening.to_writer(&mut text)?;
    if needs_verb(command) {
        man.render_subcommands_section(&mut text)?;
    }
    man.render_options_section(&mut text)?;
    closing.to_writer(&mut text)?;
    Ok(text)
}

/// Adds the text after the options of the help: notes, and then the examples.
fn add_examples(command: &Command, roff: &mut Roff) {
    let text = command
        .get_after_long_help()
        .or(command.get_after_help())
        .map(ToString::to_string)
        .unwrap_or_default();
    let (examples, notes): (Vec<&str>, Vec<&str>) =
        text.split_terminator("\n\n").partition(|paragraph| paragraph.starts_with("Examples:\n"));
    for (title, paragraphs) in [("NOTES", notes), ("EXAMPLES", examples)] {
        if !paragraphs.is_empty() {
            roff.control("SH", [title]);
        }
        for paragraph in paragraphs {
            roff.control("PP", []).control(if is_prose(paragraph) { "fi" } else { "nf" }, []);
            roff.text([roman(paragraph.trim_start_matches("Examples:\n"))]);
        }
    }
}

/// Returns the pages of the commands that a description names, and that of the parent command.
fn related_pages(root: &Command, command: &Command, description: &str) -> Vec<String> {
    let named = description.split('`').filter_map(|text| text.strip_prefix("kr ")).map(|line| {
        line_of(SplitLine::of(root, &Vec::from_iter(line.split(' ').map(str::to_owned))).command)
    });
    let parent = line_of(command).rsplit_once(' ').map(|(parent, _)| parent);
    let others = named.chain(parent).filter(|line| *line != line_of(command));
    let mut pages: Vec<String> = others.map(|line| format!("{}(1)", line.replace(' ', "-"))).collect();
    pages.sort();
    pages.dedup();
    pages
}
