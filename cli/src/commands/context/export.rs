//! `kr context export`: writes a context as a properties file for Java tools or kcat.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use kr_client::options::Options;
use kr_client::options::service::Service;
use kr_os::path::canonical;
use kr_os::private_file::write_named;

use crate::commands::prelude::*;
use crate::config::export::{ExportFormat, write};
use crate::config::{CONTEXT_VARIABLE, ValueSource, secret_files, secrets};

declare!("context export", selects: ConfigFile, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr context export prod --as java --out client.properties
  kr -c prod context export --as librdkafka";

/// Arguments of `kr context export`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ExportArgs {
    /// Context to export as it is stored [default: the current one, with the variables of this shell]
    #[arg(add = Names::Contexts, add = Dash::PipedNames)]
    name: Option<String>,
    /// Client that the file is for
    #[arg(long = "as", value_enum, value_name = "FORMAT")]
    format: ExportFormat,
    /// File to write, including secrets, readable only by you [default: standard output, without secrets]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Overwrite FILE if it exists
    #[arg(long, requires = "out")]
    replace: bool,
}

/// Exports a context.
pub fn run(args: &ExportArgs, context: &mut Context) -> Result<Exit, CliError> {
    super::choose(args.name.as_deref(), context)?;
    args.out.iter().try_for_each(|file| check_destination(file, context))?;
    let mut options = exported_options(context)?;
    warn_of_variables(context);
    context.add_service(Service::Registry, &mut options)?;
    let text = write(&options, args.format, args.out.is_some());
    let Some(file) = &args.out else {
        context.io.print(text)?;
        return Ok(Exit::DONE);
    };
    if file.exists() && !args.replace {
        let message = format!("{} already exists", file.display());
        return Err(CliError::new(Kind::Refused, message).hint("overwrite it with --replace"));
    }
    if file.exists() {
        let failed =
            |error| CliError::new(Kind::Config, format!("cannot write {}", file.display())).caused_by(error);
        write_named(file, |new| new.write_all(text.as_bytes())).map_err(failed)?;
    } else {
        secrets::store(file, &text)?;
    }
    context.status(format!("wrote {}, including secrets; only you can read it", file.display()));
    Ok(Exit::DONE)
}

/// Returns the options to export. A named context takes nothing from variables, which may belong to another cluster.
fn exported_options(context: &mut Context) -> Result<Options, CliError> {
    let Some(name) = context.global.context.clone() else { return context.client_options() };
    let ignored = context.config.take_properties(|_, source| matches!(source, ValueSource::Variable(_)));
    let options = context.client_options();
    if ignored.is_empty() {
        return options;
    }

    let hint = format!(
        "a named context is exported without variables; to use them, select it with {CONTEXT_VARIABLE}={} instead",
        kr_text::shell::word(&name)
    );
    options.map_err(|error| error.hint(hint))
}

/// Refuses a file that must not get the export, even with `--replace`.
fn check_destination(file: &Path, context: &Context) -> Result<(), CliError> {
    if file == Path::new("-") {
        return Err(CliError::usage("--out needs the name of a file")
            .hint("omit --out to print the properties without secrets"));
    }
    let config = &context.config;
    let mut own_files = config.file.iter().chain(config.store.contexts.values().map(|entry| &entry.file));
    if canonical(file).is_ok_and(|file| own_files.any(|own| canonical(own).is_ok_and(|own| own == file))) {
        let message = format!("did not overwrite {}: it is the configuration of kr", file.display());
        return Err(CliError::new(Kind::Refused, message).hint("choose another file with --out"));
    }
    let Some((name, key)) = secret_files::user_of(&config.store, file) else { return Ok(()) };
    let message = format!("did not overwrite {}: context \"{name}\" reads {key} from it", file.display());
    Err(CliError::new(Kind::Refused, message).hint("choose another file with --out"))
}

/// Warns of the settings of the current context that variables replace in the export.
fn warn_of_variables(context: &mut Context) {
    let config = &context.config;
    let mut replaced = config.overridden_properties();
    if !config.store.contexts.is_empty() && config.named_server(None).is_some() {
        replaced.push(("bootstrap.servers", &config.bootstrap.source));
    }
    replaced.retain(|(_, source)| matches!(source, ValueSource::Variable(_)));
    let warning = |(key, source)| format!("the export has {key} of {source}, not that of a context");
    let warnings = replaced.into_iter().map(warning).collect();
    super::overrides::warn(warnings, context);
}
