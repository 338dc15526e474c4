//! One call of a script: its connection, and the commands of `kr` that it runs.
//!
//! Scripts read through the libraries. A change runs the command of `kr`, so that it has the same review and journal.

use std::ffi::OsString;
use std::pin::Pin;
use std::time::{Duration, Instant};

use clap::ArgMatches;
use kr_ops::error::Kind;
use kr_ops::report::{Failure, Report};

use super::consent::Consent;
use super::options::ScriptOptions;
use crate::args::GlobalArgs;
use crate::commands::{self, Command};
use crate::config::{ValueSource, are_among, split};
use crate::context::Context;
use crate::context::taken_report::TakenReport;
use crate::error::{CliError, Exit};
use crate::output::Item;

/// Default of `default.api.timeout.ms`, the time for which Kafka's tools try to reach a broker. Init containers rely on it.
const API_TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Names of the option that sets a client property.
pub(super) const CLIENT_PROPERTY: &str = "command-property producer-property consumer-property";

/// Result of a script.
pub(super) type ScriptRun<'a> = Pin<Box<dyn Future<Output = Result<(), ScriptError>> + 'a>>;

/// Reason why a script failed.
pub(super) enum ScriptError {
    /// A command has printed its failures. This is the message of the first one.
    Reported(String),
    /// The error has not been printed.
    Unreported(CliError),
}

impl From<CliError> for ScriptError {
    fn from(error: CliError) -> Self {
        Self::Unreported(error)
    }
}

impl From<kr_client::Error> for ScriptError {
    fn from(error: kr_client::Error) -> Self {
        Self::Unreported(error.into())
    }
}

/// Options and environment of a running script.
pub(super) struct Call {
    pub(super) options: ScriptOptions,
    pub(super) context: Context,
    pub(super) consent: Consent,
    /// True if the program has the name of the script, and false for `kr kafka-...`.
    pub(super) is_link: bool,
}

/// Returns true if no broker was reached, unless the reason is one such as an untrusted certificate.
fn may_pass(error: &CliError) -> bool {
    error.kind == Kind::Unreachable && error.client_error().is_none_or(kr_client::Error::is_temporary)
}

impl Call {
    /// Takes the options for the connection, which must be the last ones, and waits for a broker like Kafka's tools.
    pub(super) async fn connect(&mut self) -> Result<(), CliError> {
        self.select_cluster()?;
        self.wait_for_broker(self.connect_timeout()).await
    }

    /// Returns the time to wait for a broker. A line without an address is not Kafka's, and fails at once as in `kr`.
    pub(super) fn connect_timeout(&self) -> Duration {
        let has_address = matches!(self.context.config.bootstrap.source, ValueSource::Flag(_));
        let default = if self.is_link || has_address { API_TIMEOUT } else { Duration::ZERO };
        let configured = self.property("default.api.timeout.ms").and_then(|millis| millis.parse().ok());
        self.context.global.timeout.or(configured.map(Duration::from_millis)).unwrap_or(default)
    }

    /// Takes the options for the connection, and loads the configuration that they select.
    ///
    /// All other options must have been taken before, because any that is left is an error.
    pub(super) fn select_cluster(&mut self) -> Result<(), CliError> {
        let options = &mut self.options;
        let mut global = self.context.global.clone();
        let names_cluster = take_connection(options, &mut global)?;
        let has_address = !global.bootstrap.is_empty() || !global.bootstrap_controllers.is_empty();
        let has_zookeeper = options.flag("zookeeper z");
        options.finish()?;

        let config = self.context.config.select(&global, &self.context.environment)?;
        // In the container of the broker, ZooKeeper stands for the cluster of that container.
        let means_own_cluster = self.is_link && has_zookeeper && config.dev_cluster.is_some();
        // An empty address, or that of ZooKeeper, must not lead to the current context.
        let means_context = !self.is_link && !names_cluster && !has_zookeeper;
        if !has_address && !means_own_cluster && !means_context {
            let error = options.missing("the address of a broker");
            return Err(error.hint("use --bootstrap-server HOST:PORT; ZooKeeper is not supported"));
        }

        self.context.global = global;
        self.context.config = config;
        Ok(())
    }

