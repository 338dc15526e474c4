//! Finds the lines of the values in a YAML text, with one pass for any number of them.

use kr_text::yaml::tree;

use super::origin::Step;

/// Positions of all values in a text.
#[derive(Debug)]
pub(super) struct LineIndex {
    /// Documents that are not empty.
    documents: Vec<Node>,
    /// Byte offsets of the line ends.
    line_ends: Vec<usize>,
}

/// Position of a value and of its parts.
#[derive(Debug)]
struct Node {
    /// Byte offset of its key, or in a list of the value itself.
    offset: usize,
    /// Key in its mapping, or the text of a string in a list.
    name: Box<str>,
    children: Box<[Node]>,
}

impl LineIndex {
    /// Parses the text. A malformed one has no lines.
    pub(super) fn of(text: &str) -> Self {
        let documents = tree::parse(text).unwrap_or_default();
        let has_content = |root: &&tree::Node| !root.entries().is_empty() || !root.to_value().is_null();
        let node =
            |root: &tree::Node| Node { offset: root.range.start, name: "".into(), children: children(root) };
        Self {
            documents: documents.iter().map(|root| &**root).filter(has_content).map(node).collect(),
            line_ends: text.match_indices('\n').map(|(offset, _)| offset).collect(),
        }
    }

    /// Returns the line, from 1, of the value at a path, or of the last one on that path that exists.
    pub(super) fn line(&self, document: usize, path: &[Step]) -> Option<usize> {
        let mut node = self.documents.get(document)?;
        for step in path {
            let child = match step {
                Step::Key(key) => node.children.iter().find(|child| *child.name == **key),
                Step::Index(index) => node.children.get(*index),
            };
            let Some(child) = child else { break };
            node = child;
        }

        Some(self.line_ends.partition_point(|end| *end < node.offset) + 1)
    }
}

/// Returns the positions of the parts of a value. Those of an alias are at its anchor.
fn children(parent: &tree::Node) -> Box<[Node]> {
    let node = |entry: &tree::NodeEntry| Node {
        offset: entry.key.as_ref().unwrap_or(&entry.value).target().range.start,
        name: entry.name().unwrap_or_default().into(),
        children: children(&entry.value),
    };
    parent.target().entries().iter().map(node).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_leads_to_the_line_of_its_last_existing_value() {
        let index = LineIndex::of("---\n---\ntopics:\n  - name: a\n\n  - name: b\n    \"size\": 1\n  - c\n");
        let key = |name: &str| Step::Key(name.to_owned());
        let line = |rest: &[Step]| index.line(0, &[&[key("topics")], rest].concat());

        assert_eq!(line(&[]), Some(3));
        assert_eq!(line(&[Step::Index(1)]), Some(6));
        assert_eq!(line(&[Step::Index(1), key("size")]), Some(7));
        assert_eq!(line(&[Step::Index(0), key("missing")]), Some(4));
        assert_eq!(line(&[Step::Index(2)]), Some(8));
        assert_eq!(index.line(1, &[]), None);
    }
}
