//! ACLs and their evaluation by the rules of Kafka's StandardAuthorizer.

mod host;
mod index;
mod learn;
mod mistakes;
mod next_run;
mod types;

pub use host::address_in_acls;
pub use index::{AclIndex, AclQuestion, AclVerdict, preceding_check};
pub use learn::{LEARNED_FILE, LEARNING_AUTHORIZER, decode_accesses, encode_access, minimized};
pub use mistakes::resembles_user_type;
pub use next_run::{NextRun, SimilarNames, for_next_run};
pub use types::{
    Acl, AclOperation, CLUSTER_NAME, FILTER_ANY, FILTER_MATCH, PatternType, Permission, ResourceType,
};

/// End of the names that a client asks for only to find out whether resources are hidden from it.
pub const VISIBILITY_PROBE: &str = "0-kr-visibility-check";
