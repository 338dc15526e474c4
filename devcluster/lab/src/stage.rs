//! Cluster on which a scenario plays: prepares it, carries out the actions, and cleans up.
//!
//! On the user's cluster, only the topic that was created here is deleted, and only the faults that were injected here are
//! undone. Actions that can lose records need the handle of a temporary cluster, so they cannot reach the user's.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use kr_client::admin::{ConfigEdit, ConfigTarget, NewTopic};
use kr_client::safety::{Guard, Operation};
use kr_client::{Client, ErrorClass, ErrorCode, Options};
use kr_devcluster::{
    Action, Cluster, ClusterDir, ClusterStatus, Fault, Layout, NodeChange, Profile, Remote, Spec, Target,
    up_temporary,
};
use kr_text::causes::with_causes;
use kr_text::shell::option;
use kr_wire::ids::{NodeId, TopicId};

use crate::cast::{Cast, Role};
use crate::observed::{Outcome, TOPIC};
use crate::placement::{self, NODES};
use crate::scenario::{Scenario, StepAction};

/// Maximum time for a cluster to get ready. With Kafka's timeouts, a restarted broker waits 9 s for its old session.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// Time after which a frozen broker is given up, and another one is asked.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// Time for which [`StepAction::CreateTopic`] tries.
const CREATE_TIMEOUT: Duration = Duration::from_secs(3);
/// Time since its last request for which a producer counts as running.
const RECENT_CLIENTS: Duration = Duration::from_secs(30);

/// Config of the topic, which lets `acks=all` succeed without one broker whatever the default of the cluster is.
const MIN_ISR: (&str, &str) = ("min.insync.replicas", "2");
/// Config that [`StepAction::SetConfig`] sets.
const CHANGED_CONFIG: (&str, &str) = ("retention.ms", "3600000");
/// Topic of [`StepAction::CreateTopic`].
const SECOND_TOPIC: &str = "another";

/// Development cluster that the user has opened.
#[derive(Clone, Debug)]
pub struct UserCluster {
    /// Its directory. A temporary cluster gets one beside it.
    pub directory: ClusterDir,
    /// Options of a client.
    pub client: Options,
    /// Options that select it in `kr` commands, such as `-c dev`. May be empty.
    pub cli_options: String,
}

/// Failure before or after the steps of a scenario.
#[derive(Debug, thiserror::Error)]
pub enum LabError {
    /// The scenario has not started.
    #[error("cannot prepare a temporary cluster: {0}")]
    Preparation(String),
    /// Something of the scenario is left on the user's cluster.
    #[error("cannot clean up after the scenario: {reason}; run `{command}`")]
    Cleanup {
        /// Error.
        reason: String,
        /// Command that does the rest.
        command: String,
    },
}

/// Prepared cluster with the topic of the scenario.
pub(crate) struct Stage {
    pub(crate) name: String,
    pub(crate) supervisor: Remote,
    pub(crate) client: Client,
    /// Roles at the start.
    pub(crate) cast: Cast,
    replicas: Vec<NodeId>,
    topic_id: Option<TopicId>,
    cli_options: String,
    temporary: Option<Temporary>,
    /// Action that undoes the scenario's fault of each node.
    pending_undo: RefCell<BTreeMap<NodeId, Action>>,
}

/// Cluster that runs in this process.
struct Temporary {
    cluster: Cluster,
    because: String,
}

impl Stage {
    /// Prepares the user's cluster if the scenario cannot harm it, and otherwise a temporary one with the same profile.
    pub(crate) async fn prepare(scenario: &Scenario, user: &UserCluster) -> Result<Self, LabError> {
        let because = match scenario.temporary_because {
            Some(because) => because.to_owned(),
            None => match Self::on_cluster(user).await {
                Ok(stage) => return Ok(stage),
                Err(because) => because,
            },
        };

        // A cluster without a readable state gets the default profile.
        let profile = user.directory.state().ok().flatten().map(|state| state.profile);
        let cluster = start_temporary(user.directory.root(), profile).await.map_err(LabError::Preparation)?;
        match Self::on_temporary(&cluster).await {
            Ok(stage) => Ok(Self { temporary: Some(Temporary { cluster, because }), ..stage }),
            Err(reason) => {
                cluster.crash().await;
                Err(LabError::Preparation(reason))
            }
        }
    }

