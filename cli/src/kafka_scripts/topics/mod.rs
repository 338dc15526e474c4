//! `kafka-topics`: lists, creates, describes, grows and deletes topics.
//!
//! As in Kafka, `--topic` is a regular expression except with `--create`.

mod describe;

use std::sync::Arc;

use kr_client::ErrorClass;
use kr_client::admin::ConfigTarget;
use kr_client::cluster_view::Topic;
use kr_ops::topic::pattern::NamePattern;
use kr_text::causes::with_causes;

use super::call::{Call, ScriptError, words};
use crate::commands::topic::create::TopicCreateRow;
use crate::context::warnings::warn_without_controller;
use crate::error::CliError;

pub(super) const OPTIONS: &str = "bootstrap-server= command-config= zookeeper= list create describe alter delete \
    topic= topic-id= partitions= replication-factor= replica-assignment= config= if-not-exists if-exists exclude-internal \
    topics-with-overrides under-replicated-partitions unavailable-partitions under-min-isr-partitions at-min-isr-partitions \
    yes y dry-run";

/// First line of Kafka's output if the name of a new topic has a period or an underscore.
const COLLISION_WARNING: &str = "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') \
    could collide. To avoid issues it is best to use either, but not both.";

/// Runs `kafka-topics`.
pub(super) async fn run(call: &mut Call) -> Result<(), ScriptError> {
    let action =
        ["list", "create", "describe", "alter", "delete"].into_iter().find(|name| call.options.flag(name));
    let outcome = match action {
        Some("list") => list(call).await,
        Some("create") => create(call).await,
        Some("describe") => describe::run(call).await,
        Some("alter") => alter(call).await,
        Some(_) => delete(call).await,
        None => Err(call.options.missing("--list, --create, --describe, --alter or --delete").into()),
    };
    // Scripts search standard output for this line, or for `already exists` in it.
    let message = match &outcome {
        Err(ScriptError::Reported(message)) => message.clone(),
        Err(ScriptError::Unreported(error)) if error.kind == kr_ops::error::Kind::Failed => {
            with_causes(error)
        }
        _ => return outcome,
    };
    call.print(&format!("Error while executing topic command : {}", kr_text::escape::escape(&message)))?;
    outcome
}

/// Returns the topics that match a value of `--topic`, in which a comma separates alternatives.
async fn matching_topics(
    call: &mut Call,
    pattern: Option<&str>,
    has_internal: bool,
) -> Result<Vec<Arc<Topic>>, ScriptError> {
    let pattern = pattern.map(|text| text.trim_matches(['"', '\'']).replace(',', "|").replace(' ', ""));
    let pattern = pattern.map(|regex| NamePattern::read(&regex, true, false)).transpose()?;
    let client = call.context.client().await?;
    let mut topics = match &pattern {
        None => client.list_shared_topics().await?,
        Some(pattern) => {
            let listed = client.list_topics_for(&[pattern.scope()]).await?.into_iter();
            listed.filter(|topic| pattern.matches(&topic.name)).map(Arc::new).collect()
        }
    };
    topics.retain(|topic| has_internal || !topic.is_internal);
    warn_without_controller(&client, &mut call.context).await;
    call.context.print_incomplete();
    Ok(topics)
}

/// Like [`matching_topics`], and returns their names.
pub(super) async fn matching(
    call: &mut Call,
    pattern: Option<&str>,
    has_internal: bool,
) -> Result<Vec<String>, ScriptError> {
    Ok(matching_topics(call, pattern, has_internal).await?.iter().map(|topic| topic.name.clone()).collect())
}

/// Connects, and returns the topics of `--topic`, or the one of `--topic-id`. It is an error if there is none, except with
/// `--if-exists`.
async fn existing(
    call: &mut Call,
    pattern: Option<&str>,
    id: Option<&str>,
) -> Result<Vec<Arc<Topic>>, ScriptError> {
    let is_optional = call.options.flag("if-exists");
    let has_internal = !call.options.flag("exclude-internal");
    call.connect().await?;

    // As in Kafka, the id takes precedence over the name.
    let mut topics = matching_topics(call, pattern.filter(|_| id.is_none()), has_internal).await?;
    topics.retain(|topic| id.is_none_or(|id| topic.id.is_some_and(|own| own.to_string() == id)));
    let wanted = id.map(|id| format!("id '{id}'")).or(pattern.map(|pattern| format!("'{pattern}'")));
    match wanted {
        Some(wanted) if topics.is_empty() && !is_optional => {
            Err(CliError::failed(format!("topic {wanted} does not exist")).into())
        }
        _ => Ok(topics),
    }
}

