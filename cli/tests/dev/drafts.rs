//! Formats with which the editor of `kr tui` starts, on topics that have a subject per record type.

use std::sync::Arc;
use std::time::Duration;

use kr_client::options::service::ServiceUrl;
use kr_client::{ConsumedRecord, NewRecord, Options};
use kr_records::draft::{Draft, DraftPart, Neighbours, newest_records};
use kr_records::schemas::RecordSchemas;
use kr_registry::Registry;

use super::User;

struct Cluster {
    user: User,
    options: Options,
}

impl Cluster {
    /// Starts a cluster in which `Paid` has the schema id 1, and `Sent` the id 2.
    fn start() -> Self {
        let user = User::new();
        let up = user.item(&["dev", "up", "-d", "-n", "1", "--port", "0", "--schema-registry=0"]);
        let variables = &user.item(&["dev", "env"])["variables"];

        let mut options = Options { least_wait: Duration::from_secs(60), ..Options::unguarded() };
        options.set_bootstrap(&[variables["KAFKA_BOOTSTRAP_SERVERS"].as_str().unwrap()]).unwrap();
        options.registry.urls = vec![ServiceUrl::parse(up["schema_registry_url"].as_str().unwrap()).unwrap()];

        let cluster = Self { user, options };
        for name in ["Paid", "Sent"] {
            let id = r#"{"name":"id","type":{"type":"string","logicalType":"uuid"}}"#;
            let schema =
                format!(r#"{{"type":"record","name":"{name}","fields":[{id},{{"name":"n","type":"int"}}]}}"#);
            cluster.user.done(&["schema", "register", name, &cluster.file("schema.avsc", schema.as_bytes())]);
        }
        cluster
    }

    fn file(&self, name: &str, content: &[u8]) -> String {
        let path = self.user.home.path().join(name);
        std::fs::write(&path, content).unwrap();
        path.to_str().unwrap().to_owned()
    }

    /// Creates a topic with these values, and returns its newest records.
    async fn topic(&self, name: &str, values: &[&[u8]]) -> Vec<ConsumedRecord> {
        self.user.done(&["topic", "create", name, "-p", "1"]);
        for value in values {
            self.user.done(&["produce", name, "--file-per-record", &self.file("value", value)]);
        }
        newest_records(self.options.clone(), &name.into()).await
    }

    fn schemas(&self) -> RecordSchemas {
        RecordSchemas { registry: Ok(Registry::new(&self.options).unwrap()), format: Default::default() }
    }

    async fn new_record(&self, newest: &[ConsumedRecord], selected: Option<&ConsumedRecord>) -> Draft {
        let topic = Arc::clone(&newest[0].topic);
        Draft::from_topic(topic, &self.schemas(), Neighbours { selected, newest }).await.unwrap()
    }

    async fn edit(&self, newest: &[ConsumedRecord], index: usize) -> Draft {
        let ConsumedRecord { topic, value, .. } = newest[index].clone();
        let start = NewRecord { topic, value, ..NewRecord::default() };
        Draft::from_record(start, &self.schemas(), newest).await.unwrap()
    }
}

fn warnings(draft: &Draft, value: &str) -> String {
    draft.finish(["", "", value]).unwrap().warnings.concat()
}

#[tokio::test]
async fn written_record_has_the_schema_of_its_neighbours_or_a_warning() {
    let cluster = Cluster::start();

    let events =
        cluster.topic("events", &[b"\0\0\0\0\x01\x06bad\x02", b"\0\0\0\0\x02\x06bad\x02", b"stray"]).await;
    for (selected, id) in [(None, 2), (Some(&events[0]), 2), (Some(&events[2]), 1)] {
        let draft = cluster.new_record(&events, selected).await;
        let written = draft.finish(["", "", &draft.text(DraftPart::Value)]).unwrap();
        assert_eq!(written.record.value.unwrap()[..5], [0, 0, 0, 0, id]);
        assert_eq!(written.warnings.concat(), "");
    }
    assert!(warnings(&cluster.edit(&events, 0).await, "text").contains("the topic has Avro Sent"));
    assert!(warnings(&cluster.edit(&events, 1).await, r#"{"id":"bad","n":2}"#).contains("UUID"));

    let foreign = cluster.topic("foreign", &[b"\0\0\0\0\x09\x06bad\x02"]).await;
    for draft in [cluster.new_record(&foreign, None).await, cluster.edit(&foreign, 0).await] {
        assert!(warnings(&draft, "text").contains("check the schema registry"));
    }

    let numbers = cluster.topic("numbers", &[&20_000_000_i64.to_be_bytes()]).await;
    assert_eq!(warnings(&cluster.new_record(&numbers, None).await, "text"), "");
}

#[tokio::test]
async fn tombstone_gets_a_warning_if_its_key_has_several_schemas() {
    let cluster = Cluster::start();
    let warnings = async |value: &str| {
        let draft =
            Draft::from_topic("users".into(), &cluster.schemas(), Neighbours::default()).await.unwrap();
        draft.finish([r#"{"id":12}"#, "", value]).unwrap().warnings.concat()
    };
    let register = |default: &str| {
        let schema =
            format!(r#"{{"type":"record","name":"Key","fields":[{{"name":"id","type":"int"{default}}}]}}"#);
        cluster.user.done(&["schema", "register", "users-key", &cluster.file("key.avsc", schema.as_bytes())]);
    };

    register("");
    assert_eq!(warnings("").await, "");

    register(r#","default":0"#);
    assert!(warnings("").await.contains("has the versions 1, 2"));
    assert_eq!(warnings("text").await, "");
}
