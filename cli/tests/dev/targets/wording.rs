//! Words with which `kr` must name the target of a change.

use super::invocation::Invocation;
use super::model::{Prediction, Source, Target};

/// Address that does not come from a context.
#[derive(Clone)]
struct Address {
    /// Words before the address in a question.
    prefix: &'static str,
    address: String,
    /// Source, if `kr` must name it.
    source: Option<String>,
}

impl Address {
    fn with_source(&self) -> String {
        match &self.source {
            Some(source) => format!("{} (from {source})", self.address),
            None => self.address.clone(),
        }
    }
}

pub struct Wording {
    context: Option<&'static str>,
    /// Addresses that the command changes. Those of the context are left out.
    changed: Vec<Address>,
    /// Registry, unless it is the context's. The command may not use it.
    registry: Option<Address>,
}

impl Wording {
    pub fn new(invocation: &Invocation<'_>, prediction: &Prediction) -> Self {
        let target = &prediction.target;
        let brokers = Some(target.brokers).filter(|brokers| brokers.source != Source::Context);
        let brokers = brokers.map(|brokers| Address {
            prefix: "",
            address: invocation.clusters.address(brokers.cluster).to_owned(),
            source: source_name(invocation, target, brokers.source),
        });
        let registry = target.registry.filter(|registry| registry.source != Source::Context);
        let registry = registry.map(|registry| Address {
            prefix: "schema registry ",
            address: invocation.clusters.registry_url(registry.cluster).to_owned(),
            source: source_name(invocation, target, registry.source),
        });

        let is_schema_change = invocation.case.command.changes_only_schemas();
        let mut changed = Vec::new();
        if !is_schema_change {
            changed.extend(brokers);
        }
        if is_schema_change || prediction.schema_copy().is_some() {
            changed.extend(registry.clone());
        }
        Self { context: target.context.map(|(name, _)| name), changed, registry }
    }

    pub fn assert_in_question(&self, question: &str) {
        assert_contains(question, &self.place());
        // This warning is about the registry of a copy's source.
        let of_target = question.lines().filter(|line| !line.starts_with("warning: the schemas of context"));
        assert_sources(&of_target.collect::<Vec<_>>().join("\n"), &self.changed);
    }

    /// Checks the TUI's dialog, which puts no quotes around the name of a context.
    pub fn assert_in_dialog(&self, screen: &str) {
        let (_header, page) = screen.split_once('\n').expect("the screen has several lines");
        assert_contains(&page.replace('"', ""), &self.place().replace('"', ""));
        assert_sources(page, &self.changed);
    }

    pub fn assert_in_journal(&self, table: &str) {
        self.assert_plain_context_in(table);
        assert_sources(table, &self.changed);
    }

    /// Checks the TUI's header, which also names a registry that replaces the context's.
    pub fn assert_in_header(&self, header: &str) {
        self.assert_plain_context_in(header);
        for brokers in &self.changed {
            assert_contains(header, &brokers.address);
        }

        let mut addresses = self.changed.clone();
        if self.context.is_some() {
            addresses.extend(self.registry.clone());
        }
        assert_sources(header, &addresses);
    }

    fn assert_plain_context_in(&self, text: &str) {
        if let Some(name) = self.context.filter(|_| self.changed.is_empty()) {
            assert_contains(text, &format!(" {name} "));
        }
    }

    fn place(&self) -> String {
        let addresses = self.changed.iter().map(|given| format!("{}{}", given.prefix, given.with_source()));
        let addresses = addresses.collect::<Vec<_>>().join(" and ");
        match self.context {
            Some(name) if self.changed.is_empty() => format!("in context \"{name}\""),
            Some(name) => format!("at {addresses}, with the settings of context \"{name}\""),
            None => format!("at {addresses}"),
        }
    }
}

fn source_name(invocation: &Invocation<'_>, target: &Target, source: Source) -> Option<String> {
    match source {
        Source::Context => None,
        // Without a context, an option replaces nothing.
        Source::Option(option) => target.context.is_some().then(|| option.to_owned()),
        Source::CommandConfig => Some(invocation.command_config_path()),
        Source::Variable(variable) => Some(format!("${variable}")),
    }
}

/// Checks that a text names the sources of these addresses, and no other source.
fn assert_sources(text: &str, addresses: &[Address]) {
    let mut rest = text.to_owned();
    for address in addresses.iter().filter(|address| address.source.is_some()) {
        assert_contains(text, &address.with_source());
        rest = rest.replace(&address.with_source(), "");
    }
    assert!(!rest.contains("(from "), "an unexpected source is named:\n{text}");
}

fn assert_contains(text: &str, expected: &str) {
    assert!(text.contains(expected), "the target is not named as `{expected}`:\n{text}");
}
