//! Inputs of the checks other than the metadata: disks, servers, logs, texts, certificates and releases.

use std::fmt;
use std::str::FromStr;

use kr_kafka::release::{ParseReleaseError, Release};

use crate::checks::Facts;
use crate::convert::Settings;
use crate::source::certificates::Certificate;
use crate::source::disks::Disk;
use crate::source::logs::Logs;
use crate::source::texts::Text;
use crate::source::zk_servers::ZkServer;

/// Release that the operator states, in which the patch number is optional.
#[derive(Clone, Copy, Debug)]
pub struct GivenRelease {
    release: Release,
    is_patch_unknown: bool,
}

impl FromStr for GivenRelease {
    type Err = ParseReleaseError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let exact = text.parse::<Release>();
        let is_patch_unknown = exact.is_err();
        let release = exact.or_else(|error| format!("{text}.0").parse::<Release>().ok().ok_or(error))?;
        // 0.8 and 0.10 each stand for three protocol versions.
        if is_patch_unknown && matches!(release.line(), (0, 8 | 10)) {
            return text.parse::<Release>().map(|release| Self { release, is_patch_unknown });
        }
        Ok(Self { release, is_patch_unknown })
    }
}

impl fmt::Display for GivenRelease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Release { major, minor, .. } = self.release;
        if self.is_patch_unknown { write!(f, "{major}.{minor}") } else { write!(f, "{}", self.release) }
    }
}

/// Data for the checks. An input that was not given is empty.
#[derive(Debug, Default)]
pub struct Evidence {
    /// Log directories of nodes on this machine.
    pub disks: Vec<Disk>,
    /// Mount table of this machine, in the format of `/proc/mounts`.
    pub mounts: Option<String>,
    /// ZooKeeper's servers; one without a version did not answer.
    pub zk_servers: Vec<ZkServer>,
    /// Logs of the nodes.
    pub logs: Option<Logs>,
    /// Texts that may rely on ZooKeeper.
    pub texts: Vec<Text>,
    /// Certificates of planned controllers.
    pub certificates: Vec<Certificate>,
    /// Release that all nodes run.
    pub release: Option<GivenRelease>,
}

impl Evidence {
    /// Returns true if there is no input.
    pub fn is_empty(&self) -> bool {
        self.disks.is_empty()
            && self.zk_servers.is_empty()
            && self.logs.is_none()
            && self.texts.is_empty()
            && self.certificates.is_empty()
            && self.release.is_none()
    }

    /// Returns the inputs in the form that the checks require.
    pub fn facts<'a>(&'a self, settings: &'a Settings, now_ms: i64) -> Facts<'a> {
        Facts {
            disks: &self.disks,
            mounts: self.mounts.as_deref(),
            zk_servers: &self.zk_servers,
            logs: self.logs.as_ref(),
            texts: &self.texts,
            certificates: &self.certificates,
            release: self.release.map(|given| given.release),
            is_patch_unknown: self.release.is_some_and(|given| given.is_patch_unknown),
            ..Facts::new(settings, now_ms)
        }
    }
}
