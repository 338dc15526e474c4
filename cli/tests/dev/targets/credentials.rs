//! Records which server receives which password, for all combinations of contexts, variables and commands.
//!
//! Each of three servers has a context with its own password. The variables may have a fourth one.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::fs;

use kr_test_support::sample::sample_by;

use super::case::Cluster::{self, Blue, Green, Red};
use super::recorder::Recorder;
use crate::{User, text, words};

const SAMPLED_CASES: usize = 40;
const OF_VARIABLES: &str = "variables";

/// Way to name a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Name {
    Context(Cluster),
    Address(Cluster),
}

impl Name {
    fn cluster(self) -> Cluster {
        let (Self::Context(cluster) | Self::Address(cluster)) = self;
        cluster
    }
}

#[derive(Clone, Copy, Debug)]
enum Command {
    List,
    /// `--bootstrap-controller`, with the address of green.
    AskController,
    CopyTo(Name),
    CopyFrom(Name),
    /// `kr copy --from blue --to NAME`, which does not use the selected cluster.
    CopyBetween(Name),
    /// `kr diff blue NAME`.
    Diff(Name),
}

/// The current context is red.
#[derive(Clone, Copy, Debug)]
struct Case {
    command: Command,
    /// Value of `-c` or `-b`.
    option: Option<Name>,
    /// Value of `$KR_CONTEXT` or `$KR_BOOTSTRAP_SERVERS`.
    variable: Option<Name>,
    has_password_variable: bool,
}

fn all_cases() -> Vec<Case> {
    let mut commands = vec![Command::List, Command::AskController];
    for command in [Command::CopyTo, Command::CopyFrom, Command::CopyBetween, Command::Diff] {
        commands.extend([command(Name::Context(Green)), command(Name::Address(Green))]);
    }
    let names = |cluster| [Some(Name::Context(cluster)), Some(Name::Address(cluster))];

    let mut cases = Vec::new();
    for command in commands {
        for option in names(Blue).into_iter().chain([None]) {
            for variable in names(Red).into_iter().chain(names(Green)).chain([None]) {
                let case = |has_password_variable| Case { command, option, variable, has_password_variable };
                cases.extend([case(false), case(true)]);
            }
        }
    }
    cases.retain(|case| match case.command {
        Command::AskController => !matches!(case.option, Some(Name::Address(_))),
        Command::CopyBetween(_) | Command::Diff(_) => case.option.is_none(),
        Command::List | Command::CopyTo(_) | Command::CopyFrom(_) => true,
    });
    cases
}

/// Model of "Which cluster gets a password" in `docs/admin/configuration.md`.
impl Case {
    fn expected(self) -> BTreeMap<Cluster, BTreeSet<String>> {
        let ends = match self.command {
            Command::List => vec![self.selected_end()],
            Command::AskController => vec![(Green, self.password_of_selection())],
            Command::CopyTo(name) | Command::CopyFrom(name) => {
                vec![self.selected_end(), self.other_end(name)]
            }
            Command::CopyBetween(name) | Command::Diff(name) => {
                vec![self.other_end(Name::Context(Blue)), self.other_end(name)]
            }
        };

        let mut expected: BTreeMap<Cluster, BTreeSet<String>> = BTreeMap::new();
        for (cluster, password) in ends {
            if let Some(password) = password {
                expected.entry(cluster).or_default().insert(password.to_owned());
            }
        }
        expected
    }

    fn selected_end(self) -> (Cluster, Option<&'static str>) {
        match self.option.or(self.variable) {
            Some(name) => (name.cluster(), self.password_of_selection()),
            None => (Red, self.password_of_selection().or(Some(Red.name()))),
        }
    }

    /// Returns the password that the user has named for the selected cluster.
    fn password_of_selection(self) -> Option<&'static str> {
        let is_replaced = self.option.is_some() || matches!(self.command, Command::AskController);
        let is_variable_overruled = match self.variable {
            Some(Name::Address(_)) => is_replaced,
            Some(Name::Context(_)) => matches!(self.option, Some(Name::Context(_))),
            None => false,
        };
        if self.has_password_variable && !is_variable_overruled {
            return Some(OF_VARIABLES);
        }
        let context =
            [self.option, self.variable].into_iter().flatten().find(|name| matches!(name, Name::Context(_)));
        context.map(|name| name.cluster().name())
    }

    fn other_end(self, name: Name) -> (Cluster, Option<&'static str>) {
        let cluster = name.cluster();
        let is_named_by_variable = self.variable.is_some_and(|variable| variable.cluster() == cluster);
        if is_named_by_variable && self.has_password_variable {
            return (cluster, Some(OF_VARIABLES));
        }
        let has_context = [Some(name), self.variable].contains(&Some(Name::Context(cluster)));
        (cluster, has_context.then(|| cluster.name()))
    }
}

