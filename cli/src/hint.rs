//! Makes the commands in hints address the cluster that the user selected on the command line.
//!
//! Messages contain commands in backticks. After `kr -c prod topic delete orders`, the hint `kr undo apply 7` becomes
//! `kr undo apply 7 -c prod`. `-X` is not repeated, because its values may be secrets.

use kr_text::shell::option;

use crate::args::GlobalArgs;

/// Start of a command in a message.
const START: &str = "`kr ";

/// Commands that use no cluster, or that select it in their own way.
const OTHER_COMMANDS: [&str; 7] = ["completion", "context", "dev", "diff", "journal", "man", "migrate"];

/// Options that show that a command needs no further options.
const FINAL_OPTIONS: [&str; 7] =
    ["-b", "--bootstrap-server", "--bootstrap-controller", "-c", "--context", "--help", "--version"];

/// Returns the options that selected the cluster, each after a blank.
pub(crate) fn cluster_options(global: &GlobalArgs) -> String {
    let list = |addresses: &[String]| (!addresses.is_empty()).then(|| addresses.join(","));
    let given = [
        ("--config", global.config.as_ref().map(|path| path.display().to_string())),
        ("-c", global.context.clone()),
        ("-b", list(&global.bootstrap)),
        ("--bootstrap-controller", list(&global.bootstrap_controllers)),
        ("--schema-registry-url", global.schema_registry_url.clone()),
        ("--command-config", global.command_config.as_ref().map(|path| path.display().to_string())),
    ];
    let tunnel = global.tunnel_options().map(|option| (option.flag, Some(option.value)));
    given
        .into_iter()
        .chain(tunnel)
        .filter_map(|(name, value)| Some(format!(" {}", option(name, &value?))))
        .collect()
}

/// Adds the result of [`cluster_options`] to the commands in a text.
pub(crate) fn with_options(text: &str, options: &str) -> String {
    let (mut result, mut rest) = (String::with_capacity(text.len()), text);
    while let Some((before, after)) = rest.split_once(START) {
        let Some(words) = words(after) else { break };
        let (command, after) = after.split_at(words.join(" ").len());
        // Options must come before `--`.
        let own = &words[..words.iter().position(|word| *word == "--").unwrap_or(words.len())];
        let is_other = OTHER_COMMANDS.contains(&words[0]) && !words.starts_with(&["context", "doctor"]);
        let is_complete = is_other || own.iter().any(|word| FINAL_OPTIONS.contains(word));
        let (start, operands) = command.split_at(own.join(" ").len());
        result.extend([before, START, start, if is_complete { "" } else { options }, operands]);
        rest = after;
    }
    result + rest
}

/// Returns the words before the closing backtick, with their quotes. Returns `None` if the command is not closed.
fn words(command: &str) -> Option<Vec<&str>> {
    let (mut words, mut start, mut is_quoted) = (Vec::new(), 0, false);
    let mut chars = command.char_indices();
    while let Some((at, c)) = chars.next() {
        match c {
            '\'' => is_quoted = !is_quoted,
            '\\' if !is_quoted => _ = chars.next(),
            ' ' | '`' if !is_quoted => {
                words.push(&command[start..at]);
                start = at + 1;
                if c == '`' {
                    return Some(words);
                }
            }
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_for_a_cluster_get_the_options_of_the_user() {
        let global = GlobalArgs {
            context: Some("my prod".to_owned()),
            properties: vec!["sasl.password=secret".to_owned()],
            ..GlobalArgs::default()
        };
        let options = cluster_options(&global);
        for (hint, wanted) in [
            ("see `kr doctor` or `kr pulse`", "see `kr doctor -c 'my prod'` or `kr pulse -c 'my prod'`"),
            ("`kr group describe -- -x`", "`kr group describe -c 'my prod' -- -x`"),
            (r"`kr group lag 'a`b'\'' -- -c '`", r"`kr group lag 'a`b'\'' -- -c ' -c 'my prod'`"),
        ] {
            assert_eq!(with_options(hint, &options), wanted);
        }
        for hint in ["`kr dev up`", "`kr wait --help`", "`kr topic list -b a:1`", "`kr topic", "kr doctor"] {
            assert_eq!(with_options(hint, &options), hint);
        }
    }
}
