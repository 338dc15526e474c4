//! The handle of a Connect cluster, with the requests about its connectors.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_client::Options;
use kr_client::safety::Guard;
use kr_client::undo::TargetState;
use kr_http::{Call, Error, ErrorKind, Method, ServerProbe, TimeLimit, Transport, segment};
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::config::{Config, check_key_count};
use crate::connector::{Connector, Expanded, Info, Summary};
use crate::rest::API;

/// Path of all connectors with their configs and states (KIP-465).
const EXPANDED_LIST: &str = "/connectors?expand=status&expand=info";

/// Number of connectors up to which a request for each is cheaper than the list of all.
const BY_NAME_MAX: usize = 20;

/// Maximum number of offsets of a connector. Each needs about 1 kB, and a reset keeps copies for the journal.
const OFFSETS_MAX: usize = 80_000;

/// Client of the workers of one Connect cluster. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Connect {
    transport: Arc<Transport>,
    /// Maximum time of a call, if it is shorter than the timeout of the options.
    longest: Option<Duration>,
}

/// Identity of a worker.
#[derive(Clone, Debug, Deserialize)]
pub struct Worker {
    /// Release of Kafka.
    pub version: String,
    /// Id of the Kafka cluster in which the workers store their state.
    pub kafka_cluster_id: Option<String>,
}

impl Worker {
    /// Returns the id of the worker's Kafka cluster, if it is known to be another one than this.
    pub fn other_cluster(&self, cluster_id: Option<&str>) -> Option<&str> {
        self.kafka_cluster_id.as_deref().filter(|own| cluster_id.is_some_and(|id| id != *own))
    }
}

/// Entry of the list of all connectors. Its config and traces are dropped while the list is parsed.
#[derive(Deserialize)]
#[serde(from = "Expanded")]
struct Listed(Summary);

impl From<Expanded> for Listed {
    fn from(expanded: Expanded) -> Self {
        Self(Connector::new(expanded.name(), expanded).summary())
    }
}

fn path(name: &str, rest: &str) -> String {
    format!("/connectors/{}{rest}", segment(name))
}

/// Turns the error for a missing object into `None`.
fn found<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(error) if error.is_not_found() => Ok(None),
        result => result.map(Some),
    }
}

/// Adds the release that a request needs to the error of a worker that does not know it.
fn since(release: &'static str) -> impl Fn(Error) -> Error {
    move |error| {
        if error.is_unsupported() {
            error.with_hint(format!("this needs workers of Kafka {release} or newer"))
        } else {
            error
        }
    }
}

/// Parses a list of offsets, which is counted first.
fn parse_offsets(list: &str) -> Result<Vec<Value>, Error> {
    let invalid =
        |_: serde_json::Error| Error::new(ErrorKind::InvalidResponse, "the response has no valid list");
    let count = serde_json::from_str::<Vec<IgnoredAny>>(list).map_err(invalid)?.len();
    if count > OFFSETS_MAX {
        let message = format!("it has {count} offsets, and the limit is {OFFSETS_MAX}");
        return Err(Error::new(ErrorKind::InvalidContent, message)
            .with_hint("use the path /connectors/NAME/offsets of the worker's API"));
    }
    serde_json::from_str(list).map_err(invalid)
}

impl Connect {
    /// Creates the client of the workers in these options, or returns `None` if they name none. It does not connect.
    pub fn new(options: &Options) -> Result<Option<Self>, Error> {
        if options.connect.urls.is_empty() {
            return Ok(None);
        }
        Ok(Some(Self { transport: Arc::new(Transport::new(&API, options)?), longest: None }))
    }

    /// Returns a client whose calls take at most this long, unless the user has set a long timeout.
    #[must_use]
    pub fn within(&self, longest: Duration) -> Self {
        Self { longest: Some(longest), ..self.clone() }
    }

    /// Returns the URLs without their logins.
    pub fn urls(&self) -> Vec<String> {
        self.transport.urls()
    }

    /// Returns the safety rules that all changes must pass.
    pub fn guard(&self) -> &Guard {
        self.transport.guard()
    }

    pub(crate) fn time_limit(&self) -> TimeLimit {
        self.longest
            .map_or_else(|| self.transport.time_limit(), |longest| self.transport.time_limit_within(longest))
    }

    pub(crate) async fn call<T: DeserializeOwned>(&self, call: Call, action: &str) -> Result<T, Error> {
        self.transport.call(call, action, self.time_limit()).await
    }

    async fn change(&self, call: Call, action: &str) -> Result<(), Error> {
        self.call::<IgnoredAny>(call, action).await.map(drop)
    }

    /// Asks a worker for its identity. It answers even if it cannot join its group.
    pub async fn worker(&self) -> Result<Worker, Error> {
        self.call(Call::get("/".to_owned()), "identify the worker").await
    }

