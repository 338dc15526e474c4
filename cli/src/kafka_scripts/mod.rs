//! The scripts of Kafka that health checks, init containers and READMEs call. `kr` acts as one if a link gives it that name,
//! or if the name is its command.
//!
//! A script reads Kafka's options, runs commands of `kr`, and prints their results as Kafka does. Every failure has exit
//! code 1. Other options, and the other scripts, fail with the command of `kr` to use.

mod acls;
mod call;
mod cluster;
mod completion;
mod configs;
mod consent;
mod consumer;
mod election;
mod groups;
mod invocation;
mod offsets;
mod options;
mod producer;
mod quorum;
mod reassign;
mod storage;
mod topics;
mod users;

use std::ffi::OsStr;
use std::path::Path;

use kr_kafka::secrets::{has_secret_url, is_secret_name};

use self::call::{Call, ScriptError, ScriptRun};
use self::consent::Consent;
pub(crate) use self::invocation::Invocation;
use self::options::ScriptOptions;
use crate::config::Config;
use crate::context::Context;
use crate::context::program::Program;
use crate::error::{self, CliError, Exit};
use crate::parse::guess::{Guess, is_only_run};
use crate::process::environment::Environment;
use crate::process::io::Io;

type Runner = fn(&mut Call) -> ScriptRun<'_>;

/// Script of Kafka that `kr` knows.
#[derive(Clone, Copy)]
struct Script {
    name: &'static str,
    /// Command of `kr` that does the same work.
    command: &'static str,
    /// Supported options and the function that runs it, or `None` if only the command is named.
    implementation: Option<(&'static str, Runner)>,
}

const fn supported(name: &'static str, command: &'static str, options: &'static str, run: Runner) -> Script {
    Script { name, command, implementation: Some((options, run)) }
}

const fn replaced(name: &'static str, command: &'static str) -> Script {
    Script { name, command, implementation: None }
}

/// All scripts. `packaging/image/scripts.txt` has the same names.
const SCRIPTS: [Script; 28] = [
    supported("cub", "wait", cluster::READY_OPTIONS, |call| Box::pin(cluster::ready(call))),
    supported("kafka-acls", "acl", acls::OPTIONS, |call| Box::pin(acls::run(call))),
    supported("kafka-broker-api-versions", "cluster api-versions", cluster::VERSIONS_OPTIONS, |call| {
        Box::pin(cluster::api_versions(call))
    }),
    replaced("kafka-client-metrics", "client-metrics"),
    supported("kafka-cluster", "cluster", cluster::OPTIONS, |call| Box::pin(cluster::run(call))),
    supported("kafka-configs", "topic config", configs::OPTIONS, |call| Box::pin(configs::run(call))),
    supported("kafka-console-consumer", "consume", consumer::OPTIONS, |call| Box::pin(consumer::run(call))),
    supported("kafka-console-producer", "produce", producer::OPTIONS, |call| Box::pin(producer::run(call))),
    replaced("kafka-console-share-consumer", "consume"),
    supported("kafka-consumer-groups", "group", groups::OPTIONS, |call| Box::pin(groups::run(call))),
    replaced("kafka-consumer-perf-test", "perf"),
    replaced("kafka-delegation-tokens", "token"),
    replaced("kafka-delete-records", "topic trim"),
    replaced("kafka-features", "feature"),
    supported("kafka-get-offsets", "offset list", offsets::OPTIONS, |call| Box::pin(offsets::run(call))),
    replaced("kafka-groups", "group"),
    supported("kafka-leader-election", "partition leaders", election::OPTIONS, |call| {
        Box::pin(election::run(call))
    }),
    replaced("kafka-log-dirs", "logdir"),
    supported("kafka-metadata-quorum", "quorum", quorum::OPTIONS, |call| Box::pin(quorum::run(call))),
    replaced("kafka-producer-perf-test", "perf"),
    supported("kafka-reassign-partitions", "reassign", reassign::OPTIONS, |call| {
        Box::pin(reassign::run(call))
    }),
    replaced("kafka-replica-verification", "partition verify"),
    replaced("kafka-share-groups", "group"),
    supported("kafka-storage", "dev up", storage::OPTIONS, |call| Box::pin(storage::run(call))),
    replaced("kafka-streams-application-reset", "group reset"),
    replaced("kafka-streams-groups", "group"),
    supported("kafka-topics", "topic", topics::OPTIONS, |call| Box::pin(topics::run(call))),
    replaced("kafka-transactions", "txn"),
];

impl Script {
    /// Finds the script that a program is named after, with or without its extension.
    fn named(program: &OsStr) -> Option<Self> {
        let name = Path::new(program).file_name()?.to_str()?;
        let name = [".sh", ".bat"].iter().find_map(|extension| name.strip_suffix(extension)).unwrap_or(name);
        SCRIPTS.into_iter().find(|script| script.name == name)
    }
}

impl Invocation<'_> {
    /// Runs the script until it ends.
    pub(crate) fn run(&self, program: Program, environment: Environment, mut io: Io) -> Exit {
        let prepared = self.prepare(&environment, &mut io);
        let (mut options, config, run) = match prepared {
            Ok(Some(prepared)) => prepared,
            Ok(None) => return Exit::DONE,
            Err(error) => return exit_code(error::report(self.with_translation(error), &mut io)),
        };

        let mut context = Context::new(program, self.global.clone(), config, environment, io);
        context.change.is_script = true;
        context.change.overrides = match consent::take_overrides(&mut options, self.is_link) {
            Ok(overrides) => overrides,
            Err(error) => return exit_code(context.report_error(&error)),
        };
        let consent = Consent::take(&mut options, self.is_link);
        let mut call = Call { options, context, consent, is_link: self.is_link };
        let outcome = match call.context.environment.new_runtime() {
            Ok(runtime) => {
                let outcome = runtime.block_on(run(&mut call));
                // Without this, a blocked read of standard input would keep the process alive.
                runtime.shutdown_background();
                outcome
            }
            Err(error) => Err(CliError::internal("cannot start the runtime").caused_by(error).into()),
        };

        match outcome.and(call.context.io.flush().map_err(ScriptError::from)) {
            Ok(()) => call.context.final_exit(Exit::DONE),
            Err(ScriptError::Reported(_)) => Exit::FAILED,
            Err(ScriptError::Unreported(error)) => {
                exit_code(call.context.report_error(&self.with_translation(error)))
            }
        }
    }

