//! Temporary cluster on which a scenario plays: starts it, and carries out the actions. It runs in this process.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::error::Error;
use std::future::Future;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kafka_protocol::messages::create_topics_request::CreatableTopic;
use kafka_protocol::messages::{CreateTopicsRequest, TopicName};
use kr_client::admin::{ConfigEdit, ConfigTarget, NewTopic};
use kr_client::calls::Call;
use kr_client::connection::Connection;
use kr_client::produce::Acks;
use kr_client::{Address, Client, ErrorClass, ErrorCode, NewRecord, Options, Producer, ProducerOptions};
use kr_devcluster::{Cluster, Fault, NodeChange, NodeReport, Profile, Spec, Target, up_temporary};
use kr_text::causes::with_causes;
use kr_wire::ids::{NodeId, Offset};
use kr_wire::message::StrBytes;
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::action::{Configs, StepAction, THROTTLE, TRY_TIMEOUT};
use crate::cast::{BROKERS, Cast, OFFSETS_PARTITIONS, TOPIC, VOTERS};
use crate::feeds::{self, Observer, Sending};
use crate::log_files::{LogFiles, METADATA_LOG};
use crate::lookup::Lookup;
use crate::observed::{Log, Observation};
use crate::scenario::Scenario;

/// Maximum time for the cluster to get ready, and for a request. A restarted broker waits 9 s for its old session.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Time after which a frozen broker is given up, and another one is asked.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Size of the records of [`StepAction::WriteKeys`]. Five fill the smallest segment that Kafka allows.
const LARGE_RECORD_BYTES: usize = 200_000;
/// Pause between them, so that the segments are seen to roll.
const LARGE_RECORD_PAUSE: Duration = Duration::from_millis(200);

/// Pause between two looks at the log of a controller that is about to append a topic.
const APPEND_PAUSE: Duration = Duration::from_millis(20);

type Failure = Box<dyn Error>;

/// Starts the cluster of a scenario. The caller ends it.
pub(crate) async fn start_cluster(scenario: &Scenario, root: &Path) -> Result<Cluster, String> {
    // Without records that change nothing, the metadata log shows only what the steps have caused.
    let common = [
        ("metadata.max.idle.interval.ms", "0"),
        ("offsets.topic.num.partitions", &OFFSETS_PARTITIONS.to_string()),
    ];
    let spec = Spec {
        nodes: Some(BROKERS.len() as u32),
        controllers: Some(VOTERS.len() as u32),
        layout: Some(kr_devcluster::Layout::Separate),
        profile: Some(Profile::Real),
        properties: owned(&[&common[..], scenario.properties].concat()),
        ..Spec::default()
    };
    up_temporary(root, spec).await.map_err(|error| with_causes(&error))
}

fn owned(configs: &[(&str, &str)]) -> BTreeMap<String, String> {
    configs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}

/// Ready cluster with its clients. Dropping it ends them.
pub(crate) struct Stage {
    pub(crate) cluster: Cluster,
    client: Client,
    pub(crate) partitions: i32,
    observer: Observer,
    tasks: RefCell<JoinSet<()>>,
    probes: Vec<(Acks, watch::Sender<Sending>)>,
    is_consumer_doomed: Rc<Cell<bool>>,
}

impl Stage {
    /// Waits until the cluster is ready, and begins to observe it.
    pub(crate) async fn open(
        cluster: Cluster,
        scenario: &Scenario,
        observer: Observer,
    ) -> Result<Self, Failure> {
        cluster.ready(TIMEOUT).await?;
        let mut options = Options {
            client_id: TOPIC.to_owned(),
            timeout: TIMEOUT,
            request_timeout: REQUEST_TIMEOUT,
            ..Options::unguarded()
        };
        options.set_bootstrap(&[cluster.bootstrap()])?;

        let mut tasks = JoinSet::new();
        let watcher = Client::connect(options.clone()).await?;
        tasks.spawn_local(feeds::watch_nodes(cluster.clone(), watcher, observer.clone()));
        Ok(Self {
            cluster,
            client: Client::connect(options).await?,
            observer,
            tasks: RefCell::new(tasks),
            partitions: scenario.partitions,
            probes: scenario.probes.iter().map(|acks| (*acks, watch::Sender::new(Sending::On))).collect(),
            is_consumer_doomed: Rc::default(),
        })
    }