    /// Refuses a change through the controllers. They do not take every change, and hints would name the current context.
    pub(super) fn require_brokers(&self, action: &str) -> Result<(), CliError> {
        if !self.options.has("bootstrap-controller") {
            return Ok(());
        }
        let what = format!("--{action} with --bootstrap-controller");
        Err(self.options.replaced(&what, Some("use --bootstrap-server".to_owned())))
    }

    /// Returns a client property of the options or their file.
    pub(super) fn property(&self, key: &str) -> Option<&str> {
        let values = self.context.config.properties().filter(|(name, _)| *name == key);
        values.last().map(|(_, value)| value.value.trim())
    }

    /// Connects, and tries again while no broker can be reached.
    pub(super) async fn wait_for_broker(&mut self, timeout: Duration) -> Result<(), CliError> {
        let began = Instant::now();
        loop {
            match self.context.client_without_waiting().await {
                Err(error) if may_pass(&error) && began.elapsed() < timeout => pause().await?,
                outcome => return outcome.map(drop),
            }
        }
    }

    /// Runs a command of `kr` with the streams of the script.
    pub(super) async fn run(&mut self, words: &[&str]) -> Result<(), ScriptError> {
        let (command, matches) = parse(words)?;
        self.run_parsed(command, &matches).await
    }

    /// Like [`Self::run`], for the result of [`parse`].
    pub(super) async fn run_parsed(
        &mut self,
        command: Command,
        matches: &ArgMatches,
    ) -> Result<(), ScriptError> {
        match Box::pin(commands::run_nested(command, matches, &mut self.context)).await? {
            Exit::DONE => Ok(()),
            Exit::INTERRUPTED => Err(CliError::new(Kind::Interrupted, "interrupted").into()),
            _ => Err(ScriptError::Reported(String::new())),
        }
    }

    /// Runs a command of `kr` that changes something, and prints only its warnings and errors.
    pub(super) async fn change(&mut self, words: &[&str]) -> Result<(), ScriptError> {
        let taken = self.take_report(words, TakenReport::without_items()).await?;
        match taken.as_ref().and_then(TakenReport::first_failure) {
            Some(message) => Err(ScriptError::Reported(message.to_owned())),
            None => Ok(()),
        }
    }

    /// Like [`Self::change`], and returns the items. A dry run prints them as `kr` does, and returns none.
    pub(super) async fn changed_items<T: Item + Clone + Send + Sync>(
        &mut self,
        words: &[&str],
    ) -> Result<Vec<T>, ScriptError> {
        let Report { items, failures, .. } = self.change_report(words).await?;
        failures.into_iter().next().map_or(Ok(items), |first| Err(ScriptError::Reported(first.message)))
    }

    /// Like [`Self::changed_items`], but also returns the items of a command that has failed in part.
    pub(super) async fn change_report<T: Item + Clone + Send + Sync>(
        &mut self,
        words: &[&str],
    ) -> Result<Report<T>, ScriptError> {
        match self.take_report(words, TakenReport::with_items::<T>()).await? {
            Some(taken) => {
                Ok(taken.into_report().ok_or_else(|| CliError::internal("the command has no report"))?)
            }
            None => Ok(Report::default()),
        }
    }

    /// Runs a change with the script's consent, and returns the receiver of its report. A dry run has none.
    async fn take_report(
        &mut self,
        words: &[&str],
        receiver: TakenReport,
    ) -> Result<Option<TakenReport>, ScriptError> {
        // The command would take the names of topics from standard input.
        if words[0] == "topic" && words.iter().skip_while(|word| **word != "--").any(|word| *word == "-") {
            let hint = "select an existing one in `kr topic` with --regex '[-]'";
            return Err(CliError::usage("a script cannot change a topic named -").hint(hint).into());
        }

        self.context.change.taken_report = (!self.consent.is_dry_run).then_some(receiver);
        let outcome = self.run(&self.consent.added_to(words)).await;
        let Some(mut taken) = self.context.change.taken_report.take() else { return outcome.map(|()| None) };
        match outcome {
            Err(ScriptError::Reported(_)) if taken.first_failure().is_some() => {}
            Err(error) => return Err(error),
            // Failures that do not fail the command do not fail the script.
            Ok(()) => taken.forget_failures(),
        }
        Ok(Some(taken))
    }

