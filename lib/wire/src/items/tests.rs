//! Tests of the paths of items, and of requests that are split and merged.

use super::*;
use crate::error_code::ErrorCode;
use crate::messages::{self as m, GroupId, ResponseKind, TopicName};

const DENIED: ErrorCode = ErrorCode::TOPIC_AUTHORIZATION_FAILED;

fn text(path: &[Resource]) -> String {
    let part = |resource: &Resource| match resource {
        Resource::Topic(TopicKey { name: Some(name), .. }) | Resource::Group(name) => name.to_string(),
        Resource::Partition(index) => index.to_string(),
        other => format!("{other:?}"),
    };
    path.iter().map(part).collect::<Vec<_>>().join("/")
}

fn paths(request: &RequestKind, version: i16) -> Vec<String> {
    let mut paths = Vec::new();
    request.visit_items(version, &mut |path| paths.push(text(path)));
    paths
}

/// Returns the path of each result, with `!` if it has an error.
fn results(response: &mut ResponseKind) -> Vec<String> {
    let mut results = Vec::new();
    response.replace_errors(&mut |path, code| {
        results.push(format!("{}{}", text(path), if code.is_ok() { "" } else { "!" }));
        None
    });
    results
}

/// Removes the items with these paths, answers the rest, and returns the merged response.
fn split_and_merge(mut request: RequestKind, version: i16, level: Level, denied: &[&str]) -> ResponseKind {
    let mut check =
        |path: &[Resource]| if denied.contains(&&*text(path)) { Err(DENIED.into()) } else { Ok(()) };
    let rejected = request.take_rejected(version, level, &mut check);
    let mut response = request.refuse_with_items(&ErrorCode::NONE.into(), version);
    response.add_rejected(&rejected);
    response
}

fn offset_delete(topics: &[&'static str]) -> RequestKind {
    use m::offset_delete_request::{OffsetDeleteRequestPartition, OffsetDeleteRequestTopic};
    let partitions = [0, 1].map(|index| OffsetDeleteRequestPartition::default().with_partition_index(index));
    let topic = OffsetDeleteRequestTopic::default().with_partitions(partitions.to_vec());
    let topics = topics.iter().map(|name| topic.clone().with_name(TopicName((*name).into())));
    m::OffsetDeleteRequest::default().with_group_id(GroupId("g".into())).with_topics(topics.collect()).into()
}

#[test]
fn path_of_a_partition_has_its_group_and_topic() {
    assert_eq!(paths(&offset_delete(&["a"]), 0), ["g/a/0", "g/a/1"]);
}

#[test]
fn key_of_an_older_version_is_not_read() {
    let request = RequestKind::from(m::OffsetFetchRequest::default().with_group_id(GroupId("g".into())));
    assert_eq!([7, 8].map(|version| text(&request.own_resources(version))), ["g", ""]);
}

#[test]
fn rejected_entries_return_to_their_positions() {
    let names = ["a", "b", "c", "d", "e"];
    for mask in 0..1 << names.len() {
        let is_denied = |index: usize| mask >> index & 1 == 1;
        let denied: Vec<&str> =
            (0..names.len()).filter(|index| is_denied(*index)).map(|i| names[i]).collect();
        let groups = names.map(|name| GroupId(name.into())).to_vec();
        let request = m::DeleteGroupsRequest::default().with_groups_names(groups).into();
        let expected = names.map(|name| format!("{name}{}", if denied.contains(&name) { "!" } else { "" }));
        assert_eq!(results(&mut split_and_merge(request, 2, Level::Entries, &denied)), expected);
    }
}

#[test]
fn rejected_partitions_join_their_topic() {
    let denied = ["g/a/0", "g/a/1", "g/b/0"];
    let mut response = split_and_merge(offset_delete(&["a", "b"]), 0, Level::Partitions, &denied);
    assert_eq!(results(&mut response), ["a/0!", "a/1!", "b/1", "b/0!"]);
}

#[test]
fn response_that_fails_as_a_whole_gets_no_rejected_items() {
    let mut request = offset_delete(&["a"]);
    let rejected = request.take_rejected(0, Level::Entries, &mut |_| Err(DENIED.into()));
    let mut response = request.refuse(&ErrorCode::NOT_COORDINATOR.into()).expect("it has an error code");
    response.add_rejected(&rejected);
    assert_eq!(
        (response.leading_error(), results(&mut response)),
        (Some(ErrorCode::NOT_COORDINATOR), vec![])
    );
}

#[test]
fn refusal_can_be_encoded_in_every_version() {
    for row in crate::api::rows() {
        let request = RequestKind::blank(ApiKey::try_from(row.key).expect(row.name));
        let Some(response) = request.refuse(&DENIED.into()) else { continue };
        for version in row.min..=row.max {
            let encoded = crate::message::encode_response(1, row.key, version, &response);
            assert!(encoded.is_ok(), "{} v{version}: {encoded:?}", row.name);
        }
    }
}

#[test]
fn items_without_names_or_results_are_not_separate() {
    assert!(offset_delete(&[]).has_separate_items(0));
    assert!(!RequestKind::from(m::CreateAclsRequest::default()).has_separate_items(3));
    assert!(!RequestKind::from(m::HeartbeatRequest::default()).has_separate_items(4));
    let find = RequestKind::from(m::FindCoordinatorRequest::default());
    assert_eq!([3, 4].map(|version| find.has_separate_items(version)), [false, true]);
}
