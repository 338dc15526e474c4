//! Notes of a runbook for nodes that are services of a Compose file. The commands are the same as for machines.

use std::path::Path;

use kr_text::shell::operand;

use super::{Cluster, Instruction, do_after};
use crate::compose::{FINAL_FILE, override_path};
use crate::config::Stage;

/// Time for a controlled shutdown. By default, Compose kills a broker after 10 seconds.
const STOP_SECONDS: u32 = 300;

impl Cluster<'_> {
    fn compose_file(&self) -> Option<String> {
        Some(operand(&self.access.compose.as_ref()?.document.path.display().to_string()))
    }

    /// Names the command that keeps the nodes in a phase.
    pub(super) fn compose_command(&self, stage: Stage) -> Option<Instruction> {
        let file = self.compose_file()?;
        let phase_file = operand(&format!("{}/{}", self.directory, override_path(stage)));
        Some(do_after(format!(
            "until the next step, run Compose only as `docker compose -f {file} -f {phase_file}`: your file alone has the old settings"
        )))
    }

    /// Names the commands that put the final file in use.
    pub(super) fn final_compose_file(&self) -> Option<Vec<Instruction>> {
        let file = self.compose_file()?;
        let final_file = operand(&format!("{}/{FINAL_FILE}", self.directory));
        let project = self.access.compose.as_ref()?;
        let renaming = renaming_advice(&project.document.path).unwrap_or_default();

        // Commands name their services, which activates their profiles and spares the containers of other files.
        let zookeepers: Vec<String> = project.zookeepers().into_iter().map(operand).collect();
        let mut tasks = Vec::new();
        if !project.keeps_zookeeper() && !zookeepers.is_empty() {
            let services = zookeepers.join(" ");
            tasks.push(format!("remove ZooKeeper: `docker compose -f {file} rm --stop --force {services}`"));
        }

        // In one command, Compose stops the controllers first, and the shutdown of the brokers waits for them in vain.
        let [controllers, brokers] = [true, false].map(|is_controller| {
            let nodes = project.nodes.iter().filter(|node| node.is_controller == is_controller);
            let services: Vec<String> = nodes.map(|node| operand(&node.service)).collect();
            format!("`docker compose -f {file} up -d --no-deps -t {STOP_SECONDS} {}`", services.join(" "))
        });
        tasks.extend([
            format!("keep a copy of your file, and replace it: `cp {final_file} {file}`"),
            format!(
                "make the edits at its top, if it lists any; then apply it to the controllers: {controllers}"
            ),
            format!("apply it to the brokers, which may all restart at once: {brokers}{renaming}"),
        ]);
        Some(tasks.into_iter().map(do_after).collect())
    }
}

/// Returns the advice for a file that Compose does not read by default.
fn renaming_advice(path: &Path) -> Option<&'static str> {
    const ADVICE: &str = ". If you merged this file from others, move those and their override file to a backup directory, and \
        rename it to compose.yml: otherwise Compose without -f restores the ZooKeeper settings";
    let is_default = path.file_stem().is_some_and(|stem| stem == "compose" || stem == "docker-compose");
    (!is_default).then_some(ADVICE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_file_that_compose_does_not_find_needs_a_new_name() {
        assert!(renaming_advice(Path::new("/app/full.yml")).is_some());
        assert!(renaming_advice(Path::new("/app/docker-compose.yaml")).is_none());
    }
}
