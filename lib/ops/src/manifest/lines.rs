//! Finds the lines of the values in a YAML text, with one pass for any number of them.
//!
//! The parser reports no positions. But it lends keys and plain strings from the text, so their addresses show where they
//! are. Other values, such as a number in a list, get the line of the value that contains them.

use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};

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
#[derive(Debug, Default)]
struct Node {
    /// Byte offset of its key, or in a list of the value itself.
    offset: Option<usize>,
    /// Key in its mapping, or the text of a string in a list.
    name: Box<str>,
    children: Box<[Node]>,
}

impl LineIndex {
    /// Parses the text. It must have passed the limits of [`kr_text::document`].
    pub(super) fn of(text: &str) -> Self {
        let reader = NodeReader { text };
        let documents = serde_norway::Deserializer::from_str(text);
        Self {
            documents: documents.map_while(|document| reader.deserialize(document).ok()).flatten().collect(),
            line_ends: text.match_indices('\n').map(|(offset, _)| offset).collect(),
        }
    }

    /// Returns the line, from 1, of the value at a path, or of the last one on that path that exists.
    pub(super) fn line(&self, document: usize, path: &[Step]) -> Option<usize> {
        let mut node = self.documents.get(document)?;
        let mut offset = node.offset;
        for step in path {
            let child = match step {
                Step::Key(key) => node.children.iter().find(|child| *child.name == **key),
                Step::Index(index) => node.children.get(*index),
            };
            let Some(child) = child else { break };
            node = child;
            offset = child.offset.or(offset);
        }

        let offset = offset?;
        Some(self.line_ends.partition_point(|end| *end < offset) + 1)
    }
}

impl Node {
    fn of_children(children: Vec<Self>) -> Self {
        let offset = children.first().and_then(|first| first.offset);
        Self { offset, children: children.into(), ..Self::default() }
    }
}

/// Reads a value of this text as a node, or as `None` if it is null.
#[derive(Clone, Copy)]
struct NodeReader<'a> {
    text: &'a str,
}

impl<'de> DeserializeSeed<'de> for NodeReader<'de> {
    type Value = Option<Node>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_any(self)
    }
}

/// Declares the methods of a visitor for scalars whose position is unknown.
macro_rules! visit_without_position {
    ($($method:ident($kind:ty)),*) => {$(
        fn $method<E: Error>(self, _: $kind) -> Result<Self::Value, E> {
            Ok(Some(Node::default()))
        }
    )*};
}

impl<'de> Visitor<'de> for NodeReader<'de> {
    type Value = Option<Node>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    visit_without_position!(
        visit_bool(bool),
        visit_i64(i64),
        visit_i128(i128),
        visit_u64(u64),
        visit_u128(u128),
        visit_f64(f64)
    );

    fn visit_unit<E: Error>(self) -> Result<Self::Value, E> {
        Ok(None)
    }

    fn visit_none<E: Error>(self) -> Result<Self::Value, E> {
        Ok(None)
    }

    fn visit_str<E: Error>(self, string: &str) -> Result<Self::Value, E> {
        Ok(Some(Node { name: string.into(), ..Node::default() }))
    }

    fn visit_borrowed_str<E: Error>(self, string: &'de str) -> Result<Self::Value, E> {
        let offset = string.as_ptr().addr().checked_sub(self.text.as_ptr().addr());
        Ok(Some(Node { offset, name: string.into(), ..Node::default() }))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
        let mut children = Vec::new();
        while let Some(element) = list.next_element_seed(self)? {
            children.push(element.unwrap_or_default());
        }
        Ok(Some(Node::of_children(children)))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut mapping: A) -> Result<Self::Value, A::Error> {
        let mut children = Vec::new();
        while let Some(key) = mapping.next_key_seed(self)? {
            let value = mapping.next_value_seed(self)?.unwrap_or_default();
            children.push(Node { children: value.children, ..key.unwrap_or_default() });
        }
        Ok(Some(Node::of_children(children)))
    }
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
