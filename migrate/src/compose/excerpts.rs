//! Excerpts of a Compose file: one service, and the text that it may refer to.

use std::collections::BTreeMap;

use kr_text::yaml::tree::Node;

use super::yaml_edit::lines_of;

/// File that is split into the services from which no other inherits, and the rest.
pub(super) struct Excerpts {
    shared: String,
    /// Lines of those services in their order, each with its position in `shared`.
    services: Vec<(usize, String)>,
    indexes: BTreeMap<String, usize>,
}

impl Excerpts {
    pub(super) fn new(text: &str, root: &Node) -> Self {
        let mut excerpts = Self { shared: String::new(), services: Vec::new(), indexes: BTreeMap::new() };
        let services = root.get("services").unwrap_or(root);
        let extended =
            services.merged_entries().into_iter().filter_map(|(_, entry)| entry.value.get("extends"));
        let bases = Vec::from_iter(extended.map(|base| base.get("service").unwrap_or(base).to_value()));
        // A reference can stand for any name.
        let is_base = |name| {
            bases.iter().any(|base| base.as_str().is_none_or(|base| base == name || base.contains('$')))
        };

        let mut copied = 0;
        for entry in services.entries().iter().filter(|entry| !has_anchor(&entry.value)) {
            let Some(name) = entry.name().filter(|name| !is_base(*name)) else { continue };
            let Some(lines) = lines_of(text, services, entry).filter(|lines| lines.start >= copied) else {
                continue;
            };
            excerpts.shared += &text[copied..lines.start];
            copied = lines.end;
            excerpts.indexes.insert(name.to_owned(), excerpts.services.len());
            excerpts.services.push((excerpts.shared.len(), text[lines].to_owned()));
        }
        excerpts.shared += &text[copied..];
        excerpts
    }

    /// Returns the excerpt of a service, unless it belongs to the shared text.
    pub(super) fn of(&self, service: &str) -> Option<String> {
        let (position, lines) = &self.services[*self.indexes.get(service)?];
        let (before, after) = self.shared.split_at(*position);
        Some([before, lines, after].concat())
    }

    /// Takes the lines of a service from its edited excerpt. Returns false if other lines have changed.
    pub(super) fn adopt(&mut self, service: &str, excerpt: &str, root: &Node) -> bool {
        let services = root.get("services").unwrap_or(root);
        let entry = services.entries().iter().find(|entry| entry.name() == Some(service));
        let Some(edited) = entry.and_then(|entry| lines_of(excerpt, services, entry)) else { return false };

        let (position, lines) = &mut self.services[self.indexes[service]];
        let is_local = (&excerpt[..edited.start], &excerpt[edited.end..]) == self.shared.split_at(*position);
        if is_local {
            *lines = excerpt[edited].to_owned();
        }
        is_local
    }

    /// Returns the file with all adopted edits.
    pub(super) fn whole(&self) -> String {
        let mut text = String::new();
        let mut copied = 0;
        for (position, lines) in &self.services {
            text.extend([&self.shared[copied..*position], lines]);
            copied = *position;
        }
        text + &self.shared[copied..]
    }
}

fn has_anchor(node: &Node) -> bool {
    let mut parts = node.entries().iter().flat_map(|entry| entry.key.iter().chain([&entry.value]));
    node.anchor.is_some() || parts.any(|part| has_anchor(part))
}