async fn list(call: &mut Call) -> Result<(), ScriptError> {
    let pattern = call.options.value("topic")?;
    let has_internal = !call.options.flag("exclude-internal");
    call.connect().await?;
    let names = matching(call, pattern.as_deref(), has_internal).await?;
    call.print(&names.join("\n"))
}

async fn create(call: &mut Call) -> Result<(), ScriptError> {
    let options = &mut call.options;
    let name = options.required("topic")?;
    let mut line = vec!["topic".to_owned(), "create".to_owned()];
    for option in ["partitions", "replication-factor"] {
        match options.number(option)? {
            None | Some(-1) => {}
            Some(count @ 1..) => line.push(format!("--{option}={count}")),
            // Kafka's tool reports this like an error of the cluster.
            Some(_) => return Err(CliError::failed(format!("--{option} must be at least 1")).into()),
        }
    }
    line.extend(
        options.value("replica-assignment")?.map(|brokers| format!("--assign={}", brokers.replace(' ', ""))),
    );
    line.extend(options.values("config").iter().map(|entry| format!("--config-entry={entry}")));
    line.extend(options.flag("if-not-exists").then(|| "--if-not-exists".to_owned()));
    line.extend(["--".to_owned(), name.clone()]);
    call.connect().await?;

    if name.contains(['.', '_']) {
        call.print(COLLISION_WARNING)?;
    }
    let created: Vec<TopicCreateRow> = call.changed_items(&words(&line)).await?;
    if created.iter().any(|topic| !topic.existed) {
        call.print(&format!("Created topic {name}."))
    } else {
        Ok(())
    }
}

async fn alter(call: &mut Call) -> Result<(), ScriptError> {
    if call.options.has("config") {
        return Err(CliError::usage("--config cannot be used with --alter")
            .hint("to alter the configs of a topic, use kafka-configs --alter --topic TOPIC --add-config KEY=VALUE")
            .into());
    }

    let pattern = call.options.required("topic")?;
    let count = call.options.number("partitions")?;
    let count = count.ok_or_else(|| call.options.missing("--partitions"))?.to_string();
    let topics = existing(call, Some(&pattern), None).await?;
    // Each topic would be reviewed alone, so that a refusal could leave half of the change.
    if topics.len() > 1 && !call.is_link {
        let error = call.options.unsupported("--alter for several topics");
        return Err(error.hint("alter one topic at a time").into());
    }
    for topic in topics {
        call.change(&["topic", "add-partitions", "--", &topic.name, &count]).await?;
    }
    Ok(())
}

async fn delete(call: &mut Call) -> Result<(), ScriptError> {
    let pattern = call.options.required("topic")?;
    let topics = existing(call, Some(&pattern), None).await?;
    if topics.is_empty() {
        return Ok(());
    }
    let names = topics.iter().map(|topic| topic.name.as_str());
    call.change(&Vec::from_iter(["topic", "delete", "--"].into_iter().chain(names))).await
}

/// Creates a missing topic if the brokers are known to do that for Kafka's clients. Otherwise, the command that uses the
/// topic says what is wrong with it.
pub(super) async fn create_if_missing(call: &mut Call, topic: &str) -> Result<(), ScriptError> {
    let client = call.context.client().await?;
    let described = client.describe_topics(&[topic]).await?;
    let is_missing =
        described.into_iter().any(|(_, found)| found.is_err_and(|error| error.unknown_resource().is_some()));
    let Some(broker) = client.view().brokers().next().map(|broker| broker.id).filter(|_| is_missing) else {
        return Ok(());
    };
    let configs = match client.describe_configs(&ConfigTarget::Broker(broker)).await {
        Err(error) if error.class() == ErrorClass::Denied => return Ok(()),
        configs => configs?,
    };
    let setting = configs.iter().find(|config| config.name == "auto.create.topics.enable");
    match setting.and_then(|config| config.value.as_deref()) {
        Some("true") => call.change(&["topic", "create", "--if-not-exists", "--", topic]).await,
        _ => Ok(()),
    }
}