    /// Asks each worker for its identity, without retries.
    pub async fn probe(&self) -> Vec<ServerProbe> {
        let describe = |worker: Worker| format!("runs Kafka {}, and answers", worker.version);
        self.transport.probe("/", "identify the worker", describe).await
    }

    /// Lists the names of all connectors.
    pub async fn names(&self) -> Result<Vec<String>, Error> {
        self.call(Call::get("/connectors".to_owned()), "list the connectors").await
    }

    /// Lists all connectors by name. That takes one request, unless their traces exceed the limit of a response.
    pub async fn list(&self) -> Result<Vec<Summary>, Error> {
        let call = Call::get(EXPANDED_LIST.to_owned()).awaiting_start();
        let listed: BTreeMap<String, Listed> = match self.call(call, "list the connectors").await {
            Err(error) if error.kind() == ErrorKind::InvalidContent => return self.list_one_by_one().await,
            result => result?,
        };
        Ok(listed.into_iter().map(|(name, Listed(summary))| Summary { name, ..summary }).collect())
    }

    async fn list_one_by_one(&self) -> Result<Vec<Summary>, Error> {
        let limit = self.time_limit();
        let mut names = self.names().await?;
        names.sort_unstable();

        let mut summaries = Vec::new();
        for name in names {
            summaries.extend(self.read(&name, limit).await?.map(|connector| connector.summary()));
        }
        Ok(summaries)
    }

    /// Returns those of the named connectors that exist.
    pub async fn list_named(&self, names: &BTreeSet<&str>) -> Result<Vec<Summary>, Error> {
        if names.len() > BY_NAME_MAX {
            let mut summaries = self.list().await?;
            summaries.retain(|summary| names.contains(summary.name.as_str()));
            return Ok(summaries);
        }

        let mut summaries = Vec::new();
        for name in names {
            let Some(mut connector) = self.read(name, self.time_limit()).await? else { continue };
            // A summary has no config, so a failing plugin need not block a pause or a restart.
            if let Err(error) = self.learn_password_keys(&mut connector.config).await
                && error.is_unanswered()
            {
                return Err(error);
            }
            summaries.push(connector.summary());
        }
        Ok(summaries)
    }

    /// Like [`Connect::list`], with the keys of each config that mention topics, and their values.
    pub async fn list_with_topic_settings(&self) -> Result<Vec<(Summary, BTreeMap<String, String>)>, Error> {
        let listed: BTreeMap<String, Expanded> =
            self.call(Call::get(EXPANDED_LIST.to_owned()), "list the connectors").await?;

        let mut connectors = Vec::new();
        for (name, expanded) in listed {
            let connector = Connector::new(name, expanded);
            let mut settings = connector.config.masked();
            settings.retain(|key, _| key.to_ascii_lowercase().contains("topic"));
            connectors.push((connector.summary(), settings));
        }
        Ok(connectors)
    }

    /// Reads the config and the status of a connector, without the declarations of its plugin.
    async fn read(&self, name: &str, limit: TimeLimit) -> Result<Option<Connector>, Error> {
        let action = format!("describe connector \"{name}\"");
        let call = Call::get(path(name, "")).awaiting_start();
        let Some(info) = found(self.transport.call::<Info>(call, &action, limit).await)? else {
            return Ok(None);
        };
        check_key_count(info.config.len())
            .map_err(|reason| Error::new(ErrorKind::InvalidContent, reason).during(&action))?;

        let call = Call::get(path(name, "/status")).awaiting_start();
        let status = found(self.transport.call(call, &action, limit).await)?;
        Ok(Some(Connector::new(name.to_owned(), Expanded { info: Some(info), status })))
    }

    /// Returns a connector, or `None` if it does not exist.
    pub async fn find(&self, name: &str) -> Result<Option<Connector>, Error> {
        let Some(mut connector) = self.read(name, self.time_limit()).await? else { return Ok(None) };
        self.learn_password_keys(&mut connector.config).await?;
        Ok(Some(connector))
    }

    /// Returns a connector that must exist.
    pub async fn connector(&self, name: &str) -> Result<Connector, Error> {
        self.find(name).await?.ok_or_else(|| Self::missing(name))
    }

    /// Returns the error for a connector that does not exist.
    pub fn missing(name: &str) -> Error {
        let is_task = name.rsplit_once('/').is_some_and(|(_, number)| number.parse::<u32>().is_ok());
        let hint = if name.contains('*') {
            "only `kr connect list PATTERN -o name` takes a pattern; pipe its names to this command, with - as the name"
        } else if is_task {
            "name the connector without its task; `kr connect restart` restarts only the tasks that have failed"
        } else {
            "list the connectors with `kr connect list`"
        };
        Error::new(ErrorKind::Rejected(kr_http::NOT_FOUND), format!("there is no connector \"{name}\""))
            .with_hint(hint)
    }

