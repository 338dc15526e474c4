//! Checks that the examples in the help and the commands in messages are valid.
//!
//! This only covers parsing; other tests run commands against clusters.

use std::path::Path;

use clap::Command;
use clap::error::ErrorKind;
use kr::parse::tree;
use kr::syntax::vocabulary::long_names;
use regex::Regex;

/// Splits a command line like a shell, up to the first pipe or redirection.
pub(super) fn words(line: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let (mut quote, mut is_new) = (None, false);
    for c in line.chars() {
        match (quote, c) {
            (Some(open), c) if c == open => quote = None,
            (None, '\'' | '"') => quote = Some(c),
            (None, '|' | '>' | '<' | '#' | ';') if is_new || words.len() == 1 => break,
            (None, ' ') => {
                if !is_new {
                    words.push(String::new());
                }
                is_new = true;
                continue;
            }
            (_, c) => words.last_mut().expect("the list is never empty").push(c),
        }
        is_new = false;
    }
    if is_new {
        words.pop();
    }
    words
}

/// Returns all commands in the examples with their source.
fn examples<'a>(command: &'a Command, found: &mut Vec<(&'a str, String)>) {
    let text = command.get_after_help().map(ToString::to_string).unwrap_or_default();
    for line in text.lines().filter(|line| line.starts_with("  ")) {
        let part = line.split(" | ").find(|part| part.trim_start().starts_with("kr "));
        found.extend(part.map(|part| (command.get_name(), part.trim().to_owned())));
    }
    command.get_subcommands().for_each(|inner| examples(inner, found));
}

#[test]
fn examples_of_the_help_are_valid_commands() {
    let root = tree::full();
    let mut found = Vec::new();
    examples(&root, &mut found);
    assert!(found.len() > 20, "examples are found: {found:?}");
    let mut parser = root.clone();
    let wrong: Vec<String> = found
        .iter()
        .filter_map(|(of, line)| {
            let error = parser.try_get_matches_from_mut(words(line)).err()?;
            Some(format!("{of}: {line}: {error}"))
        })
        .collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn examples_are_not_wrapped() {
    let root = tree::full();
    for leaf in tree::leaves(&root) {
        let mut found = Vec::new();
        examples(leaf.command, &mut found);
        // Short lines fit anyway.
        found.retain(|(_, example)| example.len() > 80);
        if found.is_empty() {
            continue;
        }

        let help = super::kr(&leaf.path.split(' ').chain(["--help"]).collect::<Vec<_>>()).stdout;
        for (_, example) in &found {
            assert!(help.contains(example), "{example}\n{help}");
        }
    }
}

/// Collects the commands in backticks from the code in a directory, without its comments and tests.
fn commands_in_messages(directory: &Path, pattern: &Regex, found: &mut Vec<(String, String)>) {
    for path in std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            commands_in_messages(&path, pattern, found);
        } else if !path.ends_with("tests.rs") && path.extension().is_some_and(|extension| extension == "rs") {
            let text = std::fs::read_to_string(&path).unwrap();
            let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
            for line in code.lines().filter(|line| !line.trim_start().starts_with("//")) {
                let commands = pattern.captures_iter(line).map(|command| command[1].to_owned());
                found.extend(commands.map(|command| (path.display().to_string(), command)));
            }
        }
    }
}

