//! Reads and writes the files of `--plan` and `--plan-out`.

use std::path::Path;

use kr_ops::apply::saved::SavedPlan;
use kr_text::shell;

use crate::commands::prelude::*;
use crate::inputs::files::read_text;
use crate::output::result_file::ResultKind;

/// Reads a saved plan; `-` is standard input.
pub fn read(path: &Path, context: &mut Context) -> Result<SavedPlan, CliError> {
    let name = path.to_string_lossy();
    SavedPlan::parse(&read_text(&name, context)?, if name == "-" { "standard input" } else { &name })
}

/// Returns an error if saving a plan here would destroy another file, such as a cluster file.
pub fn check_replaceable(path: &Path) -> Result<(), CliError> {
    if path == Path::new("-") {
        return Err(CliError::usage("--plan-out needs a file, because the changes are printed")
            .hint("use --plan-out plan.json"));
    }
    ResultKind::SavedPlan.check_replaceable(path)
}

/// Writes a plan, and replaces an earlier one.
pub fn write(path: &Path, plan: &SavedPlan, context: &mut Context) -> Result<(), CliError> {
    std::fs::write(path, plan.to_json()).map_err(|error| {
        CliError::failed(format!("cannot write the plan {}", path.display())).caused_by(error)
    })?;
    let option = shell::option("--plan", &path.to_string_lossy());
    context.status(match context.config.safety.read_only {
        true => format!("saved the plan; apply it with {option} in a context that is not read-only"),
        false => format!("saved the plan; apply it with `kr apply {option}`"),
    });
    Ok(())
}