    async fn on_temporary(cluster: &Cluster) -> Result<Self, String> {
        let mut client = Options::default();
        client.set_bootstrap(&[cluster.bootstrap()]).map_err(|error| error.to_string())?;

        // No scenario injects a fault into the last broker.
        let cli_options = option("-b", &client.bootstrap[NODES - 1].to_string());
        Self::on_cluster(&UserCluster { directory: cluster.cluster_dir().clone(), client, cli_options }).await
    }

    /// Checks a cluster and creates the topic. The error is a clause after "because".
    async fn on_cluster(user: &UserCluster) -> Result<Self, String> {
        let name = user.directory.name();
        let supervisor = Remote::new(user.directory.control_socket());
        let status = ready_status(&supervisor, &name).await?;
        let (cast, replicas) = placement::choose_nodes(&status)?;

        let client = connect(&user.client).await.map_err(|error| with_causes(&error))?;
        if client.view().cluster_id.as_ref() != Some(&status.cluster_id) {
            return Err(format!("the brokers of this context do not belong to cluster \"{name}\""));
        }
        check_records_are_safe(&supervisor, &client).await?;

        // An existing topic belongs to the user, or to a scenario in another terminal.
        let topic_id = create_topic(&client, TOPIC, &replicas).await.map_err(|error| match error.code() {
            Some(ErrorCode::TOPIC_ALREADY_EXISTS) => {
                format!("cluster \"{name}\" has a topic {TOPIC} already")
            }
            _ => with_causes(&error),
        })?;

        let cli_options = user.cli_options.clone();
        Ok(Self {
            name,
            supervisor,
            client,
            cast,
            replicas,
            topic_id,
            cli_options,
            temporary: None,
            pending_undo: RefCell::default(),
        })
    }

    /// Returns the reason why the cluster is a temporary one.
    pub(crate) fn temporary_because(&self) -> Option<&str> {
        self.temporary.as_ref().map(|temporary| &*temporary.because)
    }

    /// Refuses a fault that is no longer safe on the user's cluster. The previous caption may have been read for long.
    pub(crate) async fn check_before(&self, action: StepAction) -> Result<(), String> {
        let is_fault = matches!(action, StepAction::Process(action, _) if undo_of(action).is_some());
        if !is_fault || self.temporary.is_some() {
            return Ok(());
        }

        let refusal = |reason| format!("nothing was done, because {reason}; start the scenario again");
        ready_status(&self.supervisor, &self.name).await.map_err(refusal)?;
        check_records_are_safe(&self.supervisor, &self.client).await.map_err(refusal)
    }

    /// Carries out an action.
    pub(crate) async fn perform(&self, action: StepAction, cast: &Cast) -> Outcome {
        self.try_perform(action, cast).await.unwrap_or_else(Outcome::Failed)
    }

    async fn try_perform(&self, action: StepAction, cast: &Cast) -> Result<Outcome, String> {
        match (action, &self.temporary) {
            (StepAction::Prepare | StepAction::Watch, _) => {}
            (StepAction::Process(action, roles), _) => self.act_on_roles(action, roles, cast).await?,
            (StepAction::SetConfig, _) => self.set_config().await.map_err(|error| with_causes(&error))?,
            (_, None) => return Err("this step needs a temporary cluster".to_owned()),
            (StepAction::CreateTopic, Some(_)) => return self.create_second_topic().await,
            (StepAction::CutOff(role), Some(Temporary { cluster, .. })) => {
                let fault = Fault::Partition { groups: vec![vec![Target::Node(cast.node(role).0)]] };
                cluster.inject(&fault, None).await.map_err(|error| error.to_string())?;
            }
            (StepAction::Heal, Some(Temporary { cluster, .. })) => drop(cluster.heal().await),
            (StepAction::ReplaceDisk(role), Some(Temporary { cluster, .. })) => {
                let change = NodeChange::ReplaceDisk { node: cast.node(role).0, force: false };
                let is_dry_run = false;
                cluster
                    .change_node(&change, is_dry_run, READY_TIMEOUT)
                    .await
                    .map_err(|error| error.message)?;
            }
        }
        Ok(Outcome::Done)
    }

