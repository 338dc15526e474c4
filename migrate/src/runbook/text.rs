//! Formats a runbook as Markdown for a change ticket, or as a shell script to adapt and run step by step.

use std::fmt::Write as _;

use kr_text::escape::escape;
use kr_text::shell::quoted;

use super::{Places, Runbook, Step};

/// Returns the shell functions that a runbook uses, with the addresses of the cluster.
///
/// Only these differ between sites, so they are defined in one place.
pub fn functions(places: &Places) -> String {
    let [zookeeper, controllers, brokers] =
        [&places.zookeeper, &places.controllers, &places.brokers].map(|place| quoted(place));
    let secret =
        places.secret.as_ref().map_or(String::new(), |path| format!(" --zk-config {}", quoted(path)));
    format!(
        "{FUNCTIONS}zk()      {{ zookeeper-shell.sh {zookeeper} \"$@\"; }}\n\
         # With security: --zk-config, --controller-config and --command-config, too.\n\
         migrate_zk() {{ kr migrate \"$@\" --zookeeper {zookeeper}{secret} -b {brokers}; }}\n\
         migrate() {{ migrate_zk \"$@\" --controllers {controllers}; }}\n\
         BROKERS={brokers}\n{DECISIONS}"
    )
}

/// Functions that query the cluster before they act: a plan may be days old.
const DECISIONS: &str = "\
LOGS=${LOGS:-}                                                         # copies of the nodes' server.log, if there are any
# Your own versions of the functions above can be in a file: FUNCTIONS=./site.sh sh FILE STEP
[ -z \"${FUNCTIONS:-}\" ] || . \"$FUNCTIONS\"
cluster_id() { zk get /cluster/id | sed -n 's/.*\"id\":\"\\([^\"]*\\)\".*/\\1/p'; }
# Stops unless the migration can proceed to a phase.
gate()    { migrate gate \"$@\" ${LOGS:+--logs $LOGS}; }                 # PHASE
# Prints the mode of a broker: zookeeper, migration or kraft.
mode()    { kr migrate status -b \"$BROKERS\" -o json | tr -d ' \\n' | sed -n \"s/.*{\\\"id\\\":${1#broker-},\\\"address\\\":\\\"[^\\\"]*\\\",\\\"mode\\\":\\\"\\([a-z]*\\)\\\".*/\\1/p\"; }
# Restarts a broker with a file, unless it runs in that mode already.
to_mode() { [ \"$(mode \"$2\")\" = \"$1\" ] || { put \"$2\" \"$3\" \"$4\" && restart \"$2\" \"$3\"; }; }   # MODE NODE HOST FILE
# Increases /controller_epoch if partitions have a higher one.
raise_epoch() {
  epoch=$(migrate_zk rollback epoch -o name) || return
  [ -z \"$epoch\" ] || zk set /controller_epoch \"$epoch\"
}
# Restarts controllers one after the other, the active one last.
active_last() {                                                       # NODE HOST NODE HOST ...
  while [ $# -gt 0 ]; do
    leader=$(kr quorum status -o name -b \"$BROKERS\") || return
    if [ \"$1\" = \"controller-$leader\" ]; then set -- \"$@\" \"$1\" \"$2\"; shift 2; fi
    restart \"$1\" \"$2\" && kr wait --for quorum --timeout 10m -b \"$BROKERS\" || return
    shift 2
  done
}
";

/// Functions that do not need the addresses of the cluster.
const FUNCTIONS: &str = "\
# Adapt these functions to your machines. NODE is a name such as broker-1, HOST is the machine that it runs on. Brokers
# and controllers have separate files and services, so they can share a machine.
settings() { case $1 in controller-*) echo /etc/kafka/controller.properties ;; *) echo /etc/kafka/server.properties ;; esac; }
service()  { case $1 in controller-*) echo kafka-controller ;; *) echo kafka ;; esac; }
put()     { scp -- \"$3\" \"$2:$(settings \"$1\")\"; }                      # NODE HOST FILE
start()   { ssh -- \"$2\" sudo systemctl start \"$(service \"$1\")\"; }     # NODE HOST
# stop and restart must return only after the old process has ended: until then all replicas look in sync, and the next
# broker would restart at the same time.
stop()    { ssh -- \"$2\" sudo systemctl stop \"$(service \"$1\")\"; }      # NODE HOST
restart() { ssh -- \"$2\" sudo systemctl restart \"$(service \"$1\")\"; }   # NODE HOST
format()  { ssh -- \"$2\" kafka-storage.sh format --cluster-id=\"$(remote \"$3\")\" --release-version \"$(remote \"$4\")\" -c \"$(settings \"$1\")\"; }
# Quotes a word for the shell that ssh starts.
remote()  { printf '%s\\n' \"$1\" | sed -e \"s/'/'\\\"'\\\"'/g\" -e \"1s/^/'/\" -e \"\\$s/\\$/'/\"; }
";

/// The runbook in Markdown, with the changes of every file.
pub fn markdown(runbook: &Runbook) -> String {
    let mut text = format!("# {}\n\n", plain(&runbook.title));
    for note in &runbook.notes {
        let _ = writeln!(text, "- {}", plain(note));
    }
    let _ = write!(
        text,
        "\nThe commands below use these functions:\n\n```sh\n{}```\n",
        functions(&runbook.places)
    );
    for step in &runbook.steps {
        let time = step.minutes.map_or(String::new(), |minutes| format!(" (estimate: {minutes} min)"));
        let _ = write!(text, "\n## {}: {}{time}\n\n", step.label, plain(&step.title));
        for blocker in &step.blockers {
            let _ = writeln!(text, "- [ ] **solve first:** {}", plain(blocker));
        }
        for action in &step.actions {
            let _ = match &action.command {
                Some(command) => writeln!(text, "- [ ] {}", code(command)),
                None => writeln!(text, "- [ ] {}", plain(action.note.as_deref().unwrap_or_default())),
            };
            if let Some(diff) = action.diff.as_ref().filter(|diff| !diff.is_empty()) {
                let diff: String = diff.lines().map(|line| format!("  {line}\n")).collect();
                let _ = write!(text, "\n  ```diff\n{diff}  ```\n\n");
            }
        }
        for (title, lines) in [("Expected result", &step.signals), ("Before the next step", &step.gate)] {
            if !lines.is_empty() {
                let _ = write!(text, "\n{title}:\n\n");
                let is_command = title.starts_with("Before");
                for line in lines {
                    let _ = if is_command {
                        writeln!(text, "- [ ] {}", code(line))
                    } else {
                        writeln!(text, "- {}", plain(line))
                    };
                }
            }
        }
        let _ = writeln!(text, "\nRollback: {}", plain(&step.way_back));
    }
    text
}

/// Escapes text for one line of Markdown, so that names in it cannot add links, images, HTML or table cells. Backticks
/// are kept, because messages mark commands with them.
pub fn plain(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in escape(&text.replace(['\n', '\r'], " ")).chars() {
        match c {
            '<' => out.push_str("&lt;"),
            '*' | '|' | '\\' => out.extend(['\\', c]),
            '(' if out.ends_with(']') => out.extend(['\\', c]),
            c => out.push(c),
        }
    }
    out
}

/// Formats a command as inline code that no backtick or line break in it can end.
fn code(command: &str) -> String {
    let longest = command.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let (fence, blank) = ("`".repeat(longest + 1), if longest > 0 { " " } else { "" });
    format!("{fence}{blank}{}{blank}{fence}", escape(command))
}

/// The runbook as a script with a function for each step: `sh FILE brokers` runs that step and stops at the first
/// failure.
pub fn script(runbook: &Runbook) -> String {
    let mut text =
        format!("#!/bin/sh\n# {}. Run one step at a time: sh FILE STEP\n", comment(&runbook.title));
    for note in &runbook.notes {
        let _ = writeln!(text, "# - {}", comment(note));
    }
    let _ = write!(text, "set -eu\n\n{}", functions(&runbook.places));
    for step in &runbook.steps {
        let _ = write!(text, "\n{}() {{\n{}}}\n", function(step), body(step));
    }
    text.push_str("\ncase ${1:-} in\n");
    for step in &runbook.steps {
        let _ = writeln!(text, "  {}) {} ;;", step.names().join("|"), function(step));
    }
    let names: Vec<&str> = runbook.steps.iter().map(|step| step.name.as_str()).collect();
    let _ = write!(
        text,
        "  *) echo 'usage: sh FILE STEP, with STEP one of {}' >&2; exit 2 ;;\nesac\n",
        names.join(" ")
    );
    text
}

/// Name of a step's function. Not every shell accepts a hyphen.
fn function(step: &Step) -> String {
    format!("step_{}", step.name.replace('-', "_"))
}

fn body(step: &Step) -> String {
    let mut text = format!("  echo {}\n", quoted(&format!("{}: {}", step.label, step.title)));
    for blocker in &step.blockers {
        let _ = writeln!(text, "  echo {}", quoted(&format!("solve first: {blocker}")));
    }
    for action in &step.actions {
        let note = format!("note: {}", action.note.as_deref().unwrap_or_default());
        let _ = match &action.command {
            Some(command) => writeln!(text, "  {command}"),
            None => writeln!(text, "  echo {}", quoted(&note)),
        };
    }
    for signal in &step.signals {
        let _ = writeln!(text, "  # {}", comment(signal));
    }
    step.gate.iter().for_each(|command| text.extend(["  ", command, "\n"]));
    text
}

fn comment(text: &str) -> String {
    text.replace(['\n', '\r'], " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_add_no_markup() {
        assert_eq!(plain("![a](b) <c> \\|\nd"), r"![a]\(b) &lt;c> \\\| d");
        assert_eq!(code("start 'a`b\n'"), r"`` start 'a`b\x0a' ``");
    }

    #[test]
    fn cluster_id_stays_one_word_in_the_remote_shell() {
        let id = "a'; echo $(echo b)";
        // Like ssh, this function passes the words after the host to a shell.
        let ssh = r#"ssh() { shift 3; sh -c "printf '[%s]' $*"; }"#;
        let script = format!("{FUNCTIONS}{ssh}\nformat controller-1 host {} 3.9", quoted(id));
        let output = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
        let words = String::from_utf8(output.stdout).unwrap();
        assert!(
            words.starts_with(&format!("[format][--cluster-id={id}][--release-version][3.9]")),
            "{words}"
        );
    }
}
