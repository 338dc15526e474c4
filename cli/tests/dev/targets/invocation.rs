//! Turns a case into files, variables and a command line, and runs it in a script or at a terminal.

use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command as Process, Stdio};

use tempfile::TempDir;

use super::case::{Case, Command, ConfigFile, CopyEnd, ExtraOption, FileKind, Trust};
use super::clusters::{Clusters, SOURCE_TOPIC};
use super::model::predict;
use crate::pty::Terminal;
use crate::{environment, text, words};

const KR: &str = env!("CARGO_BIN_EXE_kr");

/// Script that runs a command in the directory `$0`, with two files as pipes on the descriptors 3 and 4.
///
/// It first waits for a line, so that a terminal can get its size before the command starts.
const LAUNCHER: &str = r#"
    read -r _
    cd "$0" || exit
    exec 5<&0
    cat config.toml | { cat client.properties | "$@" 4<&0 <&5; } 3<&0
"#;

/// Script for `kr dev run`. Its arguments are `kr` and the name of a topic and a subject.
const INSIDE_DEV_RUN: &str = r#"
    "$0" topic create "$1" >&2 && "$0" schema register "$1" schema.avsc >&2 &&
    "$0" topic list -o name && "$0" schema list -o name
"#;

/// Exit code of a command, and its standard output and error.
pub struct Outcome {
    pub code: i32,
    pub shown: String,
}

pub struct Invocation<'a> {
    pub clusters: &'a Clusters,
    pub case: &'a Case,
    /// Name of the topic or subject that the command changes.
    pub name: &'a str,
    project_dir: TempDir,
}

impl<'a> Invocation<'a> {
    /// Writes the files of a case, including the personal configuration.
    pub fn new(clusters: &'a Clusters, case: &'a Case, name: &'a str) -> Self {
        let invocation = Self { clusters, case, name, project_dir: tempfile::tempdir().unwrap() };
        let personal = invocation.to_toml(&case.personal) + &clusters.dev_contexts;
        fs::write(clusters.personal_file(), personal).unwrap();

        let config = case.options.config.as_ref().map(|file| invocation.to_toml(file));
        let brokers = case.options.command_config.map_or("", |(cluster, _)| clusters.address(cluster));
        // The search for `.kr.toml` ends at the root of a repository.
        fs::create_dir(invocation.project_dir.path().join(".git")).unwrap();
        fs::create_dir_all(invocation.working_dir().join(".git")).unwrap();
        invocation.write("config.toml", &config.unwrap_or_default());
        invocation.write("client.properties", &format!("bootstrap.servers={brokers}\n"));
        invocation.write("schema.avsc", "\"string\"");

        if let Some((file, trust)) = &case.project {
            invocation.write_project_file(file, *trust);
        }
        invocation
    }

    /// Runs the command without a terminal.
    pub fn run(&self, more_args: &[&str]) -> Outcome {
        let mut shell = Process::new("sh");
        shell.args(self.shell_args()).args(more_args).env_clear().envs(self.variables());
        let output = shell.stdin(Stdio::null()).output().unwrap();
        Outcome { code: output.status.code().unwrap(), shown: text(&output.stdout) + &text(&output.stderr) }
    }

    /// Starts the command at a terminal that is wide enough for an address and its source.
    pub fn start_at_terminal(&self) -> Terminal {
        let args = self.shell_args();
        let args: Vec<_> = args.iter().map(String::as_str).collect();
        let variables = self.variables();
        let variables: Vec<_> = variables.iter().map(|(name, value)| (*name, value.as_str())).collect();

        let terminal = Terminal::start("sh", &args, &variables);
        terminal.resize(30, 200);
        terminal.write("\r");
        terminal
    }

    /// Returns the value of `--command-config`.
    pub fn command_config_path(&self) -> String {
        match self.case.options.command_config {
            Some((_, FileKind::Pipe)) => "/dev/fd/4".to_owned(),
            _ => self.working_dir().join("client.properties").display().to_string(),
        }
    }

    /// Returns the variables and the command line, for the message of a failure.
    pub fn describe(&self) -> String {
        let variables =
            self.selecting_variables().into_iter().map(|(name, value)| format!("{name}={value} "));
        format!("{}kr {}", variables.collect::<String>(), self.args().join(" "))
    }

    fn working_dir(&self) -> PathBuf {
        let is_nested = matches!(self.case.project, Some((_, Trust::AboveRepository)));
        self.project_dir.path().join(if is_nested { "submodule" } else { "" })
    }

    fn write(&self, file_name: &str, content: &str) {
        fs::write(self.working_dir().join(file_name), content).unwrap();
    }

    fn write_project_file(&self, file: &ConfigFile, trust: Trust) {
        let content = self.to_toml(file);
        match trust {
            Trust::NeverAccepted => self.write(".kr.toml", &content),
            Trust::Accepted | Trust::AboveRepository => {
                self.write_accepted(self.project_dir.path(), &content)
            }
            Trust::ChangedSinceAccepted => {
                self.write_accepted(self.project_dir.path(), &content);
                self.write(".kr.toml", &format!("{content}# A comment of a colleague.\n"));
            }
            Trust::Copied => {
                self.write_accepted(tempfile::tempdir().unwrap().path(), &content);
                self.write(".kr.toml", &content);
            }
        }
    }

    fn write_accepted(&self, dir: &Path, content: &str) {
        fs::write(dir.join(".kr.toml"), content).unwrap();
        let output =
            self.clusters.user.command(&words("context trust --yes")).current_dir(dir).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }

    /// Formats a file without its dev contexts.
    fn to_toml(&self, file: &ConfigFile) -> String {
        let mut toml = file.current.map(|name| format!("current = \"{name}\"\n")).unwrap_or_default();
        for (name, context) in file.contexts.iter().filter(|(_, context)| !context.is_dev) {
            writeln!(toml, "[contexts.{name}]").unwrap();
            writeln!(toml, "bootstrap_servers = \"{}\"", self.clusters.address(context.brokers)).unwrap();
            writeln!(toml, "read_only = {}", context.is_read_only).unwrap();
            writeln!(toml, "tui_deletes = {}", context.has_tui_deletes).unwrap();
            if let Some(registry) = context.registry {
                let url = self.clusters.registry_url(registry);
                writeln!(toml, "[contexts.{name}.properties]\n\"schema.registry.url\" = \"{url}\"").unwrap();
            }
        }
        toml
    }

    fn variables(&self) -> Vec<(&'static str, String)> {
        let of_user = environment(self.clusters.user.home.path());
        let of_user = of_user.map(|(name, value)| (name, value.into_string().unwrap()));
        [of_user.into(), vec![("NO_COLOR", "1".to_owned())], self.selecting_variables()].concat()
    }

    fn selecting_variables(&self) -> Vec<(&'static str, String)> {
        let variables = &self.case.variables;
        let address = |cluster| self.clusters.address(cluster);
        let registry_url = |cluster| self.clusters.registry_url(cluster);
        let values = [
            ("KR_BOOTSTRAP_SERVERS", variables.kr_bootstrap_servers.map(address)),
            ("KR_BOOTSTRAP", variables.kr_bootstrap.map(address)),
            ("KR_CONTEXT", variables.kr_context),
            ("KR_SCHEMA_REGISTRY_URL", variables.kr_schema_registry_url.map(registry_url)),
            ("KAFKA_BOOTSTRAP_SERVERS", Some(address(variables.kafka_bootstrap_servers))),
        ];
        values.into_iter().filter_map(|(name, value)| Some((name, value?.to_owned()))).collect()
    }

    fn shell_args(&self) -> Vec<String> {
        let working_dir = self.working_dir();
        let start = ["-c", LAUNCHER, working_dir.to_str().unwrap(), KR];
        [start.map(str::to_owned).into(), self.args()].concat()
    }

    fn args(&self) -> Vec<String> {
        let options = &self.case.options;
        let mut args = if options.are_after_command {
            [self.command_words(), self.global_options()].concat()
        } else {
            [self.global_options(), self.command_words()].concat()
        };
        if let Some(name) = options.second_context {
            args.extend(["-c".to_owned(), name.to_owned()]);
        }
        args.extend(options.extra.into_iter().flat_map(|extra| self.extra_words(extra)));
        args
    }

    fn extra_words(&self, extra: ExtraOption) -> [String; 2] {
        let (option, value) = match extra {
            ExtraOption::BootstrapServer(cluster) => ("-b", self.clusters.address(cluster).to_owned()),
            ExtraOption::Registry(cluster) => {
                ("--schema-registry-url", self.clusters.registry_url(cluster).to_owned())
            }
            ExtraOption::MisspelledProperty(cluster) => {
                ("-X", format!("bootstrap.server={}", self.clusters.address(cluster)))
            }
            ExtraOption::OtherProperty => ("-X", "client.id=test".to_owned()),
        };
        [option.to_owned(), value]
    }

    fn global_options(&self) -> Vec<String> {
        let options = &self.case.options;
        let address = |cluster| self.clusters.address(cluster).to_owned();
        let registry_url = |cluster| self.clusters.registry_url(cluster).to_owned();
        let values = [
            ("-b", options.bootstrap_server.map(address)),
            ("-c", options.context.map(str::to_owned)),
            ("-X", options.property.map(|cluster| format!("bootstrap.servers={}", address(cluster)))),
            ("--command-config", options.command_config.map(|_| self.command_config_path())),
            ("--config", options.config.as_ref().map(|_| "/dev/fd/3".to_owned())),
            ("--schema-registry-url", options.registry.map(registry_url)),
        ];
        values.into_iter().filter_map(|(option, value)| Some([option.to_owned(), value?])).flatten().collect()
    }

    fn command_words(&self) -> Vec<String> {
        let name = self.name;
        let mut command = match self.case.command {
            Command::CreateTopic => vec!["topic", "create", name],
            Command::DeleteTopic => vec!["topic", "delete", name],
            Command::RegisterSchema => vec!["schema", "register", name, "schema.avsc"],
            Command::DeleteSchema => vec!["schema", "delete", name],
            Command::KafkaScript => vec!["kafka-topics", "--delete", "--topic", name],
            Command::CopyTo(end) => vec!["copy", SOURCE_TOPIC, "--as", name, "--to", self.copy_end(end)],
            Command::CopyFrom(end) => vec!["copy", SOURCE_TOPIC, "--as", name, "--from", self.copy_end(end)],
            Command::DevRun => {
                [words("dev run -n 1 --schema-registry -- sh -c"), vec![INSIDE_DEV_RUN, KR, name]].concat()
            }
            Command::Tui => vec!["tui", "--no-record"],
        };
        // Without both registries, a copy of records with schemas is refused.
        if matches!(self.case.command, Command::CopyTo(_) | Command::CopyFrom(_))
            && predict(self.case).schema_copy().is_none()
        {
            command.push("--no-schemas");
        }
        command.into_iter().map(str::to_owned).collect()
    }

    fn copy_end(&self, end: CopyEnd) -> &str {
        match end {
            CopyEnd::Address(cluster) => self.clusters.address(cluster),
            CopyEnd::Context(name) => name,
        }
    }
}