/// Returns the commands in the messages of all crates, each with its file.
fn commands_in_all_messages() -> Vec<(String, String)> {
    // The match ends before the first value that is inserted at run time.
    let found = matches_in_all_messages(r#"`(kr [^`{"]*)[`{]"#);
    assert!(found.len() > 100, "commands are found: {found:?}");
    found
}

/// Returns the first group of each match in the code of the crates with messages, each with its file.
fn matches_in_all_messages(pattern: &str) -> Vec<(String, String)> {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let (pattern, mut found) = (Regex::new(pattern).unwrap(), Vec::new());
    let packages = "cli devcluster/cluster devcluster/interchange devcluster/node devcluster/traffic lib/client \
        lib/collect lib/connect lib/copy lib/health lib/monitor lib/ops lib/records migrate tui";
    for package in packages.split(' ') {
        commands_in_messages(&repository.join(package).join("src"), &pattern, &mut found);
    }
    found
}

/// Only a command in backticks gets the options that select the cluster.
#[test]
fn commands_that_messages_suggest_are_in_backticks() {
    let root = tree::full();
    let nouns: Vec<&str> = root.get_subcommands().map(Command::get_name).collect();
    let found =
        matches_in_all_messages(&format!(r"(?:\w:|\b(?:run|see|use|with)) (kr (?:{}) .*)", nouns.join("|")));
    // `kr dev logs` adds the options to the commands that end the lines of denials.
    let is_of_log = |file: &str| file.ends_with("access/audit.rs") || file.ends_with("dev/logs.rs");
    let bare: Vec<_> = found.iter().filter(|(file, _)| !is_of_log(file)).collect();
    assert!(bare.is_empty() && !found.is_empty(), "{bare:#?}");
}

#[test]
fn commands_in_messages_exist_and_have_these_options() {
    let found = commands_in_all_messages();
    let mut root = tree::full();
    // The parser does not see `kr help`.
    let wrong = found.iter().filter(|(_, line)| line != "kr help options").filter_map(|(file, line)| {
        let words = words(line).into_iter().take_while(|word| word != "...");
        let error = root.try_get_matches_from_mut(words).err()?;
        // Messages may leave out values or write placeholders for them.
        let is_wrong = matches!(
            error.kind(),
            ErrorKind::InvalidSubcommand | ErrorKind::UnknownArgument | ErrorKind::ArgumentConflict
        );
        is_wrong.then(|| format!("{file}: {line}: {error}"))
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Returns the first word of a command line that works, but that the help does not show.
fn hidden_word(root: &Command, line: &str) -> Option<String> {
    let mut command = root;
    for word in words(line).into_iter().take_while(|word| word != "--") {
        if let Some(name) = word.strip_prefix("--").and_then(|name| name.split('=').next()) {
            let arg = command.get_arguments().find(|arg| long_names(arg).any(|known| known == name));
            if arg.is_some_and(|arg| arg.is_hide_set() || arg.get_long() != Some(name)) {
                return Some(word);
            }
        } else if let Some(inner) = command.get_subcommands().find(|inner| inner.get_name() == word) {
            if inner.is_hide_set() {
                return Some(word);
            }
            command = inner;
        }
    }
    None
}

/// Returns the descriptions of a command, of its options and of its visible subcommands, each with its command.
fn descriptions(command: &Command) -> Vec<(String, String)> {
    let options = command.get_arguments().filter(|arg| !arg.is_hide_set()).filter_map(clap::Arg::get_help);
    let own =
        options.chain(command.get_long_about()).map(|text| (command.get_name().to_owned(), text.to_string()));
    let inner = command.get_subcommands().filter(|inner| !inner.is_hide_set()).flat_map(descriptions);
    own.chain(inner).collect()
}

#[test]
fn examples_messages_and_manual_use_only_words_that_the_help_shows() {
    let root = tree::full();
    assert_eq!(hidden_word(&root, "kr consume t --num=1").as_deref(), Some("--num=1"));
    assert_eq!(hidden_word(&root, "kr topic get").as_deref(), Some("get"));
    let mut found = commands_in_all_messages();
    for leaf in tree::leaves(&root).iter().filter(|leaf| !leaf.is_hidden) {
        let mut own = Vec::new();
        examples(leaf.command, &mut own);
        found.extend(own.into_iter().map(|(_, line)| (leaf.path.clone(), line)));
    }

    let mut texts = descriptions(&root);
    for pages in ["README.md", "docs/**/*.md"] {
        for page in
            glob::glob(&format!("{}/../{pages}", env!("CARGO_MANIFEST_DIR"))).unwrap().map(Result::unwrap)
        {
            texts.push((page.display().to_string(), std::fs::read_to_string(&page).unwrap()));
        }
    }
    let pattern = Regex::new(r"\bkr [^`\n]*").unwrap();
    for (source, text) in texts {
        found.extend(pattern.find_iter(&text).map(|line| (source.clone(), line.as_str().to_owned())));
    }

    let wrong = found
        .iter()
        .filter_map(|(source, line)| Some(format!("{source}: {line}: {}", hidden_word(&root, line)?)));
    assert_eq!(wrong.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn line_is_split_like_in_a_shell() {
    assert_eq!(words("kr topic list 'a b.*' --regex > file"), ["kr", "topic", "list", "a b.*", "--regex"]);
    assert_eq!(words("kr wait --for 'lag=g<1' | x"), ["kr", "wait", "--for", "lag=g<1"]);
}
