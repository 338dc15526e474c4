//! Releases of Confluent Platform, and the settings that Confluent Server needs for a migration.
//!
//! They follow public descriptions of its migration. No test runs Confluent Platform.

use kr_kafka::image::split_reference;
use kr_kafka::properties::Properties;
use kr_kafka::release::Release;

use super::draft::Draft;

/// Setting without which Confluent Server does not start in migration mode.
pub(crate) const LINK_METADATA: &str = "confluent.cluster.link.metadata.topic.enable";
/// Setting with the sources of access rules.
pub(crate) const RULE_PROVIDERS: &str = "confluent.authorizer.access.rule.providers";
/// Provider that reads ACLs from ZooKeeper. It is the default.
pub(crate) const ZK_ACL: &str = "ZK_ACL";
/// Authorizer of Confluent Server in both modes.
pub(crate) const SERVER_AUTHORIZER: &str = "io.confluent.kafka.security.authorizer.ConfluentServerAuthorizer";

/// Returns the release of Apache Kafka that a release of Confluent Platform is based on, or `None` for any other. Their
/// patch numbers are independent, so only the line is exact.
pub fn apache_release(release: Release) -> Option<Release> {
    let (major, minor) = match release.line() {
        (5, minor) => (2, minor),
        (6, minor @ ..=2) => (2, minor + 6),
        (major @ (7 | 8), minor) => (major - 4, minor),
        _ => return None,
    };
    Some(Release { major, minor, ..release })
}

/// Returns true if a node runs the image of the community edition, which migrates as Apache Kafka does.
pub(crate) fn has_community_image(node: &Properties) -> bool {
    image_name(node) == Some("cp-kafka")
}

fn image_name(node: &Properties) -> Option<&str> {
    split_reference(node.image()?).map(|(_, name, _)| name)
}

/// Returns true if a node has the image or settings of Confluent Server. The community edition has `confluent.support.*` too.
pub(crate) fn is_server(node: &Properties) -> bool {
    image_name(node) == Some("cp-server")
        || node.entries().any(|(key, value)| {
            key.starts_with("confluent.") && !key.starts_with("confluent.support.")
                || value.trim() == SERVER_AUTHORIZER
        })
}

/// Adds the settings for migration mode.
pub(super) fn enable_migration(draft: &mut Draft) {
    const METADATA_SERVICE: &str = "confluent.metadata.bootstrap.servers";
    draft.set(LINK_METADATA, "true", "Confluent Server does not start in migration mode without it");
    let node = &draft.properties;
    if node.is_controller()
        && node.list(RULE_PROVIDERS).contains(&"CONFLUENT")
        && node.get(METADATA_SERVICE).is_none()
    {
        draft.require(
            Some(METADATA_SERVICE),
            format!("{METADATA_SERVICE} and its credentials, to read the role bindings"),
        );
    }
}

/// Makes the authorizer read ACLs from the metadata log.
pub(super) fn use_kraft_acls(draft: &mut Draft) {
    let default = (draft.get("authorizer.class.name") == Some(SERVER_AUTHORIZER)).then_some(ZK_ACL);
    if let Some(providers) =
        draft.get(RULE_PROVIDERS).or(default).map(|list| list.replace(ZK_ACL, "KRAFT_ACL"))
    {
        draft.set(RULE_PROVIDERS, &providers, "ZK_ACL uses ZooKeeper, KRAFT_ACL uses the metadata log");
    }
}
