//! Removes members of classic groups (KIP-345, KIP-571). The protocols of consumer groups and share groups have no such
//! request.

use kafka_protocol::messages::leave_group_request::MemberIdentity;
use kafka_protocol::messages::{GroupId, LeaveGroupRequest};
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;

use super::super::{check_code, wire_text};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;

/// First version that supports several members and static members (KIP-345).
const MANY_MEMBERS: i16 = 3;

/// First version that contains a reason (KIP-800).
const WITH_REASON: i16 = 5;

/// Identification of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MemberName {
    /// Its member id.
    Member(String),
    /// Its `group.instance.id`.
    Instance(String),
}

impl std::fmt::Display for MemberName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Member(id) => write!(f, "member \"{id}\""),
            Self::Instance(id) => write!(f, "static member \"{id}\""),
        }
    }
}

/// Member with the result of its removal.
pub type RemovedMember = (MemberName, Result<(), Error>);

impl Client {
    /// Removes members from a classic group. The result contains every member. They may join again.
    ///
    /// UNKNOWN_MEMBER_ID means that the member does not exist. Clusters older than 2.4 cannot remove static members,
    /// and return UNSUPPORTED_VERSION for all of them.
    pub async fn remove_members(
        &self,
        id: &str,
        members: &[MemberName],
        reason: &str,
    ) -> Result<Vec<RemovedMember>, Error> {
        let what = format!("remove members of group \"{id}\"");
        let versions = self.node_versions(Route::Coordinator(id)).await?;
        let range = versions.range(<LeaveGroupRequest as crate::calls::Call>::KEY);
        if range.is_some_and(|(_, max)| max < MANY_MEMBERS) {
            return self.remove_one_by_one(id, members).await;
        }

        let build = |version| {
            let member = |member: &MemberName| {
                let identity = MemberIdentity::default()
                    .with_group_instance_id(None)
                    .with_reason((version >= WITH_REASON).then(|| wire_text(reason)));
                match member {
                    MemberName::Member(id) => identity.with_member_id(wire_text(id)),
                    MemberName::Instance(id) => identity.with_group_instance_id(Some(wire_text(id))),
                }
            };
            LeaveGroupRequest::default()
                .with_group_id(GroupId(wire_text(id)))
                .with_members(members.iter().map(member).collect())
        };
        let answer = self.ask(Route::Coordinator(id), &what, build).await?;

        let result = |name: &MemberName| {
            let answered = answer.response.members.iter().find(|member| match name {
                MemberName::Member(id) => member.member_id.as_str() == id,
                MemberName::Instance(id) => {
                    member.group_instance_id.as_ref().is_some_and(|instance| instance.as_str() == id)
                }
            });
            let code = answered.map_or(ErrorCode::UNKNOWN_SERVER_ERROR.0, |member| member.error_code);
            (
                name.clone(),
                check_code(ApiKey::LeaveGroup, format!("remove {name} of group \"{id}\""), code, None),
            )
        };
        Ok(members.iter().map(result).collect())
    }

    /// Removes each member with a separate request, for versions that support only one member id.
    async fn remove_one_by_one(&self, id: &str, members: &[MemberName]) -> Result<Vec<RemovedMember>, Error> {
        let mut removed = Vec::new();
        for name in members {
            let what = format!("remove {name} of group \"{id}\"");
            let outcome = match name {
                MemberName::Instance(_) => {
                    let words = "the brokers are too old to remove static members";
                    Err(Error::broker(what, ErrorCode::UNSUPPORTED_VERSION, Some(words)))
                }
                MemberName::Member(member) => {
                    let build = |_| {
                        LeaveGroupRequest::default()
                            .with_group_id(GroupId(wire_text(id)))
                            .with_member_id(wire_text(member))
                    };
                    self.ask(Route::Coordinator(id), &what, build).await.map(|_| ())
                }
            };
            removed.push((name.clone(), outcome));
        }
        Ok(removed)
    }
}
