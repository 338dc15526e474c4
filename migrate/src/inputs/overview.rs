//! The size and the software of a cluster, and the duration of its migration, as far as the inputs show them.

use std::collections::BTreeSet;

use kr_kafka::properties::Properties;
use kr_text::count::counted;

use super::{Inputs, knows_no_zookeeper};
use crate::checks::{Software, registered};
use crate::folder::has_begun;
use crate::runbook::{Route, estimated_minutes};

/// Size of a quorum that tolerates one failure.
const USUAL_CONTROLLERS: usize = 3;
/// Restarts of a broker in the migration itself: into the migration mode, and into KRaft mode.
const MIGRATION_RESTARTS: usize = 2;

impl Inputs {
    /// Returns the files of the operator, without the generated ones.
    pub fn given_files(&self) -> &[Properties] {
        self.folder.as_ref().map_or(&self.properties, |folder| &folder.sources)
    }

    /// Returns true if an input shows KRaft nodes or the migration mode.
    pub fn has_begun(&self) -> bool {
        self.log.is_some() || has_begun(self.given_files(), self.model())
    }

    /// Returns true if the only inputs are files of nodes that know no ZooKeeper.
    pub fn has_only_kraft_nodes(&self) -> bool {
        let files = self.given_files();
        self.zookeeper.is_none()
            && self.folder.is_none()
            && self.broker_file_count() > 0
            && files.iter().all(knows_no_zookeeper)
    }

    /// Returns the number of brokers. Properties files alone do not show it, because some may be missing.
    fn broker_count(&self) -> Option<usize> {
        let in_zookeeper = self.model().map_or(0, |model| {
            model.brokers_with_replicas().into_iter().chain(registered(model)).collect::<BTreeSet<_>>().len()
        });
        let services = self.given_files().iter().filter(|node| node.is_broker() && node.service().is_some());
        [in_zookeeper, self.nodes.len(), services.count()].into_iter().find(|count| *count > 0)
    }

    /// Returns true if ZooKeeper has more brokers than the given files. For a folder, a check reports that.
    pub fn lacks_broker_files(&self) -> bool {
        let has_own_files = self.folder.is_none() && !self.has_live_properties && !self.has_begun();
        has_own_files
            && (1..self.model().map_or(0, |model| registered(model).len()))
                .contains(&self.broker_file_count())
    }

    fn broker_file_count(&self) -> usize {
        self.given_files().iter().filter(|node| node.is_broker()).count()
    }

    /// Describes the brokers, their release and their controller.
    pub fn describe_cluster(&self) -> String {
        let mut text = match (self.broker_count(), self.broker_file_count()) {
            (Some(count), _) => counted(count, "broker"),
            (None, 0) => "no known broker".to_owned(),
            (None, files) => format!("the settings of {}", counted(files, "broker")),
        };
        if let Some((major, minor)) = Software::of(&self.facts()).line {
            text += &format!(" with Kafka {major}.{minor}");
        }
        if let Some(image) = self.given_files().iter().find_map(Properties::image) {
            text += &format!(", image {image}");
        }
        if let Some(model) = self.model()
            && let (Some(Ok(controller)), Some(Ok(epoch))) = (&model.controller, &model.controller_epoch)
        {
            text += &format!("; controller {}, epoch {epoch}", controller.id);
        }
        text
    }

    /// Describes how long the steps of a route and of the migration take, and what clients notice.
    pub fn describe_duration(&self, route: &Route) -> String {
        let brokers = self.broker_count().unwrap_or(self.broker_file_count().max(1));
        let is_one_container = brokers == 1 && self.given_files().iter().any(|node| node.service().is_some());
        let controllers = match self.properties.iter().filter(|node| node.is_controller()).count() {
            0 if is_one_container => 1,
            0 => USUAL_CONTROLLERS,
            given => given,
        };

        // The final Compose file restarts the brokers too, unless they already run with the same variables.
        let is_compose = self.given_files().iter().any(|node| node.service().is_some());
        let restarts = route.broker_restarts() + MIGRATION_RESTARTS + usize::from(is_compose);
        let minutes = estimated_minutes(brokers, controllers, restarts, self.model());
        let times = match restarts {
            2 => "twice".to_owned(),
            _ if is_compose => format!("up to {restarts} times"),
            _ => format!("{restarts} times"),
        };

        match self.broker_count() {
            Some(1) => {
                format!("about {minutes} minutes; clients must wait while the only broker restarts, {times}")
            }
            Some(_) => format!("about {minutes} minutes; each broker restarts {times}"),
            None => {
                format!("about {minutes} minutes for {}; each restarts {times}", counted(brokers, "broker"))
            }
        }
    }
}
