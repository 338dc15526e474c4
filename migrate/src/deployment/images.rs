//! Published images to which a Compose service can upgrade, and the places where ZooKeeper's images keep their data.
//!
//! Bitnami has moved all its old images to `bitnamilegacy`. Its line 3.9 and that of Debezium end at Kafka 3.9.0.

use kr_kafka::image::Vendor;
use kr_kafka::properties::Properties;
use serde_json::Value;

use super::service::{Storage, storage};

/// Official image of ZooKeeper that Kafka 3.9 works with.
pub(crate) const ZOOKEEPER_IMAGE: &str = "zookeeper:3.8";

/// Release of Kafka on the way to Kafka 4.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    /// Kafka 2.8, which works with ZooKeeper 3.4 and with its successors.
    Kafka2,
    /// Kafka 3.9, which migrates.
    Bridge,
    Kafka4,
}

/// Image to upgrade to.
pub(crate) struct NextImage {
    pub reference: String,
    /// Value for `--release`.
    pub release: &'static str,
}

/// Returns the image of a node's vendor with a release, or `None` for an unknown image. Confluent's follows wurstmeister's.
pub(crate) fn next_image(node: &Properties, target: Target) -> Option<NextImage> {
    let vendor = node.known_image()?.vendor;
    let own = name_and_tag(node.image()?).0.replace("cp-enterprise-kafka", "cp-server");
    let confluent = if vendor == Vendor::Confluent { own.as_str() } else { "confluentinc/cp-kafka" };

    let (repository, tag, release) = match (vendor, target) {
        (Vendor::Confluent | Vendor::Wurstmeister, Target::Kafka2) => (confluent, "6.2.15", "6.2.15"),
        (Vendor::Confluent | Vendor::Wurstmeister, Target::Bridge) => (confluent, "7.9.2", "7.9.2"),
        (Vendor::Confluent | Vendor::Wurstmeister, Target::Kafka4) => (confluent, "8.0.0", "8.0.0"),
        (Vendor::Bitnami, Target::Kafka2) => ("bitnamilegacy/kafka", "2.8.1", "2.8.1"),
        (Vendor::Bitnami, Target::Bridge) => ("bitnamilegacy/kafka", "3.9.0", "3.9.0"),
        (Vendor::Bitnami, Target::Kafka4) => ("bitnamilegacy/kafka", "4.0.0", "4.0.0"),
        (Vendor::Debezium, Target::Kafka2) => ("debezium/kafka", "1.7", "2.8.1"),
        (Vendor::Debezium, Target::Bridge) => ("quay.io/debezium/kafka", "3.1", "3.9.0"),
        (Vendor::Debezium, Target::Kafka4) => ("quay.io/debezium/kafka", "3.2", "4.0.0"),
    };
    Some(NextImage { reference: format!("{repository}:{tag}"), release })
}

/// Returns the directory with Kafka's jars in an image.
pub(crate) fn library_directory(vendor: Vendor) -> &'static str {
    match vendor {
        Vendor::Confluent => "/usr/share/java/kafka",
        Vendor::Bitnami => "/opt/bitnami/kafka/libs",
        Vendor::Debezium => "/kafka/libs",
        Vendor::Wurstmeister => "/opt/kafka/libs",
    }
}

/// Conventions of an image of ZooKeeper.
pub(crate) struct ZooKeeperImage {
    /// Directories with the snapshots, and then with the transaction logs.
    pub directories: Vec<String>,
    /// True if these directories get anonymous volumes.
    declares_volumes: bool,
    /// Id of the user that runs ZooKeeper, in the successor if there is one.
    pub user: u32,
    /// Image with a newer ZooKeeper, if this one has 3.4 or older.
    pub successor: Option<&'static str>,
    /// Only data directory of the successor, if it looks elsewhere.
    pub new_directory: Option<&'static str>,
}

impl ZooKeeperImage {
    /// Returns the conventions of a service, or `None` if its image is unknown, or if it chooses its own directories
    /// or takes the volumes of another one.
    pub(crate) fn from_service(service: &Value) -> Option<Self> {
        let variables = service["environment"].to_string();
        let has_own_directories = variables.contains("DATA_DIR") || variables.contains("DATA_LOG_DIR");
        if has_own_directories || !service["volumes_from"].is_null() {
            return None;
        }
        Self::from_reference(service["image"].as_str()?)
    }

    /// Returns the conventions of an image, or `None` if it is no known image of ZooKeeper.
    pub(super) fn from_reference(reference: &str) -> Option<Self> {
        let (name, tag) = name_and_tag(reference);
        let mut numbers = tag.split(['.', '-']).map_while(|number| number.parse::<u16>().ok());
        let line = numbers.next().zip(numbers.next());
        let before = |first, successor| line.is_some_and(|line| line < first).then_some(successor);
        let image = |directories: &[&str], user, successor| Self {
            directories: directories.iter().map(|directory| (*directory).to_owned()).collect(),
            declares_volumes: true,
            user,
            successor,
            new_directory: None,
        };

        let mut parts = name.rsplit('/');
        Some(match (parts.next()?, parts.next().unwrap_or("library")) {
            ("zookeeper", "library" | "docker.io") => {
                image(&["/data", "/datalog"], 1000, before((3, 5), ZOOKEEPER_IMAGE))
            }
            ("cp-zookeeper", "confluentinc") => image(
                &["/var/lib/zookeeper/data", "/var/lib/zookeeper/log"],
                1000,
                before((5, 4), "confluentinc/cp-zookeeper:7.9.2"),
            ),
            ("zookeeper", "bitnami" | "bitnamilegacy") => Self {
                declares_volumes: false,
                ..image(&["/bitnami/zookeeper/data"], 1001, before((3, 5), "bitnamilegacy/zookeeper:3.8"))
            },
            // The tags count the releases of Debezium, whose first stable one has ZooKeeper 3.5.
            ("zookeeper", "debezium") if line.is_none_or(|line| line >= (1, 0)) => {
                image(&["/zookeeper/data", "/zookeeper/txns"], 1001, None)
            }
            ("zookeeper", "wurstmeister") => {
                let release = if line.is_some() { tag } else { "3.4.13" };
                let old = image(&[&format!("/opt/zookeeper-{release}/data")], 1000, Some(ZOOKEEPER_IMAGE));
                Self { new_directory: Some("/data"), ..old }
            }
            _ => return None,
        })
    }

    /// Returns the directories of a service that are in no lasting volume.
    pub(crate) fn exposed_directories(&self, service: &Value) -> Vec<&str> {
        let directories = self.directories.iter().map(String::as_str);
        directories.filter(|directory| self.storage(service, directory) != Storage::Lasting).collect()
    }

    /// Returns the fate of one of the directories in a service.
    pub(crate) fn storage(&self, service: &Value, directory: &str) -> Storage {
        if self.declares_volumes {
            storage(service, &[directory], directory)
        } else {
            storage(service, &[], directory)
        }
    }
}

/// Splits the reference of an image. A registry can have a port.
fn name_and_tag(reference: &str) -> (&str, &str) {
    let reference = reference.split_once('@').map_or(reference, |(named, _)| named);
    reference.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).unwrap_or((reference, "latest"))
}
