//! The steps of a runbook as an operator reads them, in the terminal and in Markdown.
//!
//! Each step has one command. The functions that the script calls for it are never shown.

use kr_text::count::counted;
use kr_text::shell::posix::operand;

use super::{Runbook, Step};

/// Meaning of an instruction for the operator.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Role {
    /// Work of the script, or a remark on it.
    #[default]
    Detail,
    /// Manual work before the command.
    Before,
    /// Risk to know before the command.
    Caution,
    /// Manual work after the command.
    After,
    /// Installation of the file with this path.
    Install(String),
}

/// Description of a step for the operator.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Guide {
    /// Number of the step, or a word for a step around the numbered ones.
    pub(super) position: String,
    /// Work of the script.
    pub(super) work: String,
    /// Effect on producers and consumers.
    pub(super) clients: &'static str,
    pub(super) command: String,
    pub(super) way_back: WayBack,
}

/// Way to undo a step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum WayBack {
    /// The step changes nothing, or is part of a rollback.
    #[default]
    Needless,
    /// A rollback, with the advice that starts it.
    Rollback { advice: String, effect: &'static str },
    /// The step is past the point of no return.
    Impossible,
}

/// Line in the description of a step. All but the command have a label and a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GuideLine {
    /// Information.
    Fact(&'static str, String),
    /// Manual work.
    Task(&'static str, String),
    /// Command that runs the step.
    Command(String),
}

impl Step {
    /// Returns the number of the step for people, or `First` or `Last`.
    pub fn position(&self) -> &str {
        &self.guide.position
    }

    /// Returns the title with the duration.
    pub fn heading(&self) -> String {
        match self.minutes {
            Some(minutes) => format!("{} ({minutes} min)", self.title),
            None => self.title.clone(),
        }
    }

    /// Returns the command that runs the step.
    pub fn command(&self) -> &str {
        &self.guide.command
    }

    /// Describes the step in the order in which the operator acts. Details are remarks, files and expected results.
    pub fn guide_lines(&self, is_detailed: bool) -> Vec<GuideLine> {
        use GuideLine::{Command, Fact, Task};
        let Guide { work, clients, command, way_back, .. } = self.guide.clone();

        let mut lines = vec![Fact("Does", work), Fact("Clients", clients.to_owned())];
        if is_detailed {
            lines.extend(self.notes(Role::Detail).map(|note| Fact("Note", note)));
            lines.extend(self.files().map(|(path, _)| Fact("Installs", format!("`{path}`"))));
        }
        lines.extend(self.notes(Role::Before).map(|note| Task("Before", note)));
        lines.extend(self.notes(Role::Caution).map(|note| Fact("Caution", note)));

        lines.push(Command(command));
        if is_detailed {
            lines.extend(self.signals.iter().map(|signal| Fact("Expect", signal.clone())));
        }
        lines.extend(self.notes(Role::After).map(|note| Task("Then", note)));

        match way_back {
            WayBack::Needless => {}
            WayBack::Rollback { advice, effect } => {
                lines.push(Fact("Go back", format!("{advice}. That {effect}")))
            }
            WayBack::Impossible => lines.push(Fact("Go back", "not possible".to_owned())),
        }
        lines
    }

    /// Returns the path and the changes of each file that the step installs.
    pub(super) fn files(&self) -> impl Iterator<Item = (&str, &str)> {
        self.actions.iter().filter_map(|action| match &action.role {
            Role::Install(path) => Some((path.as_str(), action.diff.as_deref()?)),
            _ => None,
        })
    }

    fn notes(&self, role: Role) -> impl Iterator<Item = String> {
        self.actions.iter().filter(move |action| action.role == role).filter_map(|action| action.note.clone())
    }
}

impl Runbook {
    /// Returns the number of steps, their duration and the point of no return, in one line.
    pub fn summary(&self) -> String {
        let minutes: Vec<usize> = self.steps.iter().filter_map(|step| step.minutes).collect();
        let steps = counted(minutes.len(), "step");
        let duration = counted(minutes.iter().sum::<usize>(), "minute");

        match self.steps.iter().find(|step| step.guide.way_back == WayBack::Impossible) {
            Some(last) => {
                format!(
                    "{steps} to KRaft, about {duration}. You can go back until you start step {}.",
                    last.position()
                )
            }
            None => format!("{steps} back to ZooKeeper, about {duration}. Do not stop halfway."),
        }
    }

    /// Makes the steps name the scripts of a prepared folder.
    pub fn use_folder(&mut self, folder: &str) {
        let folder = folder.trim_end_matches('/');
        let [script, rollback] =
            [self.script_name, "rollback.sh"].map(|name| operand(&format!("{folder}/{name}")));

        for step in &mut self.steps {
            step.guide.command = format!("sh {script} {}", step.name_in_folder.unwrap_or(&step.name));
            if let Some(number) = step.name_in_folder {
                number.clone_into(&mut step.guide.position);
            }
            if let WayBack::Rollback { advice, .. } = &mut step.guide.way_back {
                *advice = format!("`sh {rollback} 1`, then the same with 2 and with 3");
            }
        }
    }

    /// Makes the steps name a script that is written from this runbook.
    pub fn use_script(&mut self, path: &str) {
        for step in &mut self.steps {
            step.guide.command = format!("sh {} {}", operand(path), step.name);
        }
    }

    /// Gives each step its command: with the script of the folder, or else with one in the current directory.
    pub(super) fn with_commands(mut self) -> Self {
        match self.variables.access.folder.clone() {
            Some(folder) => self.use_folder(&folder),
            None => self.use_script(self.script_name),
        }
        self
    }
}