    async fn act_on_roles(&self, action: Action, roles: &[Role], cast: &Cast) -> Result<(), String> {
        let nodes: Vec<NodeId> = roles.iter().map(|role| cast.node(*role)).collect();
        let Some(undo) = undo_of(action) else {
            self.act(action, &nodes).await?;
            self.pending_undo.borrow_mut().retain(|node, _| !nodes.contains(node));
            return Ok(());
        };

        // A request without a reply may still take effect.
        self.pending_undo.borrow_mut().extend(nodes.iter().map(|node| (*node, undo)));
        self.act(action, &nodes).await
    }

    async fn act(&self, action: Action, nodes: &[NodeId]) -> Result<(), String> {
        let targets = nodes.iter().map(ToString::to_string).collect();
        let reports = self.supervisor.act(action, targets).await.map_err(|error| error.to_string())?;
        reports.into_iter().find_map(|report| report.error).map_or(Ok(()), Err)
    }

    async fn set_config(&self) -> Result<(), kr_client::Error> {
        let (key, value) = CHANGED_CONFIG;
        let change = (ConfigTarget::Topic(TOPIC.to_owned()), vec![ConfigEdit::set(key, value)]);
        self.client.alter_configs(&[change], false).await?.into_iter().try_for_each(|(_, result)| result)
    }

    async fn create_second_topic(&self) -> Result<Outcome, String> {
        let options = Options { timeout: CREATE_TIMEOUT, ..self.client.options().clone() };
        let client = Client::connect(options).await.map_err(|error| with_causes(&error))?;

        let began = Instant::now();
        match create_topic(&client, SECOND_TOPIC, &self.replicas).await {
            Ok(_) => Ok(Outcome::Done),
            Err(error) if matches!(error.class(), ErrorClass::TimedOut | ErrorClass::Temporary) => {
                Ok(Outcome::TimedOut(began.elapsed()))
            }
            Err(error) => Err(with_causes(&error)),
        }
    }

    /// Returns the command line that does the same as an action.
    pub(crate) fn command(&self, action: StepAction, cast: &Cast) -> String {
        let setting = |(key, value): (&str, &str)| format!("{key}={value}");
        match action {
            StepAction::Prepare => {
                let replicas: Vec<String> = self.replicas.iter().map(ToString::to_string).collect();
                self.client_command(&format!(
                    "topic create {TOPIC} --assign {} -C {}",
                    replicas.join(":"),
                    setting(MIN_ISR)
                ))
            }
            StepAction::Watch => self.client_command(&format!("topic describe {TOPIC}")),
            StepAction::Process(action, roles) => {
                let nodes: Vec<String> = roles.iter().map(|role| cast.node(*role).to_string()).collect();
                self.dev_command(&format!("{} {}", action.as_str(), nodes.join(" ")))
            }
            StepAction::SetConfig => {
                self.client_command(&format!("topic config set {TOPIC} {}", setting(CHANGED_CONFIG)))
            }
            StepAction::CreateTopic => self.client_command(&format!(
                "topic create {SECOND_TOPIC} --timeout {}s",
                CREATE_TIMEOUT.as_secs()
            )),
            StepAction::CutOff(role) => self.dev_command(&format!("partition {}", cast.node(role))),
            StepAction::Heal => self.dev_command("heal"),
            StepAction::ReplaceDisk(role) => {
                self.dev_command(&format!("node replace-disk {}", cast.node(role)))
            }
        }
    }

    fn client_command(&self, words: &str) -> String {
        format!("kr {words} {}", self.cli_options).trim_end().to_owned()
    }

    fn dev_command(&self, words: &str) -> String {
        format!("kr dev {words} {}", option("--name", &self.name))
    }