    fn hint(&self) -> String {
        format!("use `kr {}`", self.script.command)
    }

    /// Replaces the name of the command in the hints with the whole line, if the call can be translated.
    fn with_translation(&self, mut error: CliError) -> CliError {
        if is_only_run(self.script.name) {
            return error;
        }

        let line = [self.leading, &[self.script.name.into()], self.words].concat();
        let typed: Vec<String> = line.iter().map(|word| word.to_string_lossy().into_owned()).collect();
        let has_password =
            typed.iter().any(|word| word.split('=').any(is_secret_name) || has_secret_url(word));
        if !has_password && let Some(at) = error.hints.iter().position(|hint| *hint == self.hint()) {
            let guess = Guess::of(&crate::parse::tree::full(), &typed);
            if error.hints.len() > 1 {
                // The other hint names the equivalent.
                error.hints.splice(at..=at, guess.hints());
            } else {
                let replaced = if guess.hints().is_empty() { at + 1..at + 1 } else { at..at + 1 };
                error.hints.splice(replaced, guess.hints_or_help());
            }
        }
        error
    }

    /// Reads the options and the configuration. Returns `None` after it has printed the help or the version.
    fn prepare(
        &self,
        environment: &Environment,
        io: &mut Io,
    ) -> Result<Option<(ScriptOptions, Config, Runner)>, CliError> {
        let hint = self.hint();
        let Some((known, run)) = self.script.implementation else {
            return Err(CliError::usage(format!("{} is not supported", self.script.name)).hint(hint));
        };
        let text = match self.words {
            [word] if word == "--version" => format!("kr {}\n", env!("CARGO_PKG_VERSION")),
            [word] if word == "--help" || word == "-h" => {
                format!(
                    "{} supports {}.\nFor everything else, {hint}.\n",
                    self.script.name,
                    options::listed(known)
                )
            }
            _ => {
                let options = ScriptOptions::parse(self.script.name, known, hint, self.words)?;
                return Ok(Some((options, Config::load(&self.global, environment)?, run)));
            }
        };
        io.print(text).and_then(|()| io.flush()).map(|()| None)
    }
}

/// Returns Kafka's exit code for one of `kr`.
fn exit_code(exit: Exit) -> Exit {
    if [Exit::DONE, Exit::INTERRUPTED].contains(&exit) { exit } else { Exit::FAILED }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn image_links_every_script_and_each_names_a_visible_command() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../packaging/image/scripts.txt");
        let linked = std::fs::read_to_string(path).expect("the list exists");
        assert_eq!(linked.lines().collect::<Vec<_>>(), SCRIPTS.map(|script| script.name));
        let root = crate::parse::tree::full();
        for script in SCRIPTS {
            let command =
                script.command.split(' ').try_fold(&root, |command, word| command.find_subcommand(word));
            assert!(command.is_some_and(|command| !command.is_hide_set()), "{}", script.command);
        }
    }
}
