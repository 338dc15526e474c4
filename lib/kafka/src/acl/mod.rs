//! ACLs and their evaluation by the rules of Kafka's StandardAuthorizer.

mod host;
mod index;
mod learn;
mod mistakes;
mod types;

pub use host::address_in_acls;
pub use index::{AclIndex, AclQuestion, AclVerdict, preceding_check};
pub use learn::{LEARNED_FILE, LEARNING_AUTHORIZER, decode_accesses, encode_access, for_next_run, minimized};
pub use types::{
    Acl, AclOperation, CLUSTER_NAME, FILTER_ANY, FILTER_MATCH, PatternType, Permission, ResourceType,
};

/// End of the names that a client asks for only to find out whether resources are hidden from it.
pub const VISIBILITY_PROBE: &str = "0-kr-visibility-check";
