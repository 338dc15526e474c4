//! A runbook as an Ansible playbook, which runs one step of the script and shows its output.
//!
//! The script runs in the foreground on the machine of Ansible, so that Ctrl-C stops it. It is marked `!unsafe`, so that
//! Ansible does not evaluate text from the cluster as a template. The playbook of a prepared folder calls the script in
//! that folder, so that it follows `kr migrate prepare`. Any other playbook contains its script.

use std::fmt::Write as _;

use kr_text::shell::posix::operand;
use serde_json::Value;

use super::text::script;
use super::{Runbook, Step};

/// Tasks that reject runs in which Ansible would do nothing and report success, and that explain the login.
const FIRST_TASKS: &str = r#"  tasks:
    - name: Check the tags
      tags: [always]
      when: ansible_run_tags | list | difference(steps) | length > 0
      ansible.builtin.fail:
        msg: "missing or unknown step; use --tags with one of {{ steps | join(' ') }}"
    - name: Reject check mode
      tags: [always]
      when: ansible_check_mode
      ansible.builtin.fail:
        msg: "--check cannot test a step; to test the cluster and the machines, run the step zookeeper of the migration"
    - name: Explain the login
      tags: [always]
      ansible.builtin.debug:
        msg: >-
          The script logs in with ssh itself, and does not use the inventory, -u, --private-key or --become.
          Set the user and the key in ~/.ssh/config, or use SSH_USER and ssh-agent.
"#;

/// Tasks of every step. Ansible shows no output while a task runs, so the script also reports to a file.
const RUN_STEP: &str = r#"      block:
        - name: "Run the step {{ step }} (progress and alarms: tail -f migration.log)"
          ansible.builtin.command:
            argv: [sh, -c, 'exec 2>&1; eval "$(cat)"', sh, "{{ step }}"]
            stdin: "{{ script }}"
          environment:
            PROGRESS_LOG: migration.log
          register: result
          failed_when: false
        - name: Show the output
          ansible.builtin.debug:
            var: result.stdout_lines
        - name: Stop after a failure
          when: result.rc != 0
          ansible.builtin.fail:
            msg: "the step {{ step }} ended with exit code {{ result.rc }}; see its output above"
"#;

/// Returns the playbook: `ansible-playbook FILE --tags brokers` runs that step and stops at the first failure.
pub fn playbook(runbook: &Runbook) -> String {
    // JSON is valid YAML.
    let title = Value::from(runbook.title.as_str());
    let steps: Value = runbook.steps.iter().flat_map(Step::names).collect();
    let mut text = format!(
        "# Run one step at a time: ansible-playbook FILE --tags STEP\n- name: {title}\n  hosts: localhost\n  \
         connection: local\n  gather_facts: false\n  vars:\n    steps: {steps}\n    script: !unsafe |\n"
    );

    let folder = runbook.variables.access.folder.as_deref();
    let commands = match folder {
        Some(folder) => format!("exec sh {} \"$1\"", operand(&format!("{folder}/{}", runbook.script_name))),
        None => script(runbook),
    };
    for line in commands.lines() {
        let _ = writeln!(text, "      {line}");
    }

    text.push_str(FIRST_TASKS);
    for step in &runbook.steps {
        // Nothing runs without a tag, so that the operator starts each step explicitly.
        let tags: Value = std::iter::once("never".to_owned()).chain(step.names()).collect();
        let title = Value::from(format!("{}: {}", step.label, step.title));
        let name = Value::from(folder.and(step.name_in_folder).unwrap_or(step.name.as_str()));
        let _ = write!(
            text,
            "    - name: {title}\n      tags: {tags}\n      vars:\n        step: {name}\n{RUN_STEP}"
        );
    }
    text
}
