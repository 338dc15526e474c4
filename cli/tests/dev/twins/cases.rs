//! Reads `cases.txt`, which describes its own format, and checks that it covers the command tree.

use std::path::Path;
use std::sync::Arc;
use std::{fmt, fs};

use kr::parse::tree;
use kr_test_support::sample::sample_by;

/// Changing commands that have neither a dry run nor a question.
const UNREVIEWED: [&str; 4] = ["produce", "topic produce", "kafka-console-producer", "consume"];

/// Cluster in which cases run.
#[derive(Clone, Default)]
pub struct Scene {
    pub name: String,
    /// Shell commands that create the cluster.
    pub setup: Vec<String>,
    pub probes: Vec<Probe>,
}

/// Shell command that prints a part of the state, with tabs between the columns.
#[derive(Clone)]
pub struct Probe {
    /// Number of leading columns that name an object.
    pub name_columns: usize,
    pub line: String,
}

/// Changing command in a scene.
pub struct Case {
    pub scene: Arc<Scene>,
    /// Shell commands that run after the setup of the scene.
    pub preparation: String,
    /// Shell command without `--yes`.
    pub line: String,
    /// False if the probes cannot see the change.
    pub is_visible: bool,
    is_in_every_sample: bool,
}

impl Case {
    fn parse(line: &str, scene: &Scene) -> Self {
        let (marks, line) = line.split_at(line.len() - line.trim_start_matches(['!', '~', ' ']).len());
        let (preparation, line) = line.rsplit_once("; ").unwrap_or(("", line));
        Self {
            scene: Arc::new(scene.clone()),
            preparation: preparation.to_owned(),
            line: line.to_owned(),
            is_visible: !marks.contains('~'),
            is_in_every_sample: marks.contains('!'),
        }
    }

    fn runs(&self, command: &str) -> bool {
        format!("{} ", self.line).starts_with(&format!("kr {command} "))
    }

    /// Returns true if the command has a dry run and can ask.
    pub fn is_reviewed(&self) -> bool {
        !UNREVIEWED.iter().any(|command| self.runs(command))
    }

    /// Returns the line that makes the change without a question.
    pub fn confirmed_line(&self) -> String {
        if self.is_reviewed() { format!("{} --yes", self.line) } else { self.line.clone() }
    }

    /// Returns the line of the dry run. For a reset, Kafka's script takes `--dry-run` instead of `--execute`.
    pub fn dry_run_line(&self) -> String {
        format!("{} --dry-run", self.line.replace("--reset-offsets --execute", "--reset-offsets"))
    }
}

impl fmt::Display for Case {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = if self.preparation.is_empty() { "" } else { "; " };
        write!(formatter, "[{}] {}{separator}{}", self.scene.name, self.preparation, self.line)
    }
}

/// Content of `cases.txt`.
#[derive(Default)]
struct CaseFile {
    cases: Vec<Case>,
    /// Commands that have a reason instead of a case.
    excused: Vec<String>,
}

impl CaseFile {
    fn read() -> Self {
        let mut file = Self::default();
        let mut scenes: Vec<Scene> = Vec::new();
        for line in read_file("tests/dev/twins/cases.txt").lines() {
            if let Some(heading) = line.strip_prefix('[') {
                let (name, base) = heading.split_once(']').expect("a heading is closed");
                let base = scenes.iter().find(|scene| scene.name == base.trim()).cloned();
                scenes.push(Scene { name: name.to_owned(), ..base.unwrap_or_default() });
            } else if let Some(excuse) = line.strip_prefix("- ") {
                let (commands, _reason) = excuse.split_once(": ").expect("a reason follows the commands");
                file.excused.extend(commands.split(", ").map(str::to_owned));
            } else if !line.is_empty() && !line.starts_with('#') {
                file.add(line, scenes.last_mut().expect("a heading comes first"));
            }
        }
        file
    }

    fn add(&mut self, line: &str, scene: &mut Scene) {
        if let Some(setup) = line.strip_prefix("+ ") {
            scene.setup.push(setup.to_owned());
        } else if let Some(probe) = line.strip_prefix('?') {
            let (count, line) = probe.split_once(' ').expect("a command follows the number");
            scene
                .probes
                .push(Probe { name_columns: count.parse().expect("a number"), line: line.to_owned() });
        } else {
            self.cases.push(Case::parse(line, scene));
        }
    }
}

fn read_file(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path))
        .expect("the file is in the repository")
}

/// Returns the marked cases, and `count` others.
pub fn sample(matrix: &str, count: usize) -> Vec<Case> {
    let (mut cases, others): (Vec<_>, Vec<_>) =
        CaseFile::read().cases.into_iter().partition(|case| case.is_in_every_sample);
    cases.extend(sample_by(matrix, count, others, Case::to_string));
    cases
}

#[test]
fn every_changing_command_has_a_case_or_a_reason() {
    let root = tree::full();
    let mut leaves = tree::leaves(&root);
    leaves.retain(|leaf| leaf.command.get_arguments().any(|arg| arg.get_long() == Some("dry-run")));
    let scripts = read_file("../packaging/image/scripts.txt");
    let scripts = scripts.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let commands: Vec<&str> =
        leaves.iter().map(|leaf| &*leaf.path).chain(UNREVIEWED).chain(scripts).collect();

    let file = CaseFile::read();
    let has_case = |command: &str| file.cases.iter().any(|case| case.runs(command));
    let has_reason = |command: &str| file.excused.iter().any(|excused| excused == command);
    let wrong: Vec<_> = commands.iter().filter(|command| has_case(command) == has_reason(command)).collect();
    assert!(wrong.is_empty(), "give these either a case or a reason in cases.txt: {wrong:?}");

    let stale: Vec<_> = file.excused.iter().filter(|excused| !commands.contains(&excused.as_str())).collect();
    assert!(stale.is_empty(), "these need no reason in cases.txt: {stale:?}");
}
