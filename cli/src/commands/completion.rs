//! `kr completion`: prints the completion script for a shell.

use crate::commands::prelude::*;
use crate::syntax::completion_scripts::Shell;

declare!("completion", selects: Nothing, needs: []);

const EXAMPLES: &str = "\
Examples:
  echo 'eval \"$(kr completion bash)\"' >> ~/.bashrc
  echo 'autoload -Uz compinit && compinit; source <(kr completion zsh)' >> ~/.zshrc
  mkdir -p ~/.config/fish/completions; kr completion fish > ~/.config/fish/completions/kr.fish
  mkdir -p ~/.config/elvish; kr completion elvish >> ~/.config/elvish/rc.elv
  New-Item -Type Directory -Force (Split-Path $PROFILE); kr completion powershell >> $PROFILE
  mkdir $nu.default-config-dir; kr completion nushell | save --append $nu.config-path

Run the line for your shell once, then open a new shell.
For bash on macOS, use ~/.bash_profile instead of ~/.bashrc.
For zsh, you can also save the script as _kr in a directory of $fpath.";

/// Arguments of `kr completion`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct CompletionArgs {
    /// Shell to generate the script for
    #[arg(value_enum, value_name = "SHELL")]
    shell: Shell,
}

/// Runs `kr completion`.
pub fn run(args: &CompletionArgs, context: &mut Context) -> Result<Exit, CliError> {
    context.io.print(args.shell.script(context.program.tree))?;
    Ok(Exit::DONE)
}
