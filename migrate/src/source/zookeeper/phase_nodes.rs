//! Selects the few ZooKeeper nodes that determine the phase, so that polling does not read the whole tree.

use crate::tree::Tree;

/// Set of nodes to read. Paths are relative to the chroot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PhaseNodes {
    /// Controller, progress of the copy, and registered brokers.
    Basic,
    /// Also assignments and deletions, because a migration waits for every broker with a replica of a remaining topic.
    Topics,
}

impl PhaseNodes {
    /// Selects the next part to read: topics matter until a KRaft controller has taken over.
    pub fn after(heads: &Tree) -> Option<Self> {
        let controller = heads.get("/controller");
        let is_taken_over = controller.is_some_and(|node| node.stat.ephemeral_owner == 0);
        (!is_taken_over).then_some(Self::Topics)
    }

    /// Extracts these nodes from below a chroot of a complete tree; `None` if the chroot does not exist.
    pub fn of(self, whole: &Tree, chroot: &str) -> Option<Tree> {
        let chroot = chroot.trim_end_matches('/');
        let absolute = |path: &str| format!("{chroot}{path}");
        if !chroot.is_empty() {
            whole.get(chroot)?;
        }
        let mut tree = Tree::default();
        let mut stack = vec![String::from("/")];
        while let Some(path) = stack.pop() {
            let whole_path =
                if path == "/" && !chroot.is_empty() { chroot.to_owned() } else { absolute(&path) };
            let node = whole.get(&whole_path).expect("it was listed");
            if path != "/" {
                let copied = tree.create(&path, node.data.clone(), whole.acl(node), node.stat);
                copied.expect("the parent exists and the node is new");
            }
            if self.has_below(&path) {
                let base = if path == "/" { "" } else { path.as_str() };
                let below = whole.children(&whole_path).map(|name| format!("{base}/{name}"));
                stack.extend(below.filter(|path| self.has(path)));
            }
        }
        Some(tree)
    }

    /// Returns true if a node is in the set.
    pub fn has(self, path: &str) -> bool {
        let parts: Vec<&str> = path.split('/').skip(1).collect();
        match parts[..] {
            [""] | ["controller" | "controller_epoch" | "migration" | "cluster" | "brokers"] => true,
            ["cluster", "id"] | ["brokers", "ids"] | ["brokers", "ids", _] => true,
            ["brokers", "topics"] | ["brokers", "topics", _] => self == Self::Topics,
            ["admin"] | ["admin", "delete_topics"] | ["admin", "delete_topics", _] => self == Self::Topics,
            _ => false,
        }
    }

    /// Returns true if anything below a node is in the set.
    pub fn has_below(self, path: &str) -> bool {
        match path {
            "/" | "/brokers" | "/brokers/ids" | "/cluster" => true,
            "/brokers/topics" | "/admin" | "/admin/delete_topics" => self == Self::Topics,
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::{Acl, Stat};

    #[test]
    fn topics_are_read_without_partitions_and_only_before_the_copy() {
        for (path, heads, topics) in [
            ("/", true, true),
            ("/migration", true, true),
            ("/brokers/ids/1", true, true),
            ("/brokers/topics", false, true),
            ("/brokers/topics/t", false, true),
            ("/brokers/topics/t/partitions", false, false),
            ("/admin/delete_topics/t", false, true),
            ("/config", false, false),
        ] {
            assert_eq!(
                (PhaseNodes::Basic.has(path), PhaseNodes::Topics.has(path)),
                (heads, topics),
                "{path}"
            );
        }
        let mut tree = Tree::default();
        assert_eq!(PhaseNodes::after(&tree), Some(PhaseNodes::Topics));
        tree.create("/controller", None, Acl::open(), Stat::default()).expect("a new node");
        assert_eq!(PhaseNodes::after(&tree), None);
        tree.stat_mut("/controller").expect("it exists").ephemeral_owner = 5;
        assert_eq!(PhaseNodes::after(&tree), Some(PhaseNodes::Topics));
    }

    #[test]
    fn nodes_below_a_chroot_are_extracted_as_a_tree() {
        let mut whole = Tree::default();
        for path in [
            "/k",
            "/k/brokers",
            "/k/brokers/topics",
            "/k/brokers/topics/t",
            "/k/brokers/topics/t/partitions",
            "/x",
        ] {
            whole.create(path, None, Acl::open(), Stat::default()).expect(path);
        }
        let paths = |chroot: &str| {
            let tree = PhaseNodes::Topics.of(&whole, chroot)?;
            Some(tree.walk().map(|(path, _)| path).collect::<Vec<_>>())
        };
        assert_eq!(
            paths("/k"),
            Some(["/", "/brokers", "/brokers/topics", "/brokers/topics/t"].map(str::to_owned).into())
        );
        assert_eq!((paths("/"), paths("/none")), (Some(vec!["/".to_owned()]), None));
    }
}