    /// Refuses a line after `kr` that takes several commands. Each would be reviewed alone, so that a refusal could leave
    /// half of the change.
    pub(super) fn require_one_command(&self, commands: usize, advice: &str) -> Result<(), CliError> {
        if commands > 1 && !self.is_link {
            return Err(
                CliError::usage("cannot make these changes in one step, so nothing was changed").hint(advice)
            );
        }
        Ok(())
    }

    /// Prints the message of a change that was made, unless this is a dry run.
    pub(super) fn print_success(&mut self, line: &str) -> Result<(), ScriptError> {
        if self.consent.is_dry_run { Ok(()) } else { self.print_escaped(line) }
    }

    /// Prints a line with names from the cluster, which must not affect a terminal.
    pub(super) fn print_escaped(&mut self, line: &str) -> Result<(), ScriptError> {
        self.print_all_escaped([line])
    }

    /// Like [`Self::print_escaped`], for many lines at once.
    pub(super) fn print_all_escaped(
        &mut self,
        lines: impl IntoIterator<Item = impl AsRef<str>>,
    ) -> Result<(), ScriptError> {
        let mut text = String::new();
        for line in lines {
            for (index, part) in line.as_ref().split('\t').enumerate() {
                text.extend([if index == 0 { "" } else { "\t" }, &kr_text::escape::escape(part)]);
            }
            text.push('\n');
        }
        Ok(self.context.io.print_result(text)?)
    }

    /// Prints what could not be read. Fails if there are failures.
    pub(super) fn report(&mut self, failures: &[Failure]) -> Result<(), ScriptError> {
        self.context.print_gaps_and_failures(failures);
        failures
            .first()
            .map_or(Ok(()), |first| Err(ScriptError::Reported(self.context.shown_failure(first).message)))
    }

    /// Prints a line to standard output.
    pub(super) fn print(&mut self, line: &str) -> Result<(), ScriptError> {
        Ok(self.context.io.print_result(format!("{line}\n"))?)
    }
}

/// Parses a command of `kr`. Its values come from the user, so a line that does not parse is no bug.
pub(super) fn parse(words: &[&str]) -> Result<(Command, ArgMatches), CliError> {
    let line: Vec<OsString> = ["kr"].iter().chain(words).map(OsString::from).collect();
    let (cli, matches) = crate::parse::tree::parse(&line).map_err(|error| {
        let text = error.to_string();
        let reason = text.split("\n\n").next().unwrap_or_default().trim_start_matches("error: ");
        CliError::usage(reason.split_whitespace().collect::<Vec<_>>().join(" "))
    })?;
    Ok((cli.command, matches))
}

/// Takes the options for the connection, and applies them to those of `kr`. Returns true if they name a cluster.
pub(super) fn take_connection(
    options: &mut ScriptOptions,
    global: &mut GlobalArgs,
) -> Result<bool, CliError> {
    let brokers = options.value("bootstrap-server broker-list b")?;
    let controllers = options.value("bootstrap-controller C")?;
    let names_cluster = brokers.is_some() || controllers.is_some();
    if names_cluster {
        let earlier = global.bootstrap.clone();
        global.bootstrap = addresses(brokers);
        global.bootstrap_controllers = addresses(controllers);
        if !are_among(&earlier, &global.bootstrap) {
            global.contradictions.push("-b and the option of the script name different brokers".to_owned());
        }
    }

    if let Some(file) = options.value("command-config c producer.config consumer.config")? {
        global.command_config = Some(file.into());
    }
    global.properties.extend(options.values(CLIENT_PROPERTY));
    Ok(names_cluster)
}

/// Splits a list of addresses, in which `:9092` stands for this machine.
fn addresses(list: Option<String>) -> Vec<String> {
    let with_host =
        |address: String| if address.starts_with(':') { format!("localhost{address}") } else { address };
    split(&list.unwrap_or_default()).into_iter().map(with_host).collect()
}

/// Waits before the next attempt, unless the script is interrupted.
pub(super) async fn pause() -> Result<(), CliError> {
    tokio::select! {
        () = tokio::time::sleep(RETRY_PAUSE) => Ok(()),
        () = crate::process::signals::interrupted() => Err(CliError::new(Kind::Interrupted, "interrupted")),
    }
}

/// Formats ids as Kafka's tools do: `1,2,3`.
pub(super) fn joined(ids: &[i32]) -> String {
    ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}

/// Borrows the words of a command line.
pub(super) fn words(line: &[String]) -> Vec<&str> {
    line.iter().map(String::as_str).collect()
}
