//! A scenario leaves the user's cluster as it found it, and stays away from it if records could be harmed.

use kr_client::produce::Acks;
use kr_client::{Client, NewRecord, Options, Producer, ProducerOptions};
use kr_devcluster::{Action, Spec, Target};
use kr_lab::{TOPIC, scenario};
use kr_monitor::lab::scenario::{ScenarioId, StepState};

use crate::player::{TIMEOUT, User};

impl User {
    async fn create_topic(&self, topic: &str) {
        self.cluster.create_topics(&[topic.parse().unwrap()], TIMEOUT).await.unwrap();
    }

    /// Writes a record to `orders`, and stays connected.
    async fn produce(&self, acks: Acks) -> Producer {
        let options = Options { client_id: "shop".to_owned(), ..self.client_options() };
        let client = Client::connect(options).await.unwrap();
        let producer = Producer::new(
            &client,
            ProducerOptions { acks, idempotent: acks == Acks::All, ..Default::default() },
        );
        producer
            .send(NewRecord { topic: "orders".into(), ..NewRecord::default() })
            .await
            .unwrap()
            .await
            .unwrap();
        producer
    }

    /// Returns the active faults, and the topics that are not internal.
    async fn faults_and_topics(&self) -> (Vec<String>, Vec<String>) {
        self.cluster.ready(TIMEOUT).await.unwrap();
        let faults = self.cluster.status().await.faults.iter().map(ToString::to_string).collect();
        let topics = Client::connect(self.client_options()).await.unwrap().list_topics().await.unwrap();
        (faults, topics.into_iter().filter(|topic| !topic.is_internal).map(|topic| topic.name).collect())
    }

    /// Plays a scenario up to its fault, and returns the reason for a temporary cluster. Nothing may change here.
    async fn reason_for_temporary_cluster(&self) -> Option<String> {
        let before = self.faults_and_topics().await;
        let mut reason = None;
        self.play(&scenario(ScenarioId::LeaderDies), async |player| {
            player.play_steps(2).await;
            reason = player.progress().temporary_because;
            assert_eq!(self.faults_and_topics().await == before, reason.is_some());
        })
        .await;

        assert_eq!(self.faults_and_topics().await, before);
        reason
    }
}

#[tokio::test]
async fn cluster_is_used_only_while_its_records_are_safe() {
    let user = User::start().await;
    user.create_topic("orders:3:2").await;
    let _safe_producer = user.produce(Acks::All).await;
    assert_eq!(user.reason_for_temporary_cluster().await, None);

    user.create_topic(TOPIC).await;
    assert_eq!(
        user.reason_for_temporary_cluster().await.unwrap(),
        "cluster \"mine\" has a topic kr-lab already"
    );

    let _risky_producer = user.produce(Acks::Leader).await;
    assert!(user.reason_for_temporary_cluster().await.unwrap().starts_with("client \"shop\" writes without"));

    user.create_topic("single:1:1").await;
    assert_eq!(
        user.reason_for_temporary_cluster().await.unwrap(),
        "partition single-0 has no second in-sync replica"
    );

    user.cluster.act(Action::Kill, &[Target::Node(3)]).await.unwrap();
    assert_eq!(user.reason_for_temporary_cluster().await.unwrap(), "cluster \"mine\" has faults already");
}

#[tokio::test]
async fn single_node_is_not_used() {
    let user = User::with(Spec { nodes: Some(1), ..Spec::default() }).await;

    assert_eq!(
        user.reason_for_temporary_cluster().await.unwrap(),
        "it needs three brokers and three controllers"
    );
}

#[tokio::test]
async fn fault_is_refused_if_it_has_become_unsafe() {
    let user = User::start().await;
    user.play(&scenario(ScenarioId::ZombieController), async |player| {
        player.play_steps(1).await;
        user.create_topic("single:1:1").await;
        player.press_enter().await;

        let state = player.wait_for_state(|state| !matches!(state, StepState::Waiting { .. })).await;
        assert!(matches!(&state, StepState::Failed(reason) if reason.contains("single-0")), "{state:?}");
        assert_eq!(user.cluster.status().await.faults, []);
    })
    .await;
}

#[tokio::test]
async fn leaving_during_any_step_undoes_its_faults() {
    let user = User::start().await;
    for id in [ScenarioId::LeaderDies, ScenarioId::ControllerDies, ScenarioId::ZombieController] {
        let scenario = scenario(id);
        for done in 0..scenario.steps.len() {
            user.play(&scenario, async |player| {
                if !player.play_steps(done).await.is_empty() {
                    player.press_enter().await;
                }
            })
            .await;

            assert_eq!(user.faults_and_topics().await, (Vec::new(), Vec::new()), "{id:?} after {done} steps");
        }
    }
}

#[tokio::test]
async fn leaving_keeps_the_faults_of_the_user() {
    let user = User::with(Spec { nodes: Some(4), ..Spec::default() }).await;
    user.play(&scenario(ScenarioId::LeaderDies), async |player| {
        player.play_steps(2).await;
        user.cluster.act(Action::Kill, &[Target::Node(4)]).await.unwrap();
    })
    .await;

    assert_eq!(user.faults_and_topics().await, (vec!["kill 4".to_owned()], Vec::new()));
}
