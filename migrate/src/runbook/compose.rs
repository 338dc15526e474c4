//! Instructions of a runbook for nodes that are services of a Compose file. The others are the same as for machines.

use kr_text::shell::posix::operand;

use super::{Instruction, do_after, run};
use crate::compose::ComposeProject;

/// Returns the commands that put the final file in use, and then remove ZooKeeper unless something needs it.
pub(super) fn apply_final_file(project: &ComposeProject) -> Vec<Instruction> {
    let nodes: Vec<&str> = project.nodes.iter().map(|node| node.name.as_str()).collect();
    let mut actions = vec![run(format!("apply_final_file {}", nodes.join(" ")))];
    actions.extend(
        project.detached_tools().into_iter().map(|name| run(format!("renew_if_running {}", operand(name)))),
    );

    if !project.keeps_zookeeper() {
        let servers: Vec<String> = project.zookeepers().into_iter().map(operand).collect();
        actions.extend(servers.iter().map(|name| run(format!("require_no_clients {name}"))));
        actions.extend(
            servers.iter().map(|name| run(format!("with_former_service {name} rm --stop --force {name}"))),
        );
    }
    for node in project.nodes.iter().filter(|node| !node.is_controller && !node.has_lasting_volume()) {
        actions.push(do_after(format!(
            "do not run `docker compose down` until {} has its data in a named volume: its topics would stay, but be empty",
            node.service
        )));
    }
    if !project.document.has_default_name() {
        actions.push(do_after(
            "if you merged your file from others, move those to a backup directory, and rename it to compose.yml: otherwise \
            Compose without -f restores the ZooKeeper settings",
        ));
    }
    actions
}
