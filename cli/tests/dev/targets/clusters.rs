//! Three dev clusters with schema registries, and an inventory of their topics and subjects.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;

use serde_json::{Value, json};

use super::case::Cluster;
use crate::{User, words};

/// Topic that copies read. Its only record and its schema both contain the name of their cluster.
pub const SOURCE_TOPIC: &str = "source";

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Resource {
    Topic(Cluster, String),
    Subject(Cluster, String),
}

pub struct Clusters {
    pub user: User,
    /// Contexts that `kr dev up` has written, as TOML.
    pub dev_contexts: String,
    /// Output of `kr dev up` for each cluster.
    started: BTreeMap<Cluster, Value>,
}

impl Clusters {
    pub fn start() -> Self {
        let mut clusters = Self { user: User::new(), dev_contexts: String::new(), started: BTreeMap::new() };
        for cluster in Cluster::ALL {
            let name = cluster.name();
            let up =
                format!("dev up -d -n 1 --port 0 --schema-registry --topic {SOURCE_TOPIC}:1 --name {name}");
            clusters.started.insert(cluster, clusters.user.item(&words(&up)));
            clusters.register(cluster, &format!("{SOURCE_TOPIC}-value"));

            let record = clusters.user.home.path().join("record.json");
            fs::write(&record, json!({ "origin": name }).to_string()).unwrap();
            clusters.user.done(&["produce", SOURCE_TOPIC, record.to_str().unwrap(), "--encode", "-c", name]);
        }

        let config = fs::read_to_string(clusters.personal_file()).unwrap();
        let lines = config.lines().filter(|line| !line.starts_with("current ="));
        clusters.dev_contexts = lines.collect::<Vec<_>>().join("\n");
        clusters
    }

    pub fn personal_file(&self) -> PathBuf {
        self.user.home.path().join(".config/kr/config.toml")
    }

    pub fn address(&self, cluster: Cluster) -> &str {
        self.started[&cluster]["bootstrap_servers"].as_str().unwrap()
    }

    pub fn registry_url(&self, cluster: Cluster) -> &str {
        self.started[&cluster]["schema_registry_url"].as_str().unwrap()
    }

    pub fn create_topic(&self, cluster: Cluster, topic: &str) {
        self.user.done(&["topic", "create", topic, "-b", self.address(cluster), "--config", "/dev/null"]);
    }

    /// Registers a schema that is named after the cluster.
    pub fn register(&self, cluster: Cluster, subject: &str) {
        let fields = json!([{ "name": "origin", "type": "string" }]);
        let schema = json!({ "type": "record", "name": cluster.name(), "fields": fields });
        let body = json!({ "schema": schema.to_string() }).to_string();
        let response = self.ask_registry(cluster, &format!("POST /subjects/{subject}/versions"), &body);
        assert!(response["id"].is_number(), "{response}");
    }

    /// Returns the name of the latest schema of a subject.
    pub fn schema_name(&self, cluster: Cluster, subject: &str) -> String {
        let version = self.ask_registry(cluster, &format!("GET /subjects/{subject}/versions/latest"), "");
        let schema: Value = serde_json::from_str(version["schema"].as_str().unwrap()).unwrap();
        schema["name"].as_str().unwrap().to_owned()
    }

    /// Returns the topics and subjects of all clusters.
    pub fn inventory(&self) -> BTreeSet<Resource> {
        let mut resources = BTreeSet::new();
        for cluster in Cluster::ALL {
            let topics = self.user.done(&["topic", "list", "-o", "name", "-b", self.address(cluster)]);
            // Brokers create their internal topics on first use.
            let topics = topics.lines().filter(|topic| !topic.starts_with("__"));
            resources.extend(topics.map(|topic| Resource::Topic(cluster, topic.to_owned())));

            let subjects = self.ask_registry(cluster, "GET /subjects", "");
            let subjects: Vec<String> = serde_json::from_value(subjects).unwrap();
            resources.extend(subjects.into_iter().map(|subject| Resource::Subject(cluster, subject)));
        }
        resources
    }

    /// Sends a request such as `GET /subjects` without `kr`, and returns the body of the response.
    fn ask_registry(&self, cluster: Cluster, request: &str, body: &str) -> Value {
        let mut stream =
            TcpStream::connect(self.registry_url(cluster).trim_start_matches("http://")).unwrap();
        let headers = format!("Host: kr\r\nConnection: close\r\nContent-Length: {}", body.len());
        stream.write_all(format!("{request} HTTP/1.1\r\n{headers}\r\n\r\n{body}").as_bytes()).unwrap();

        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).unwrap()
    }
}
