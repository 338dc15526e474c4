//! Reports of the authorizer: log lines that explain denials, and the file of learned accesses.
//!
//! Clients retry, so each denial is logged once until the ACLs change.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use kr_kafka::acl::{
    Acl, AclOperation, AclQuestion, AclVerdict, LEARNED_FILE, PatternType, ResourceType, encode_access,
};
use kr_log::Disk;
use kr_text::shell;

/// Maximum number of denials that are remembered. Beyond that, all are forgotten.
const MAX_DENIALS: usize = 1000;
/// Number of different denials after each change of the ACLs that the rate limit of the log does not apply to.
const UNLIMITED_LINES: usize = 100;
/// Maximum number of accesses that a node learns.
const MAX_LEARNED: usize = 100_000;
/// Maximum length of a resource name that is reported. A client can send names of any length.
const MAX_NAME_BYTES: usize = 1000;

/// Line for the log of a node.
pub(crate) enum AuditLine {
    /// A user who adds missing ACLs one by one must see every denial.
    Always(String),
    RateLimited(String),
}

/// Denials and accesses that a node has seen.
pub(super) struct Audit {
    logged: BTreeSet<String>,
    /// Number of lines since the ACLs have changed.
    line_count: usize,
    lines: Vec<AuditLine>,
    file: PathBuf,
    learned: BTreeSet<Acl>,
    /// Encoded accesses that are not in the file yet.
    unsaved: Vec<u8>,
}

impl Audit {
    pub(super) fn new(log_dir: &Path) -> Self {
        Self {
            logged: BTreeSet::new(),
            line_count: 0,
            lines: Vec::new(),
            file: log_dir.join(LEARNED_FILE),
            learned: BTreeSet::new(),
            unsaved: Vec::new(),
        }
    }

    /// Logs a line, unless it was logged recently.
    pub(super) fn warn(&mut self, line: String) {
        if self.logged.len() >= MAX_DENIALS {
            self.logged.clear();
        }
        if self.logged.insert(line.clone()) {
            self.line_count += 1;
            let is_early = self.line_count <= UNLIMITED_LINES;
            self.lines.push(if is_early { AuditLine::Always(line) } else { AuditLine::RateLimited(line) });
        }
    }

    pub(super) fn forget_denials(&mut self) {
        self.line_count = 0;
        self.logged.clear();
    }

    /// Logs a denial with the command that would allow the access. `kr dev logs` appends the options that select the
    /// cluster, so the command ends the line.
    pub(super) fn deny(&mut self, question: &AclQuestion<'_>, verdict: AclVerdict<'_>) {
        let AclQuestion { principal, host, operation, resource_type, resource_name } = *question;
        let denied = format!("denied: {} at {host} may not {operation}", principal.escape_debug());
        if resource_name.is_empty() || resource_name.len() > MAX_NAME_BYTES {
            return self.warn(format!("{denied} a {resource_type} with an empty or very long name"));
        }
        let denied = format!("{denied} {resource_type} {resource_name:?}");
        if let AclVerdict::Denied(acl) = verdict {
            let remedy = format!("to remove that ACL: kr acl remove {}", options(acl));
            return self.warn(format!("{denied}; an ACL denies it; {remedy}"));
        }
        let remedy = |operation| {
            format!("to allow it: kr acl add {}", options(&Acl { operation, ..question.allowing_acl() }))
        };
        for (client, needed) in clients_that_begin_with(operation, resource_type) {
            self.warn(format!("{denied}; {client} also needs {needed}; {}", remedy(*needed)));
        }
        self.warn(format!("{denied}; {}", remedy(operation)));
    }

    pub(super) fn deny_node_request(&mut self, principal: &str) {
        self.warn(format!("denied: {} sent a request that only nodes may send", principal.escape_debug()));
    }

    pub(super) fn learn(&mut self, question: &AclQuestion<'_>) {
        if self.learned.len() >= MAX_LEARNED || question.resource_name.len() > MAX_NAME_BYTES {
            let limits = format!("{MAX_LEARNED} accesses, and names of up to {MAX_NAME_BYTES} bytes");
            return self.warn(format!("the learned ACLs are incomplete: a node records up to {limits}"));
        }
        let access = question.allowing_acl();
        if !self.learned.contains(&access) {
            self.unsaved.extend(encode_access(&access));
            self.learned.insert(access);
        }
    }

    /// Starts to learn from the beginning if the file was deleted.
    pub(super) fn notice_reset(&mut self, disk: &dyn Disk) {
        if self.unsaved.is_empty() && !disk.exists(&self.file) {
            self.learned.clear();
        }
    }

    /// Saves the new accesses, and returns the new lines for the log.
    pub(super) fn flush(&mut self, disk: &dyn Disk) -> Vec<AuditLine> {
        if !self.unsaved.is_empty() {
            match self.append(disk) {
                Ok(()) => self.unsaved.clear(),
                Err(error) => self.warn(format!("cannot write {}: {error}", self.file.display())),
            }
        }
        std::mem::take(&mut self.lines)
    }

    fn append(&self, disk: &dyn Disk) -> io::Result<()> {
        let file = disk.open(&self.file, true)?;
        let end = file.len()?;
        // A partial entry would make all later ones unreadable.
        file.write_at(&self.unsaved, end).inspect_err(|_| drop(file.set_len(end)))
    }
}

/// Returns the kinds of client whose first request needs an operation, each with the operation that it needs next. That
/// one includes the first, so one ACL is enough.
fn clients_that_begin_with(
    operation: AclOperation,
    resource_type: ResourceType,
) -> &'static [(&'static str, AclOperation)] {
    use AclOperation::{Describe, Read, Write};
    match (operation, resource_type) {
        (Describe, ResourceType::Topic) => &[("a consumer", Read), ("a producer", Write)],
        (Describe, ResourceType::Group) => &[("a consumer", Read)],
        (Describe, ResourceType::TransactionalId) => &[("a producer", Write)],
        _ => &[],
    }
}

/// Returns the options of `kr acl add` and `kr acl remove` that name an ACL.
fn options(acl: &Acl) -> String {
    let named = |option| shell::option(option, &acl.resource_name);
    let resource = match acl.resource_type {
        ResourceType::Topic => named("--topic"),
        ResourceType::Group => named("--group"),
        ResourceType::TransactionalId => named("--transactional-id"),
        ResourceType::DelegationToken => named("--token"),
        ResourceType::User => named("--user"),
        ResourceType::Cluster | ResourceType::Other(_) => "--cluster".to_owned(),
    };
    let principal = shell::option(&format!("--{}", acl.permission), &acl.principal);
    let mut words = vec![principal, format!("--op {}", acl.operation), resource];
    words.extend((acl.pattern == PatternType::Prefixed).then(|| "--prefix".to_owned()));
    words.extend((acl.host != "*").then(|| shell::option("--host", &acl.host)));
    words.join(" ")
}