    /// Returns the address of a broker for clients, or of a controller.
    pub(crate) fn address(&self, id: NodeId) -> Address {
        let state = self.cluster.state();
        let node = state.node(id.0).expect("the cluster has the nodes of the cast");
        let port = if node.roles.is_broker() { node.broker_port } else { node.controller_port };
        Address { host: "127.0.0.1".to_owned(), port }
    }

    fn log_directory(&self, id: NodeId, log: &str) -> PathBuf {
        let state = self.cluster.state();
        let node = state.node(id.0).expect("the cluster has the nodes of the cast");
        self.cluster.cluster_dir().dir().join(node.dir_name()).join(log)
    }

    /// Carries out an action. `copy_rate` is the throttle of [`StepAction::AllowCopy`].
    pub(crate) async fn perform(
        &self,
        action: StepAction,
        cast: Cast,
        copy_rate: u64,
    ) -> Result<(), Failure> {
        let target = |role| Target::Node(cast.node(role).0);
        match action {
            StepAction::CreateTopic(name, configs) => {
                create_topic(&self.client, name, self.partitions, configs).await?
            }
            StepAction::TryTopic(name) => self.try_topic(name).await?,
            StepAction::SubmitTopic(name) => self.submit_topic(name, cast.controller).await?,
            StepAction::SetConfig(key, value) => {
                self.set_config(ConfigTarget::Topic(TOPIC.to_owned()), key, value).await?;
            }
            StepAction::Bootstrap(role) => {
                let client = Client::connect(self.options_for(cast.node(role))).await?;
                self.observer.tell(Observation::Brokers(client.view().brokers().cloned().collect()));
            }
            StepAction::RegisterTwin(role) => self.register_twin(cast.node(role)).await?,
            StepAction::Process(action, roles) => {
                let targets = Vec::from_iter(roles.iter().copied().map(target));
                check(self.cluster.act(action, &targets).await?)?;
            }
            StepAction::CutOff(role) => {
                check(
                    self.cluster.inject(&Fault::Partition { groups: vec![vec![target(role)]] }, None).await?,
                )?;
                // A node that has answered this has also cut its links.
                self.cluster.nodes().await;
            }
            StepAction::Heal => check(self.cluster.heal().await)?,
            StepAction::ReplaceDisk(role) => {
                let change = NodeChange::ReplaceDisk { node: cast.node(role).0, force: false };
                let is_dry_run = false;
                self.cluster
                    .change_node(&change, is_dry_run, TIMEOUT)
                    .await
                    .map_err(|error| error.message)?;
            }
            StepAction::HoldCopy => self.set_config(ConfigTarget::BrokerDefault, THROTTLE, "1").await?,
            StepAction::AllowCopy => {
                self.set_config(ConfigTarget::BrokerDefault, THROTTLE, &copy_rate.to_string()).await?;
            }
            StepAction::StartProbes => self.start_probes(),
            StepAction::StopRiskyProducer => {
                for (_, switch) in self.probes.iter().filter(|(acks, _)| *acks != Acks::All) {
                    switch.send_replace(Sending::Stopping);
                    switch.subscribe().wait_for(|state| *state == Sending::Stopped).await?;
                }
            }
            StepAction::WriteKeys(keys) => self.write_keys(keys).await?,
            StepAction::LookUp(offset) => {
                let directory = self.log_directory(cast.leader, &Log::Partition.name());
                self.observer.tell(Observation::LookedUp(Lookup::read(&directory, Offset(offset))?));
            }
            StepAction::StartConsumer(index) => {
                let is_doomed = if index == 0 { Rc::clone(&self.is_consumer_doomed) } else { Rc::default() };
                self.spawn(feeds::consume(
                    self.client.options().clone(),
                    index,
                    is_doomed,
                    self.observer.clone(),
                ));
            }
            StepAction::KillConsumer => self.is_consumer_doomed.set(true),
        }
        Ok(())
    }

    /// Runs a client in the background. Its error fails the current step.
    fn spawn(&self, work: impl Future<Output = Result<(), kr_client::Error>> + 'static) {
        let observer = self.observer.clone();
        self.tasks.borrow_mut().spawn_local(async move {
            if let Err(error) = work.await {
                observer.tell(Observation::Failed(with_causes(&error)));
            }
        });
    }