    /// Returns the topics that a connector has used. Workers can be set not to track them.
    pub async fn topics(&self, name: &str) -> Result<Vec<String>, Error> {
        #[derive(Deserialize)]
        struct Topics {
            topics: Vec<String>,
        }
        let answer: BTreeMap<String, Topics> =
            self.call(Call::get(path(name, "/topics")), "list its topics").await?;
        let mut topics: Vec<String> = answer.into_values().flat_map(|listed| listed.topics).collect();
        topics.sort_unstable();
        Ok(topics)
    }

    /// Creates a connector. A state other than running needs Kafka 3.7.
    pub async fn create(&self, name: &str, config: &Config, state: TargetState) -> Result<(), Error> {
        let mut body = json!({"name": name, "config": config.exposed()});
        if state != TargetState::Running {
            body["initial_state"] = state.name().to_uppercase().into();
        }
        let call = Call::with_body(Method::POST, "/connectors".to_owned(), &body);
        let created = self.change(call, &format!("create connector \"{name}\"")).await;
        created.map_err(|error| error.map_message(|message| config.mask_in(message)))
    }

    /// Like [`Connect::create`], but on an older worker the connector runs until a second request sets its state.
    pub async fn restore(&self, name: &str, config: &Config, state: TargetState) -> Result<(), Error> {
        match self.create(name, config, state).await {
            Err(error) if error.is_unsupported() && state != TargetState::Running => {
                self.create(name, config, TargetState::Running).await?;
                self.set_state(name, state).await
            }
            created => created,
        }
    }

    /// Replaces the config of a connector, which restarts it.
    pub async fn configure(&self, name: &str, config: &Config) -> Result<(), Error> {
        let call = Call::with_body(Method::PUT, path(name, "/config"), config.exposed());
        let replaced = self.change(call, &format!("update connector \"{name}\"")).await;
        replaced.map_err(|error| error.map_message(|message| config.mask_in(message)))
    }

    /// Restarts a connector and its tasks, or only those of them that have failed.
    pub async fn restart(&self, connector: &Summary, is_only_failed: bool) -> Result<(), Error> {
        let name = &connector.name;
        let action = format!("restart connector \"{name}\"");
        let query = format!("/restart?includeTasks=true&onlyFailed={is_only_failed}");
        let plan: Option<IgnoredAny> =
            self.call(Call::new(Method::POST, path(name, &query)), &action).await?;
        if plan.is_some() {
            return Ok(());
        }

        // Before Kafka 3.0, a worker ignores the parameters, and restarts only the connector itself.
        let tasks =
            (0..).take(connector.tasks).filter(|id| !is_only_failed || connector.failed_tasks.contains(id));
        for id in tasks {
            self.change(Call::new(Method::POST, path(name, &format!("/tasks/{id}/restart"))), &action)
                .await?;
        }
        Ok(())
    }

    /// Pauses, resumes or stops a connector. The workers do that after their answer.
    pub async fn set_state(&self, name: &str, state: TargetState) -> Result<(), Error> {
        let verb = state.verb();
        let call = Call::new(Method::PUT, path(name, &format!("/{verb}")));
        self.change(call, &format!("{verb} connector \"{name}\"")).await.map_err(since("3.5"))
    }

    /// Deletes a connector. Its offsets remain.
    pub async fn delete(&self, name: &str) -> Result<(), Error> {
        self.change(Call::delete(path(name, "")), &format!("delete connector \"{name}\"")).await
    }

    /// Returns the offsets of a connector, as objects with `partition` and `offset`. They may repeat secrets of its config.
    pub async fn offsets(&self, name: &str) -> Result<Vec<Value>, Error> {
        #[derive(Deserialize)]
        struct Offsets {
            offsets: Box<RawValue>,
        }
        let action = format!("list the offsets of connector \"{name}\"");
        let answer: Offsets =
            self.call(Call::get(path(name, "/offsets")), &action).await.map_err(since("3.5"))?;
        parse_offsets(answer.offsets.get()).map_err(|error| error.during(&action))
    }

    /// Removes all offsets of a stopped connector.
    pub async fn reset_offsets(&self, name: &str) -> Result<(), Error> {
        let action = format!("reset the offsets of connector \"{name}\"");
        self.change(Call::delete(path(name, "/offsets")), &action).await.map_err(since("3.6"))
    }

    /// Sets offsets of a stopped connector.
    pub async fn set_offsets(&self, name: &str, offsets: &[Value]) -> Result<(), Error> {
        let call = Call::with_body(Method::PATCH, path(name, "/offsets"), &json!({"offsets": offsets}));
        self.change(call, &format!("set the offsets of connector \"{name}\"")).await.map_err(since("3.6"))
    }
}
