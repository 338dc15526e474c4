//! Kinds of mistakes, and the set of those that the user overrides. Each has a case in `cli/tests/dev/findings/cases.txt`.

kr_text::named_enum! {
    /// Evidence that a change does not do what its author wants.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Mistake {
        /// An ACL matches no request, or not the intended ones.
        AclCannotMatch = "acl-cannot-match",
        /// The name of a user is written like the principal of an ACL.
        PrincipalAsUser = "principal-as-user",
        /// A config has no effect, and its name resembles that of a real one.
        UnknownConfig = "unknown-config",
        /// A quota has no effect, and its name resembles that of a real one.
        UnknownQuota = "unknown-quota",
        /// A new name is legal, but looks like a slip.
        UnlikelyName = "unlikely-name",
        /// A change breaks a topic that other data depends on, such as `_schemas`, or empties it along with others.
        SystemTopic = "system-topic",
        /// A reset names a group that does not exist, and resembles one that does.
        UnknownGroup = "unknown-group",
        /// A new committed offset is beyond the log end.
        BeyondLogEnd = "beyond-log-end",
        /// A reset names a time in the future.
        FutureTime = "future-time",
        /// The options do not describe the input of `kr produce`.
        MisreadInput = "misread-input",
        /// A key or value lacks the schema that its topic has.
        MissingSchema = "missing-schema",
        /// The input has a record of an aborted or open transaction.
        UncommittedRecord = "uncommitted-record",
        /// A record goes to another partition than its key.
        MisplacedKey = "misplaced-key",
        /// A record is older than the retention of its topic.
        ExpiredRecord = "expired-record",
        /// This user loses the permissions or the credentials that it needs.
        Lockout = "lockout",
        /// Brokers or controllers lose the permissions or the credentials that they need.
        BrokerLockout = "broker-lockout",
        /// An unclean election picks a replica that is behind another running one.
        ErasesLog = "erases-log",
        /// New replicas do not fit on a disk.
        DiskSpace = "disk-space",
        /// A reassignment plan removes replicas that were added after it was written.
        OutdatedPlan = "outdated-plan",
        /// The controller rejects a reassignment, or it gives up the only in-sync replicas.
        ImpossibleMove = "impossible-move",
        /// A transaction to abort is not known to hang.
        LiveTransaction = "live-transaction",
        /// A broker to unregister is running, or has no registration in KRaft.
        LiveBroker = "live-broker",
        /// The remaining voters have no working majority.
        LostMajority = "lost-majority",
        /// An undo replaces values that were changed later.
        ChangedSince = "changed-since",
        /// Records are lost for a reason that neither the command line nor a file states.
        UnstatedLoss = "unstated-loss",
    }

    /// Returns the id that `--unsafe` takes.
    pub fn id;
}

impl Mistake {
    /// Returns true for a wrong name or value, as opposed to harm that depends on the state of the cluster. Kafka's
    /// scripts accept such input, and an undo restores it.
    pub fn is_wrong_input(self) -> bool {
        match self {
            Self::AclCannotMatch
            | Self::PrincipalAsUser
            | Self::UnknownConfig
            | Self::UnlikelyName
            | Self::SystemTopic
            | Self::UnknownGroup
            | Self::BeyondLogEnd
            | Self::FutureTime
            | Self::MisreadInput
            | Self::MissingSchema
            | Self::UncommittedRecord
            | Self::MisplacedKey
            | Self::ExpiredRecord => true,
            // Kafka's script rejects this too.
            Self::UnknownQuota => false,
            Self::Lockout
            | Self::BrokerLockout
            | Self::ErasesLog
            | Self::DiskSpace
            | Self::OutdatedPlan
            | Self::ImpossibleMove
            | Self::LiveTransaction
            | Self::LiveBroker
            | Self::LostMajority
            | Self::ChangedSince
            | Self::UnstatedLoss => false,
        }
    }
}

impl std::str::FromStr for Mistake {
    type Err = String;

    /// Parses an id.
    fn from_str(text: &str) -> Result<Self, String> {
        let found = Self::ALL.into_iter().find(|mistake| mistake.id() == text);
        found.ok_or_else(|| format!("use one of: {}", Self::ALL.map(Self::id).join(", ")))
    }
}

/// Mistakes that do not stop a change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Overrides {
    /// Every mistake stops it.
    #[default]
    None,
    /// Those of `--unsafe=ID`.
    Named(Vec<Mistake>),
    /// All, as with `--unsafe` alone.
    All,
}

impl Overrides {
    /// Returns true if this mistake does not stop a change.
    pub fn contains(&self, mistake: Mistake) -> bool {
        match self {
            Self::None => false,
            Self::Named(named) => named.contains(&mistake),
            Self::All => true,
        }
    }

    /// Returns the option with these overrides, or `None` if there are none.
    pub fn option(&self) -> Option<String> {
        match self {
            Self::None => None,
            Self::Named(named) => {
                let ids: Vec<&str> = named.iter().map(|mistake| mistake.id()).collect();
                Some(format!("--unsafe={}", ids.join(",")))
            }
            Self::All => Some("--unsafe".to_owned()),
        }
    }
}
