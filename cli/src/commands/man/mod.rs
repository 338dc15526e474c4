//! `kr man`: shows manual pages, which are generated from the same texts as `--help`.

mod page;

use std::path::{Path, PathBuf};

use clap::Args;
use kr_ops::error::Kind;
use kr_text::shell::quoted;

use crate::context::Context;
use crate::declaration::{Dash, Names, declare};
use crate::error::{CliError, Exit};
use crate::process::signals;
use crate::syntax::help;

pub use page::pages;

declare!("man", selects: Nothing, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr man topic list
  kr man --install
  export MANPATH=\"$HOME/.local/share/man:$MANPATH\"
  man kr-topic-list
  kr man --install /usr/local/share/man/man1";

/// Arguments of `kr man`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ManArgs {
    /// Command to show the page of, such as `topic list` [default: kr itself]
    #[arg(value_name = "COMMAND", conflicts_with = "install", add = Names::Commands, add = Dash::AsTyped)]
    command: Vec<String>,
    /// Write all pages to a directory [default: ~/.local/share/man/man1]
    #[arg(long, value_name = "DIR", num_args = 0..=1)]
    install: Option<Option<PathBuf>>,
}

/// Runs `kr man`.
pub fn run(args: &ManArgs, context: &mut Context) -> Result<Exit, CliError> {
    if let Some(directory) = &args.install {
        return install(directory.as_deref(), context);
    }
    let mut root = (context.program.tree)();
    root.build();
    let mut command = &root;
    for word in &args.command {
        command = command.find_subcommand(word).ok_or_else(|| {
            CliError::usage(format!("there is no command \"{} {word}\"", page::line_of(command)))
                .hint("list the commands with `kr --help`")
        })?;
    }
    let page = page::page(&root, command);
    if !context.io.stdout_is_terminal {
        context.io.print(page.text)?;
    } else if !show_with_man(&page.file, &page.text).unwrap_or(false) {
        // The help has the same texts.
        let words = [&args.command[..], &["--help".to_owned()]].concat();
        let columns = context.io.screen().map(|screen| screen.columns);
        context.io.print(help::page(&(context.program.tree)(), &words, columns))?;
    }
    Ok(Exit::DONE)
}

/// Returns true if the system's `man` has shown the page. Unlike standard input, a path works with every `man`.
fn show_with_man(name: &str, roff: &[u8]) -> std::io::Result<bool> {
    let directory = tempfile::tempdir()?;
    let file = directory.path().join(name);
    std::fs::write(&file, roff)?;
    // Ctrl-C is a key of the pager.
    signals::stop_handling();
    Ok(kr_os::process::user_command("man").arg(file).status()?.success())
}

/// Writes all manual pages to a directory, by default `~/.local/share/man/man1`, and explains how `man` finds them.
fn install(directory: Option<&Path>, context: &mut Context) -> Result<Exit, CliError> {
    crate::error::require_unix("`kr man --install`", "--help shows the same texts")?;
    let directory = match directory {
        Some(directory) => directory.to_owned(),
        None => {
            let home = context.environment.home();
            home.ok_or_else(|| CliError::new(Kind::Config, "$HOME is not set").hint("specify a directory"))?
                .join(".local/share/man/man1")
        }
    };

    let failed = |error: std::io::Error| {
        CliError::failed(format!("cannot write manual pages to {}", directory.display())).caused_by(error)
    };
    std::fs::create_dir_all(&directory).map_err(failed)?;
    let pages = pages((context.program.tree)());
    for page in &pages {
        std::fs::write(directory.join(&page.file), &page.text).map_err(failed)?;
    }
    context.status(format!("{} pages written to {}", pages.len(), directory.display()));

    let directory = std::path::absolute(&directory).unwrap_or(directory);
    let man_tree = if directory.ends_with("man1") { directory.parent() } else { None };
    match man_tree {
        // With an empty entry, man also searches its usual directories.
        Some(tree) => context.status(format!(
            "if `man kr` does not find them, add this to your shell's profile: export MANPATH={}:\"$MANPATH\"",
            quoted(&tree.to_string_lossy())
        )),
        None => context.status("man finds these pages only in a directory named man1"),
    }
    Ok(Exit::DONE)
}
