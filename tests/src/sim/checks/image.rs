//! Checks of the metadata: all nodes have the same metadata at the same offset (I16), fenced brokers are in no ISR and
//! lead no partitions (I19), and members of an ELR have a replica (I6).

use kr_metadata::Image;
use kr_node::Inspection;

use super::Checks;

/// Number of images kept for comparison. No node is further behind, and the memory for them is acceptable.
const KEPT_IMAGES: usize = 500;

impl Checks {
    pub(super) fn check_image(&mut self, id: i32, node: Inspection<'_>) -> Result<(), String> {
        let applied = node.applied();
        let memo = &mut self.nodes.entry(id).or_default().quorum;
        if memo.applied == applied {
            return Ok(());
        }
        memo.applied = applied;
        let image = node.image();
        match self.images.get(&applied.0) {
            Some(known) if known != image => {
                return Err(format!("I16: the image at {applied} differs from another node's"));
            }
            Some(_) => {}
            None => {
                self.images.insert(applied.0, image.clone());
                if self.images.len() > KEPT_IMAGES {
                    self.images.pop_first();
                }
            }
        }
        if applied > self.image.0 {
            self.image = (applied, image.clone());
            self.trims.forget_removed_replicas(image);
            check_brokers(image)?;
            self.check_in_sync_replicas()?;
        }
        Ok(())
    }
}

fn check_brokers(image: &Image) -> Result<(), String> {
    for topic in image.topics() {
        for (index, partition) in &topic.partitions {
            let name = format!("{}-{index}", topic.name);
            let is_fenced = |id| image.broker(id).is_none_or(|broker| broker.fenced);
            if let Some(leader) = partition.leader {
                if is_fenced(leader) {
                    return Err(format!("I19: {name} is led by node {leader}, which is fenced"));
                }
                if !partition.isr.contains(&leader) {
                    return Err(format!("I19: {name} is led by node {leader}, which is not in the ISR"));
                }
            }
            if let Some(removed) = partition.elr.iter().find(|id| !partition.is_replica(**id)) {
                return Err(format!("I6: node {removed} is in the ELR of {name} but has no replica"));
            }
            // The last member stays in the ISR even if it is fenced, because it has all committed records.
            if let Some(fenced) = partition.isr.iter().find(|id| partition.isr.len() > 1 && is_fenced(**id)) {
                return Err(format!("I19: node {fenced} is fenced and in the ISR of {name}"));
            }
        }
    }
    Ok(())
}