    /// Deletes a temporary cluster. On the user's cluster, undoes the faults and deletes the topic.
    pub(crate) async fn clean_up(&self) -> Result<(), LabError> {
        if let Some(temporary) = &self.temporary {
            temporary.cluster.crash().await;
            return Ok(());
        }

        for (node, action) in self.pending_undo.take() {
            let command = self.dev_command(&format!("{} {node}", action.as_str()));
            self.act(action, &[node]).await.map_err(|reason| LabError::Cleanup { reason, command })?;
        }

        let command = self.client_command(&format!("topic delete {TOPIC}"));
        self.delete_topic().await.map_err(|error| LabError::Cleanup { reason: with_causes(&error), command })
    }

    /// Deletes the topic by its id, which spares a later one with its name.
    async fn delete_topic(&self) -> Result<(), kr_client::Error> {
        let results = self.client.delete_topics(&[(TOPIC, self.topic_id)]).await?;
        let is_gone = |error: &kr_client::Error| {
            matches!(error.code(), Some(ErrorCode::UNKNOWN_TOPIC_ID | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION))
        };
        results
            .into_iter()
            .filter_map(|(_, result)| result.err())
            .find(|error| !is_gone(error))
            .map_or(Ok(()), Err)
    }
}

/// Returns the action that undoes another one, if that is a fault.
fn undo_of(action: Action) -> Option<Action> {
    match action {
        Action::Kill | Action::Stop | Action::PowerOff => Some(Action::Start),
        Action::Pause => Some(Action::Resume),
        Action::Start | Action::Resume => None,
    }
}

async fn start_temporary(root: &Path, profile: Option<Profile>) -> Result<Cluster, String> {
    let nodes = Some(NODES as u32);
    let spec = Spec { nodes, controllers: nodes, layout: Some(Layout::Separate), profile, ..Spec::default() };
    up_temporary(root, spec).await.map_err(|error| with_causes(&error))
}

/// Returns the status of a cluster without faults, once it is ready. An earlier scenario may have just restarted a node.
async fn ready_status(supervisor: &Remote, name: &str) -> Result<ClusterStatus, String> {
    let unreachable = |_| format!("cluster \"{name}\" does not answer");
    placement::check_faults(&supervisor.status().await.map_err(unreachable)?)?;
    supervisor.ready(READY_TIMEOUT).await.map_err(|error| error.to_string())?;
    supervisor.status().await.map_err(unreachable)
}

async fn check_records_are_safe(supervisor: &Remote, client: &Client) -> Result<(), String> {
    let topics = client.list_topics().await.map_err(|error| with_causes(&error))?;
    placement::check_partitions(&topics)?;

    let resets_counts = false;
    let clients =
        supervisor.clients(RECENT_CLIENTS, resets_counts).await.map_err(|error| error.to_string())?;
    placement::check_producers(&clients.clients)
}

/// Connects a client that may make only the changes of a scenario.
async fn connect(options: &Options) -> Result<Client, kr_client::Error> {
    let guard = Guard::strict(options.guard.read_only);
    for operation in [Operation::TOPIC_CREATE, Operation::TOPIC_CONFIG, Operation::TOPIC_DELETE] {
        guard.consent(operation);
    }

    let options = Options {
        client_id: TOPIC.to_owned(),
        request_timeout: REQUEST_TIMEOUT,
        connect_timeout: REQUEST_TIMEOUT,
        guard: Arc::new(guard),
        tap: None,
        ..options.clone()
    };
    Client::connect(options).await
}

/// Creates a topic with one partition, and returns its id.
async fn create_topic(
    client: &Client,
    name: &str,
    replicas: &[NodeId],
) -> Result<Option<TopicId>, kr_client::Error> {
    let (key, value) = MIN_ISR;
    let topic = NewTopic {
        name: name.to_owned(),
        partitions: None,
        replication_factor: None,
        assignments: vec![replicas.to_vec()],
        configs: BTreeMap::from([(key.to_owned(), value.to_owned())]),
    };
    let created = client.create_topics(&[topic], false).await?.pop();
    Ok(created.map(|(_, result)| result).transpose()?.and_then(|topic| topic.id))
}