    fn start_probes(&self) {
        for (acks, switch) in &self.probes {
            let probe = feeds::run_probe(
                self.client.options().clone(),
                self.partitions,
                *acks,
                switch.clone(),
                self.observer.clone(),
            );
            self.tasks.borrow_mut().spawn_local(probe);
        }
    }

    /// Returns the options of a client that knows only one node.
    fn options_for(&self, node: NodeId) -> Options {
        Options { bootstrap: vec![self.address(node)], ..self.client.options().clone() }
    }

    async fn set_config(&self, target: ConfigTarget, key: &str, value: &str) -> Result<(), kr_client::Error> {
        let results =
            self.client.alter_configs(&[(target, vec![ConfigEdit::set(key, value)])], false).await?;
        results.into_iter().try_for_each(|(_, result)| result)
    }

    async fn try_topic(&self, name: &str) -> Result<(), kr_client::Error> {
        let client =
            Client::connect(Options { timeout: TRY_TIMEOUT, ..self.client.options().clone() }).await?;

        let began = Instant::now();
        match create_topic(&client, name, 1, &[]).await {
            Err(error) if matches!(error.class(), ErrorClass::TimedOut | ErrorClass::Temporary) => {
                self.observer.tell(Observation::TimedOut(began.elapsed()));
                Ok(())
            }
            other => other,
        }
    }

    async fn submit_topic(&self, name: &'static str, controller: NodeId) -> Result<(), Failure> {
        let topic = CreatableTopic::default()
            .with_name(TopicName(StrBytes::from_static_str(name)))
            .with_num_partitions(1)
            .with_replication_factor(BROKERS.len() as i16);
        let request = CreateTopicsRequest::default()
            .with_topics(vec![topic])
            .with_timeout_ms(TIMEOUT.as_millis() as i32);

        let connection = Connection::open(&self.address(controller), self.client.options()).await?;
        connection.handshake(TIMEOUT).await?;
        let version = connection.choose(CreateTopicsRequest::KEY, CreateTopicsRequest::NAME)?;
        // The metadata log shows what becomes of the request.
        self.tasks
            .borrow_mut()
            .spawn_local(async move { drop(connection.call(version, request, TIMEOUT).await) });

        let mut log = LogFiles::new(self.log_directory(controller, METADATA_LOG));
        let began = Instant::now();
        while !log.records_from(Offset::ZERO).any(|record| record.created_topic() == Some(name)) {
            if began.elapsed() > TIMEOUT {
                return Err(format!("controller {controller} has not appended the topic").into());
            }
            tokio::time::sleep(APPEND_PAUSE).await;
            log.refresh()?;
        }
        Ok(())
    }

    async fn register_twin(&self, broker: NodeId) -> Result<(), Failure> {
        let code = self.cluster.register_twin(broker.0).await?;
        if code != ErrorCode::DUPLICATE_BROKER_REGISTRATION {
            return Err(format!("the controller answered {}", code.name()).into());
        }
        self.observer.tell(Observation::TwinRefused(code));
        Ok(())
    }

    async fn write_keys(&self, keys: &str) -> Result<(), Failure> {
        let producer = Producer::new(&self.client, ProducerOptions::default());
        let value = Bytes::from(vec![b'.'; LARGE_RECORD_BYTES]);
        for key in keys.chars().filter(char::is_ascii_alphabetic) {
            let key = Some(Bytes::from(key.to_string()));
            let record =
                NewRecord { topic: TOPIC.into(), key, value: Some(value.clone()), ..NewRecord::default() };
            producer.send(record).await?.await?;
            tokio::time::sleep(LARGE_RECORD_PAUSE).await;
        }
        Ok(())
    }
}

fn check(reports: Vec<NodeReport>) -> Result<(), String> {
    reports.into_iter().find_map(|report| report.error).map_or(Ok(()), Err)
}

async fn create_topic(
    client: &Client,
    name: &str,
    partitions: i32,
    configs: Configs,
) -> Result<(), kr_client::Error> {
    let topic = NewTopic {
        name: name.to_owned(),
        partitions: None,
        replication_factor: None,
        assignments: vec![BROKERS.to_vec(); partitions as usize],
        configs: owned(configs),
    };
    client.create_topics(&[topic], false).await?.into_iter().try_for_each(|(_, result)| result.map(drop))
}
