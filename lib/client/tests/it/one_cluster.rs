//! Tests that all connections of a client lead to one cluster.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use kafka_protocol::messages::{DeleteTopicsRequest, ListGroupsRequest};
use kr_client::expected_cluster::ExpectedCluster;
use kr_client::safety::Operation;
use kr_client::{Address, Client, Error, Options, Route};
use kr_test_support::fake::{FakeCluster, Reply};
use kr_wire::api::ApiKey;
use kr_wire::ids::NodeId;

use super::{connect, options};

const BROKER: Route<'_> = Route::Broker(NodeId(1));
const METADATA: i16 = ApiKey::Metadata as i16;

/// Starts a broker that advertises the address of a second one, which reports this cluster id.
fn forwarded_and_local(local_id: Option<&'static str>) -> (FakeCluster, FakeCluster) {
    let forwarded = FakeCluster::start(1);
    let local = FakeCluster::start(1);
    local.state().cluster_id = local_id;
    forwarded.state().brokers.clone_from(&local.state().brokers);
    (forwarded, local)
}

async fn read(client: &Client, route: Route<'_>) -> Result<(), Error> {
    client.request(route, "read", |_| ListGroupsRequest::default(), |_| Ok(())).await.map(drop)
}

async fn change(client: &Client, route: Route<'_>) -> Result<(), Error> {
    client.request(route, "change", |_| DeleteTopicsRequest::default(), |_| Ok(())).await.map(drop)
}

/// Closes the connection of the next request, and answers as the cluster "new" from then on.
fn replace(cluster: &FakeCluster) {
    cluster.script(|_, state| (state.cluster_id.replace("new") != Some("new")).then_some(Reply::Close));
}

#[tokio::test]
async fn other_cluster_is_neither_read_nor_changed() {
    let (forwarded, local) = forwarded_and_local(Some("local"));
    let client = connect(&forwarded).await;

    let first = &forwarded.bootstrap()[0];
    let second = &local.bootstrap()[0];
    let message = format!(
        "{second} leads to cluster local, but {first} led to cluster fake-cluster; use --address-map {second}={first}"
    );
    assert_eq!(read(&client, BROKER).await.unwrap_err().to_string(), message);
    assert_eq!(change(&client, BROKER).await.unwrap_err().to_string(), message);
    assert_eq!(client.node_versions(BROKER).await.unwrap_err().to_string(), message);
    assert_eq!(local.writes(), []);
    assert_eq!(client.view().cluster_id.as_deref(), Some("fake-cluster"));
}

#[tokio::test]
async fn server_with_the_same_id_or_none_is_asked_once() {
    for id in [Some("fake-cluster"), Some(""), None] {
        let (forwarded, local) = forwarded_and_local(id);
        let client = connect(&forwarded).await;

        tokio::try_join!(read(&client, BROKER), change(&client, BROKER), read(&client, BROKER)).unwrap();
        assert_eq!(local.count(METADATA), 1);
    }
}

#[tokio::test]
async fn only_reads_are_sent_before_the_id_is_known() {
    let (forwarded, local) = forwarded_and_local(None);
    local.script(|seen, _| (seen.header.api_key != ApiKey::ApiVersions as i16).then_some(Reply::Silence));
    let client = connect(&forwarded).await;

    read(&client, BROKER).await.unwrap_err();
    change(&client, BROKER).await.unwrap_err();
    assert_ne!(local.count(ApiKey::ListGroups as i16), 0);
    assert_eq!(local.writes(), []);
}

#[tokio::test]
async fn controller_of_another_cluster_is_not_changed() {
    for (id, is_changed) in [("local", false), ("fake-cluster", true)] {
        let (forwarded, controller) = forwarded_and_local(Some(id));
        controller.state().apis.remove(&METADATA);
        let address: Address = controller.bootstrap()[0].parse().unwrap();

        let outcome = change(&connect(&forwarded).await, Route::At(&address)).await;
        assert_eq!(outcome.is_ok(), is_changed, "{outcome:?}");
        assert_eq!(controller.writes().len(), usize::from(is_changed));
    }
}

#[tokio::test]
async fn reconnection_to_another_cluster_fails() {
    let cluster = FakeCluster::start(1);
    let client = connect(&cluster).await;

    replace(&cluster);
    assert!(matches!(read(&client, BROKER).await, Err(Error::OtherCluster(_))));
    assert!(matches!(change(&client, BROKER).await, Err(Error::OtherCluster(_))));
    assert!(matches!(Client::connect(client.options().clone()).await, Err(Error::OtherCluster(_))));
    assert_eq!(cluster.writes(), []);
}

#[tokio::test]
async fn only_a_reader_follows_its_replaced_dev_cluster() {
    for (new_name, is_writer, follows) in [("one", false, true), ("one", true, false), ("two", false, false)]
    {
        let cluster = FakeCluster::start(1);
        let ids = Arc::new(Mutex::new(BTreeMap::from([("one".to_owned(), "fake-cluster".to_owned())])));
        let shared_ids = Arc::clone(&ids);
        let expected =
            ExpectedCluster::with_dev_clusters(Arc::new(move || shared_ids.lock().unwrap().clone()), None);
        let options = Options { cluster: expected, guard: Arc::default(), ..options(&cluster) };
        if is_writer {
            options.guard.consent(Operation::PRODUCE);
        }
        let client = Client::connect(options).await.unwrap();

        replace(&cluster);
        ids.lock().unwrap().insert(new_name.to_owned(), "new".to_owned());
        assert_eq!(read(&client, BROKER).await.is_ok(), follows, "{new_name} {is_writer}");
    }
}