struct Servers {
    user: User,
    recorders: BTreeMap<Cluster, Recorder>,
}

impl Servers {
    fn start() -> Self {
        let user = User::new();
        let up = user.item(&words("dev up -d -n 1 --port 0 --topic orders:1"));
        let port = up["bootstrap_servers"].as_str().unwrap().rsplit_once(':').unwrap().1.parse().unwrap();
        let recorders = BTreeMap::from(Cluster::ALL.map(|cluster| (cluster, Recorder::start(port))));

        let mut config = "current = 'red'\n".to_owned();
        for (cluster, Recorder { address, .. }) in &recorders {
            let name = cluster.name();
            writeln!(
                config,
                "[contexts.{name}]\nbootstrap_servers = '{address}'\n[contexts.{name}.properties]"
            )
            .unwrap();
            writeln!(config, "'security.protocol' = 'SASL_PLAINTEXT'\n'sasl.mechanism' = 'PLAIN'").unwrap();
            writeln!(config, "'sasl.username' = 'ops'\n'sasl.password' = '{name}'").unwrap();
        }
        fs::write(user.home.path().join("contexts.toml"), config).unwrap();
        Self { user, recorders }
    }

    fn word(&self, name: Name) -> &str {
        match name {
            Name::Context(cluster) => cluster.name(),
            Name::Address(cluster) => &self.recorders[&cluster].address,
        }
    }

    /// Runs a case, and returns its standard error.
    fn run(&self, case: Case) -> String {
        let copy = "copy orders --as backup --dry-run";
        let line = match case.command {
            Command::List => "topic list".to_owned(),
            Command::AskController => {
                format!("quorum status --bootstrap-controller {}", self.word(Name::Address(Green)))
            }
            Command::CopyTo(name) => format!("{copy} --to {}", self.word(name)),
            Command::CopyFrom(name) => format!("{copy} --from {}", self.word(name)),
            Command::CopyBetween(name) => format!("{copy} --from blue --to {}", self.word(name)),
            Command::Diff(name) => format!("diff blue {}", self.word(name)),
        };
        let mut command = self.user.command(&words(&line));
        command.env("KR_CONFIG", self.user.home.path().join("contexts.toml"));

        if let Some(name) = case.option {
            command.args([if matches!(name, Name::Context(_)) { "-c" } else { "-b" }, self.word(name)]);
        }
        if let Some(name) = case.variable {
            let variable =
                if matches!(name, Name::Context(_)) { "KR_CONTEXT" } else { "KR_BOOTSTRAP_SERVERS" };
            command.env(variable, self.word(name));
        }
        if case.has_password_variable {
            command.env("KR_SECURITY_PROTOCOL", "SASL_PLAINTEXT").env("KR_SASL_MECHANISM", "PLAIN");
            command.env("KR_SASL_USERNAME", "ops").env("KR_SASL_PASSWORD", OF_VARIABLES);
        }
        text(&command.output().unwrap().stderr)
    }
}

#[test]
fn password_reaches_only_the_cluster_that_it_belongs_to() {
    let servers = Servers::start();
    let mut failures = Vec::new();
    for case in sample_by("credentials", SAMPLED_CASES, all_cases(), |case| format!("{case:?}")) {
        let stderr = servers.run(case);

        let received = servers.recorders.iter().map(|(cluster, server)| (*cluster, server.take_passwords()));
        let received: BTreeMap<_, _> = received.filter(|(_, passwords)| !passwords.is_empty()).collect();
        if received != case.expected() {
            failures.push(format!("{case:?}: {received:?} instead of {:?}\n{stderr}", case.expected()));
        }
    }
    assert!(failures.is_empty(), "{} cases failed\n\n{}", failures.len(), failures.join("\n"));
}
