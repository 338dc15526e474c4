//! One-line summaries of requests with their responses. `orders-0@7` is an offset in a partition, and the result follows
//! an arrow. The APIs of producers and consumers have their own summaries. All others list the resources that they name.

use kr_text::count::counted;
use kr_text::list::and_more;
use kr_text::size::human_bytes;
use kr_wire::api::ApiKey;
use serde_json::Value;

use super::items::{MessageItem, items};

/// Maximum number of items of a list that a summary names.
const SHOWN_ITEMS: usize = 4;
/// Maximum number of characters of a summary.
const SUMMARY_MAX_CHARS: usize = 400;

/// Returns the summary of a request. A message that is missing is null.
pub(super) fn summary(api_key: i16, request: &Value, response: &Value) -> String {
    let Ok(api) = ApiKey::try_from(api_key) else { return String::new() };
    if request.is_null() {
        return String::new();
    }

    let subject =
        [labelled("group", &request["group_id"]), labelled("transaction", &request["transactional_id"])];
    let (asked, mut result) = details(api, request, response);
    if response.is_null() || response["error_code"].as_i64().is_some_and(|code| code != 0) {
        result.clear();
    }

    let mut summary = joined([joined(subject, ", "), asked], ", ");
    if !result.is_empty() {
        summary = joined([summary, format!("-> {result}")], " ");
    }
    if let Some(time) = response["throttle_time_ms"].as_i64().filter(|time| *time > 0) {
        summary = joined([summary, format!("throttled for {time} ms")], ", ");
    }
    kr_text::shorten::shorten(&summary, SUMMARY_MAX_CHARS)
}

/// Returns the descriptions of a request and of its result.
fn details(api: ApiKey, request: &Value, response: &Value) -> (String, String) {
    let nothing = String::new;
    match api {
        ApiKey::Produce => (produce(request), offsets(response, "base_offset")),
        ApiKey::Fetch => (offsets(request, "fetch_offset"), fetched(response)),
        ApiKey::ShareFetch => (acknowledged(request), fetched(response)),
        ApiKey::ShareAcknowledge => (acknowledged(request), nothing()),
        ApiKey::ListOffsets => (listed(request, wanted_offset), offsets(response, "offset")),
        ApiKey::Metadata => match request["topics"].as_array() {
            None => ("all topics".to_owned(), counted(length(&response["topics"]), "topic")),
            Some(topics) if topics.is_empty() => {
                ("no topics".to_owned(), counted(length(&response["brokers"]), "broker"))
            }
            Some(_) => (resources(request), nothing()),
        },
        ApiKey::OffsetCommit | ApiKey::TxnOffsetCommit => (offsets(request, "committed_offset"), nothing()),
        ApiKey::OffsetFetch => {
            let groups = request["groups"].as_array().into_iter().flatten();
            let committed = offsets(response, "committed_offset");
            let committed = if committed.is_empty() { "no committed offsets".to_owned() } else { committed };
            (list(groups.map(|group| labelled("group", &group["group_id"]))), committed)
        }
        ApiKey::FindCoordinator => {
            let node = |item: &MessageItem<'_>| {
                let is_coordinator = item.number("error_code") == Some(0);
                if is_coordinator { item.number("node_id").map(|id| format!("node {id}")) } else { None }
            };
            (resources(request), listed(response, node))
        }
        ApiKey::JoinGroup => join(request, response),
        ApiKey::SyncGroup => {
            (labelled("generation", &request["generation_id"]), assigned(&response["assignment"]))
        }
        ApiKey::Heartbeat => (labelled("generation", &request["generation_id"]), nothing()),
        ApiKey::LeaveGroup => (labelled("reason:", &request["members"][0]["reason"]), nothing()),
        ApiKey::ConsumerGroupHeartbeat | ApiKey::ShareGroupHeartbeat | ApiKey::StreamsGroupHeartbeat => {
            heartbeat(request, response)
        }
        ApiKey::InitProducerId => (nothing(), producer(response)),
        ApiKey::EndTxn => {
            ((if request["committed"] == true { "commit" } else { "abort" }).to_owned(), nothing())
        }
        ApiKey::ApiVersions => (
            joined(
                [plain(&request["client_software_name"]), plain(&request["client_software_version"])],
                " ",
            ),
            nothing(),
        ),
        ApiKey::DescribeConfigs | ApiKey::AlterConfigs | ApiKey::IncrementalAlterConfigs => {
            (listed(request, config), nothing())
        }
        ApiKey::SaslHandshake => (plain(&request["mechanism"]), nothing()),
        _ => (resources(request), nothing()),
    }
}

fn produce(request: &Value) -> String {
    let all = items(request);
    let partitions: Vec<_> =
        all.iter().filter_map(|item| Some((item.label()?, item.fields.get("records")?))).collect();
    let total =
        |field: &str| partitions.iter().filter_map(|(_, records)| records[field].as_u64()).sum::<u64>();
    let names = list(partitions.iter().map(|(label, _)| label.clone()));
    let records =
        format!("{} ({}) to {names}", counted(total("count"), "record"), human_bytes(total("bytes")));
    let acks =
        if request["acks"] == -1 { "acks=all".to_owned() } else { format!("acks={}", request["acks"]) };
    // A retry repeats its sequence number.
    let sequence = match partitions.as_slice() {
        [(_, records)] if records["batches"][0]["producer_id"].is_i64() => {
            labelled("sequence", &records["batches"][0]["base_sequence"])
        }
        _ => String::new(),
    };
    joined([records, acks, sequence], ", ")
}

