//! Options that several commands have in common. Data only.

use std::path::PathBuf;
use std::time::Duration;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};
use clap_complete::{ArgValueCandidates, CompletionCandidate};
use kr_client::options::service::Service;
use kr_client::options::tunnel;
use kr_ops::finding::{Mistake, Overrides};
use kr_ops::report::Report;
use kr_text::duration::parse_duration;

use crate::declaration::Names;

/// Heading of the options that every command accepts.
pub(crate) const GLOBAL: &str = "Global options";

/// Options of every command.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = GLOBAL)]
pub struct GlobalArgs {
    /// Brokers to connect to first, as HOST:PORT, separated by commas
    #[arg(
        short = 'b',
        long = "bootstrap-server",
        value_name = "BROKERS",
        global = true,
        value_delimiter = ','
    )]
    #[arg(aliases = ["bootstrap-servers", "brokers", "broker-list"], add = Names::FreeText)]
    pub bootstrap: Vec<String>,

    /// Ask these KRaft controllers instead of brokers (Kafka 3.7 and newer), as HOST:PORT, separated by commas
    #[arg(long = "bootstrap-controller", value_name = "CONTROLLERS", global = true, value_delimiter = ',')]
    #[arg(conflicts_with = "bootstrap", add = Names::FreeText)]
    pub bootstrap_controllers: Vec<String>,

    /// Context to use, see `kr context list`
    #[arg(short = 'c', long = "context", value_name = "NAME", global = true, add = Names::Contexts)]
    pub context: Option<String>,

    /// Configuration file [default: ~/.config/kr/config.toml]
    #[arg(long = "config", value_name = "FILE", global = true)]
    pub config: Option<PathBuf>,

    /// File of Kafka client properties, with the names of Java or librdkafka
    #[arg(long = "command-config", value_name = "FILE", global = true)]
    #[arg(aliases = ["producer.config", "consumer.config"])]
    pub command_config: Option<PathBuf>,

    /// Set a Kafka client property, or one of Kafka's console producer or consumer; may be repeated
    #[arg(short = 'X', long = "property", value_name = "KEY=VALUE", global = true)]
    #[arg(aliases = ["command-property", "producer-property", "consumer-property", "reader-property", "formatter-property"])]
    #[arg(add = Names::Pairs(&Names::Properties))]
    pub properties: Vec<String>,

    /// Read the SASL password from the first line of standard input
    #[arg(long = "sasl-password-stdin", global = true)]
    pub sasl_password_stdin: bool,

    /// Connect to another address than the advertised one, such as a port forward: kafka-1:9092=localhost:19092; may be
    /// repeated
    #[arg(long = "address-map", value_name = "FROM=TO", global = true, add = Names::FreeText)]
    pub address_map: Vec<String>,

    /// Connect through this SOCKS5 proxy, which also resolves host names: socks5://HOST:PORT
    #[arg(long = "proxy", value_name = "URL", global = true, conflicts_with = "proxy_command")]
    pub proxy: Option<String>,

    /// Connect through a command that opens a tunnel to host %h and port %p: 'ssh -W %h:%p bastion'
    #[arg(long = "proxy-command", value_name = "COMMAND", global = true, add = Names::FreeText)]
    pub proxy_command: Option<String>,

    /// Schema registry, as URLs separated by commas: https://HOST:PORT
    #[arg(long = "schema-registry-url", value_name = "URL", global = true)]
    pub schema_registry_url: Option<String>,

    /// Workers of Kafka Connect, as URLs separated by commas: http://HOST:8083
    #[arg(long = "connect-url", value_name = "URL", global = true)]
    pub connect_url: Option<String>,

    /// Maximum time to wait for the cluster, such as 30s or 2m
    #[arg(long = "timeout", value_name = "DURATION", global = true, value_parser = parse_duration)]
    pub timeout: Option<Duration>,

    /// Read and print times in UTC instead of the local time zone
    #[arg(long = "utc", global = true)]
    pub utc: bool,

    /// Show the details of a verdict, or else log requests; -vv always logs them
    #[arg(short = 'v', long = "verbose", global = true, action = ArgAction::Count)]
    pub verbose: u8,

    /// Print only errors and warnings to stderr
    #[arg(short = 'q', long = "quiet", global = true)]
    pub quiet: bool,

    /// Disable colors
    #[arg(long = "no-color", global = true)]
    pub no_color: bool,

    /// Part of the context of `$KR_CONTEXT` that applies to `bootstrap`.
    #[arg(skip)]
    pub shell_context: ShellContext,

    /// Option that has set `bootstrap`, if that is not `-b`.
    #[arg(skip)]
    pub bootstrap_option: Option<&'static str>,

    /// True for one of two clusters of a command, other than the selected one. The shell's credentials are not meant for it.
    #[arg(skip)]
    pub is_second_cluster: bool,

    /// Descriptions of the options that name a server, and that another one contradicts.
    #[arg(skip)]
    pub contradictions: Vec<String>,
}

/// Part of the context of `$KR_CONTEXT` that applies to an address which is not its own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ShellContext {
    /// All settings, as for `-b`.
    #[default]
    Whole,
    /// Credentials and safety rules, but neither the schema registry nor the workers.
    WithoutServices,
    /// Nothing, because the context stands for another cluster of the same command.
    Nothing,
}

