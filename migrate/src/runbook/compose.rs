//! Notes of a runbook for nodes that are services of a Compose file. The commands are the same as for machines.

use kr_text::shell::operand;

use super::{Cluster, Instruction, remark};
use crate::compose::{FINAL_FILE, override_path};
use crate::config::Stage;

impl Cluster<'_> {
    fn compose_file(&self) -> Option<String> {
        Some(operand(&self.access.compose.as_ref()?.document.path.display().to_string()))
    }

    /// Names the command that keeps the nodes in a phase.
    pub(super) fn compose_command(&self, stage: Stage) -> Option<Instruction> {
        let file = self.compose_file()?;
        let phase_file = operand(&format!("{}/{}", self.directory, override_path(stage)));
        Some(remark(format!(
            "until the next step, run Compose only as `docker compose -f {file} -f {phase_file}`: your file alone has the old settings"
        )))
    }

    /// Names the commands that put the final file in use.
    pub(super) fn final_compose_file(&self) -> Option<Instruction> {
        let file = self.compose_file()?;
        let final_file = operand(&format!("{}/{FINAL_FILE}", self.directory));
        Some(remark(format!(
            "keep a copy of your file, and replace it: `cp {final_file} {file}`; then remove ZooKeeper, which may restart all \
            nodes at once: `docker compose -f {file} up -d --remove-orphans`"
        )))
    }
}
