//! Network namespace for the nodes of a rehearsal: on Linux, `unshare` gives them a network with only a loopback
//! interface. The scripts and their calls of `kr` run in it too, so no connection crosses its border.

use std::process::{Command, Stdio};

/// Options of `unshare`: for root, and for other users, who need a user namespace too.
const UNSHARE_OPTIONS: [&[&str]; 2] = [&["--net"], &["--map-root-user", "--net"]];
/// Shell command that enables the loopback interface of a new namespace.
const LOOPBACK_UP: &str = "PATH=$PATH:/usr/sbin:/sbin ip link set lo up";

/// Network in which nodes run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Isolation {
    /// A namespace of their own, created with these options of `unshare`.
    Namespace(&'static [&'static str]),
    /// The network of this machine, for this reason.
    Shared(String),
}

impl Isolation {
    /// Returns a namespace if this machine allows one.
    pub fn detect() -> Self {
        if !cfg!(target_os = "linux") {
            return Self::Shared("network namespaces exist only on Linux".to_owned());
        }
        let mut reason = String::new();
        for isolation in UNSHARE_OPTIONS.map(Self::Namespace) {
            reason = match isolation.shell(":").stdin(Stdio::null()).output() {
                Ok(output) if output.status.success() => return isolation,
                Ok(output) => String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; "),
                Err(error) => format!("cannot run unshare: {error}"),
            };
        }
        Self::Shared(reason)
    }

    /// Returns true for a namespace.
    pub fn is_namespace(&self) -> bool {
        matches!(self, Self::Namespace(_))
    }

    /// Describes the protection of other machines.
    pub fn describe(&self) -> String {
        match self {
            Self::Namespace(_) => {
                "addresses are replaced, and the nodes have their own network namespace".to_owned()
            }
            Self::Shared(reason) => format!("addresses are replaced; no network namespace ({reason})"),
        }
    }

    /// Returns the command that runs a shell script in this network.
    pub(crate) fn shell(&self, script: &str) -> Command {
        let Self::Namespace(options) = self else {
            return kr_os::process::shell(script);
        };
        let mut command = kr_os::process::user_command("unshare");
        command.args(*options).args(["sh", "-c", &format!("{LOOPBACK_UP} || exit\n{script}")]);
        command
    }
}