fn fetched(response: &Value) -> String {
    let records = listed(response, |item| {
        let records = item.fields.get("records")?;
        let first = records["batches"][0]["base_offset"].as_i64()?;
        Some(format!("{} from {}@{first}", counted(records["count"].as_u64()?, "record"), item.label()?))
    });
    // The records of the metadata log are hidden, so their number is unknown.
    let is_hidden = || items(response).iter().any(|item| item.text("records").is_some());
    if records.is_empty() && !is_hidden() { "no records".to_owned() } else { records }
}

fn acknowledged(request: &Value) -> String {
    listed(request, |item| {
        let batches = item.fields.get("acknowledgement_batches")?.as_array()?;
        let first = &batches.first()?["first_offset"];
        let last = &batches.last()?["last_offset"];
        Some(format!("acknowledges {}@{first}-{last}", item.label()?))
    })
}

fn wanted_offset(item: &MessageItem<'_>) -> Option<String> {
    let wanted = match item.number("timestamp")? {
        -1 => "latest".to_owned(),
        -2 => "earliest".to_owned(),
        time => format!("at time {time}"),
    };
    Some(format!("{} {wanted}", item.label()?))
}

/// Describes a resource of a request about configs, or one of its changes.
fn config(item: &MessageItem<'_>) -> Option<String> {
    let Some(resource_type) = item.number("resource_type") else {
        let name = item.text("name")?;
        return Some(item.text("value").map_or_else(|| name.to_owned(), |value| format!("{name}={value}")));
    };
    let kind = match resource_type {
        2 => "topic",
        4 => "broker",
        8 => "logger",
        16 => "client-metrics",
        32 => "group",
        _ => "unknown",
    };
    Some(format!("{kind}/{}", item.text("resource_name").unwrap_or("default")))
}

fn join(request: &Value, response: &Value) -> (String, String) {
    let new = if request["member_id"] == "" { "new member" } else { "" };
    let topics = texts(&request["protocols"][0]["metadata"]["topics"]);
    let asked = [new.to_owned(), prefixed("subscribes to", topics), labelled("reason:", &request["reason"])];
    let members = length(&response["members"]);
    let leader =
        if members > 0 { format!("leader of {}", counted(members, "member")) } else { String::new() };
    let result =
        [labelled("generation", &response["generation_id"]), plain(&response["protocol_name"]), leader];
    (joined(asked, ", "), joined(result, ", "))
}

fn heartbeat(request: &Value, response: &Value) -> (String, String) {
    let state = match request["member_epoch"].as_i64() {
        Some(0) => "joins".to_owned(),
        Some(..0) => "leaves".to_owned(),
        _ => labelled("epoch", &request["member_epoch"]),
    };
    let subscription = prefixed("subscribes to", texts(&request["subscribed_topic_names"]));
    let is_new_epoch = response["member_epoch"] != request["member_epoch"];
    let epoch = if is_new_epoch { labelled("epoch", &response["member_epoch"]) } else { String::new() };
    (joined([state, subscription], ", "), joined([epoch, assigned(&response["assignment"])], ", "))
}

fn assigned(assignment: &Value) -> String {
    if !assignment.is_object() {
        return String::new();
    }
    let partitions = list(items(assignment).iter().flat_map(partitions_of));
    if partitions.is_empty() { "no partitions".to_owned() } else { partitions }
}

/// Returns the partitions of an item that has a list of their numbers.
fn partitions_of(item: &MessageItem<'_>) -> Vec<String> {
    let indexes = item.fields.get("partitions").and_then(Value::as_array).into_iter().flatten();
    indexes.filter_map(|index| Some(format!("{}-{}", item.name?, index.as_i64()?))).collect()
}

fn producer(response: &Value) -> String {
    joined(
        [labelled("producer", &response["producer_id"]), labelled("epoch", &response["producer_epoch"])],
        ", ",
    )
}

/// Lists the resources that a request names in its lists.
fn resources(request: &Value) -> String {
    let mut names = Vec::new();
    for item in items(request).iter().filter(|item| item.depth <= 1) {
        let partitions = partitions_of(item);
        if item.depth == 0 {
            names.extend(item.text("key").map(str::to_owned));
            let lists = item.fields.values().filter_map(Value::as_array);
            names.extend(lists.flatten().filter_map(Value::as_str).map(str::to_owned));
        } else if partitions.is_empty() {
            names.extend(item.label());
        }
        names.extend(partitions);
    }
    names.dedup();
    list(names)
}

/// Lists the partitions that have an offset in this field.
fn offsets(message: &Value, field: &str) -> String {
    listed(message, |item| {
        Some(format!("{}@{}", item.label()?, item.number(field).filter(|offset| *offset >= 0)?))
    })
}

fn listed(message: &Value, describe: impl Fn(&MessageItem<'_>) -> Option<String>) -> String {
    list(items(message).iter().filter_map(describe))
}

fn list(texts: impl IntoIterator<Item = String>) -> String {
    let mut texts = texts.into_iter();
    let shown = joined(texts.by_ref().take(SHOWN_ITEMS), ", ");
    and_more(&shown, texts.count())
}

fn texts(array: &Value) -> String {
    list(array.as_array().into_iter().flatten().map(plain))
}

fn length(array: &Value) -> usize {
    array.as_array().map_or(0, Vec::len)
}

/// Returns a text or a number without quotes. Other values are empty.
fn plain(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Number(number) => number.to_string(),
        _ => String::new(),
    }
}

fn labelled(label: &str, value: &Value) -> String {
    prefixed(label, plain(value))
}

fn prefixed(label: &str, text: String) -> String {
    if text.is_empty() { text } else { format!("{label} {text}") }
}

/// Joins the parts that are not empty.
fn joined(parts: impl IntoIterator<Item = String>, separator: &str) -> String {
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(separator)
}