/// Option that sets a client property of the tunnel.
pub(crate) struct TunnelOption {
    pub flag: &'static str,
    pub property: &'static str,
    pub value: String,
}

impl GlobalArgs {
    /// Returns true if an option says which cluster or service to use, or how to reach it.
    pub(crate) fn selects_cluster(&self) -> bool {
        let lists = [&self.bootstrap, &self.bootstrap_controllers, &self.properties, &self.address_map];
        let texts =
            [&self.context, &self.proxy, &self.proxy_command, &self.schema_registry_url, &self.connect_url];
        lists.iter().any(|list| !list.is_empty())
            || texts.iter().any(|text| text.is_some())
            || self.command_config.is_some()
            || self.sasl_password_stdin
    }

    /// Returns those of `--schema-registry-url` and `--connect-url` that are set, each with its service and its value.
    pub(crate) fn service_options(&self) -> impl Iterator<Item = (&'static str, Service, &String)> {
        let options = [
            ("--schema-registry-url", Service::Registry, &self.schema_registry_url),
            ("--connect-url", Service::Connect, &self.connect_url),
        ];
        options.into_iter().filter_map(|(flag, service, value)| Some((flag, service, value.as_ref()?)))
    }

    /// Returns those of `--address-map`, `--proxy` and `--proxy-command` that are set.
    pub(crate) fn tunnel_options(&self) -> impl Iterator<Item = TunnelOption> + use<> {
        let map = (!self.address_map.is_empty()).then(|| self.address_map.join(","));
        [
            ("--address-map", tunnel::ADDRESS_MAP, map),
            ("--proxy", tunnel::PROXY_URL, self.proxy.clone()),
            ("--proxy-command", tunnel::PROXY_COMMAND, self.proxy_command.clone()),
        ]
        .into_iter()
        .filter_map(|(flag, property, value)| Some(TunnelOption { flag, property, value: value? }))
    }
}

/// Options of every command that changes a cluster.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct ChangeArgs {
    /// Show what would change, without changing anything
    #[arg(long)]
    pub dry_run: bool,
    #[command(flatten)]
    pub confirm: ConfirmArgs,
    #[command(flatten)]
    pub unsafe_option: UnsafeOption,
}

impl ChangeArgs {
    /// Returns the report of a change without items, for a command that may end before its review.
    pub(crate) fn empty_report<T>(self) -> Report<T> {
        Report { applied: Some(!self.dry_run), ..Report::default() }
    }
}

/// The option `--unsafe`. It has no field, because the review takes its value from [`overrides`], whatever the command.
#[derive(Clone, Copy, Debug, Default)]
pub struct UnsafeOption;

const UNSAFE: &str = "unsafe";

impl Args for UnsafeOption {
    fn augment_args(command: Command) -> Command {
        let ids = PossibleValuesParser::new(Mistake::ALL.map(Mistake::id));
        let option = Arg::new(UNSAFE)
            .long(UNSAFE)
            .help("Make the change despite this mistake, which its refusal names; without an id, despite all")
            .value_name("ID")
            .num_args(0..=1)
            .require_equals(true)
            .value_delimiter(',')
            .action(ArgAction::Append)
            .value_parser(ids.try_map(|id| id.parse::<Mistake>()))
            .hide_possible_values(true);
        command.arg(option)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for UnsafeOption {
    fn from_arg_matches(_: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self)
    }

    fn update_from_arg_matches(&mut self, _: &ArgMatches) -> Result<(), clap::Error> {
        Ok(())
    }
}

/// Returns the mistakes that the arguments of a command override.
pub(crate) fn overrides(matches: &ArgMatches) -> Overrides {
    let Ok(Some(named)) = matches.try_get_many::<Mistake>(UNSAFE) else { return Overrides::None };
    let named: Vec<Mistake> = named.copied().collect();
    if named.is_empty() { Overrides::All } else { Overrides::Named(named) }
}

/// Option of every command that asks for confirmation.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct ConfirmArgs {
    /// Do not ask for confirmation
    #[arg(short = 'y', long = "yes", alias = "no-confirm")]
    pub yes: bool,
}

/// Returns the subcommands on the command line, such as `topic list`, and the arguments of the last one.
pub(crate) fn innermost(matches: &ArgMatches) -> (String, &ArgMatches) {
    let mut words = Vec::new();
    let mut leaf = matches;
    while let Some((word, inner)) = leaf.subcommand() {
        words.push(word);
        leaf = inner;
    }
    (words.join(" "), leaf)
}

/// Returns true if a command, such as `topic list`, is `above` or one of its subcommands.
pub(crate) fn is_below(command: &str, above: &str) -> bool {
    command.strip_prefix(above).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
}

/// Parses one of Kafka's names, ignoring case and dashes. Unknown names are rejected, because a filter with a wrong
/// name would find nothing and suggest that all is well.
pub fn one_of(known: &[&str], text: &str) -> Result<String, String> {
    let plain = text.replace(['-', '_'], "");
    let found = known.iter().find(|name| name.eq_ignore_ascii_case(&plain));
    found.map(|name| (*name).to_owned()).ok_or_else(|| format!("use one of: {}", known.join(", ")))
}

/// Returns the completion for an argument that [`one_of`] parses.
pub fn candidates(known: &'static [&'static str]) -> ArgValueCandidates {
    ArgValueCandidates::new(|| known.iter().map(CompletionCandidate::new).collect())
}
