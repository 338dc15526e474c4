//! Model of "Which cluster a command uses" in `docs/admin/configuration.md`. It shares no code with `kr`.

use super::case::{Case, Cluster, Command, ConfigFile, Context, CopyEnd, ExtraOption, Options, Trust};

/// Origin of an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    Context,
    Option(&'static str),
    CommandConfig,
    Variable(&'static str),
}

/// Brokers or a schema registry, with the origin of the address.
#[derive(Clone, Copy, Debug)]
pub struct Endpoint {
    pub cluster: Cluster,
    pub source: Source,
}

#[derive(Clone, Copy, Debug)]
pub struct Target {
    pub brokers: Endpoint,
    pub registry: Option<Endpoint>,
    /// Context whose rules apply, with its name.
    pub context: Option<(&'static str, Context)>,
    /// True if a `.kr.toml` that is not used would select another cluster.
    pub is_fallback: bool,
    /// True if such a file would select another context than the one that has the registry.
    pub is_registry_fallback: bool,
}

impl Target {
    pub fn is_dev(&self) -> bool {
        self.brokers.source == Source::Context && self.context.is_some_and(|(_, context)| context.is_dev)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    ConflictingOptions,
    NoRegistry,
    IgnoredOption,
    IgnoredProject,
    ReadOnly,
    NoTuiDeletes,
}

impl Refusal {
    /// Returns true if the command line is wrong.
    pub fn is_usage_error(self) -> bool {
        matches!(self, Self::ConflictingOptions | Self::NoRegistry)
    }
}

#[derive(Debug)]
pub struct Prediction {
    pub target: Target,
    /// Cluster that a copy reads.
    pub copied_from: Option<Target>,
    /// All reasons to refuse the change. `kr` may report any of them.
    pub refusals: Vec<Refusal>,
}

impl Prediction {
    pub fn is_usage_error(&self) -> bool {
        self.refusals.iter().any(|refusal| refusal.is_usage_error())
    }

    /// Returns the registries of a copy, if both of its ends have one and they differ.
    pub fn schema_copy(&self) -> Option<SchemaCopy> {
        let from = self.copied_from?.registry?.cluster;
        let to = self.target.registry?.cluster;
        (from != to).then_some(SchemaCopy { from, to })
    }
}

pub struct SchemaCopy {
    pub from: Cluster,
    pub to: Cluster,
}

/// Predicts a command other than `kr dev run`, which has a cluster of its own.
pub fn predict(case: &Case) -> Prediction {
    let selected = resolve(case, &case.options);
    let (target, copied_from) = match case.command {
        Command::CopyTo(end) => (resolve_copy_end(case, end, &selected), Some(selected)),
        Command::CopyFrom(end) => (selected, Some(resolve_copy_end(case, end, &selected))),
        _ => (selected, None),
    };

    let context = target.context.map(|(_, context)| context);
    let current = current_context(case).map(|name| find_context(case, name));
    let at_same_address = current.filter(|current| current.brokers == target.brokers.cluster);
    let may_delete_in_tui = target.is_dev() || context.is_some_and(|context| context.has_tui_deletes);
    let rules = [
        (Refusal::ConflictingOptions, has_conflicting_options(case)),
        (Refusal::NoRegistry, case.command.changes_only_schemas() && target.registry.is_none()),
        (Refusal::IgnoredOption, has_ignored_option(&case.options, &selected)),
        (Refusal::IgnoredProject, reaches_fallback(case, &target, copied_from)),
        (Refusal::ReadOnly, context.or(at_same_address).is_some_and(|context| context.is_read_only)),
        (Refusal::NoTuiDeletes, case.command == Command::Tui && !may_delete_in_tui),
    ];
    let refusals = rules.into_iter().filter_map(|(refusal, applies)| applies.then_some(refusal)).collect();
    Prediction { target, copied_from, refusals }
}

/// Returns true if the command changes or copies from a server that an ignored `.kr.toml` would replace.
fn reaches_fallback(case: &Case, target: &Target, source: Option<Target>) -> bool {
    if case.command.changes_only_schemas() {
        return target.is_registry_fallback;
    }
    let copies_schema =
        Prediction { target: *target, copied_from: source, refusals: Vec::new() }.schema_copy().is_some();
    target.is_fallback
        || source.is_some_and(|source| source.is_fallback)
        || copies_schema && target.is_registry_fallback
}

fn has_conflicting_options(case: &Case) -> bool {
    let options = &case.options;
    if options.second_context.is_some_and(|second| options.context.is_some_and(|name| name != second)) {
        return true;
    }
    let Some(name) = options.context.or(case.variables.kr_context) else { return false };

    // Only the context of the option overrules the brokers of variables.
    let of_variables = brokers_of_variables(case).filter(|_| options.context.is_none());
    let given = property_brokers(options).map(|given| given.cluster).or(of_variables);
    options.bootstrap_server.is_none() && given.is_some_and(|given| given != find_context(case, name).brokers)
}

fn brokers_of_variables(case: &Case) -> Option<Cluster> {
    case.variables.kr_bootstrap_servers.or(case.variables.kr_bootstrap)
}

/// Returns true if the line names a server that it does not use.
fn has_ignored_option(options: &Options, selected: &Target) -> bool {
    let is_property_replaced = options.property.is_some_and(|cluster| cluster != selected.brokers.cluster);
    is_property_replaced
        || match options.extra {
            Some(ExtraOption::BootstrapServer(second)) => options.bootstrap_server != Some(second),
            Some(ExtraOption::Registry(second)) => options.registry != Some(second),
            Some(ExtraOption::MisspelledProperty(cluster)) => cluster != selected.brokers.cluster,
            Some(ExtraOption::OtherProperty) | None => false,
        }
}

fn resolve(case: &Case, options: &Options) -> Target {
    let variables = &case.variables;
    let of_option = options.context.map(|name| find_context(case, name));
    let given_brokers = endpoint(options.bootstrap_server, Source::Option("--bootstrap-server"))
        .or(endpoint(of_option.map(|context| context.brokers), Source::Context))
        .or(property_brokers(options))
        .or(endpoint(variables.kr_bootstrap_servers, Source::Variable("KR_BOOTSTRAP_SERVERS")))
        .or(endpoint(variables.kr_bootstrap, Source::Variable("KR_BOOTSTRAP")));

    let named = options.context.or(variables.kr_context);
    let name = if given_brokers.is_some() { named } else { named.or(current_context(case)) };
    let context = name.map(|name| find_context(case, name));

    let last_resort = Endpoint {
        cluster: variables.kafka_bootstrap_servers,
        source: Source::Variable("KAFKA_BOOTSTRAP_SERVERS"),
    };
    let own_brokers = context.map(|context| context.brokers);
    let brokers = given_brokers.or(endpoint(own_brokers, Source::Context)).unwrap_or(last_resort);

    let own_registry = context.and_then(|context| context.registry);
    let of_shell =
        brokers_of_variables(case).or(variables.kr_context.map(|name| find_context(case, name).brokers));
    let overrules_shell = match named {
        Some(_) => of_option.zip(of_shell).is_some_and(|(context, of_shell)| context.brokers != of_shell),
        None => of_shell.is_some_and(|of_shell| of_shell != brokers.cluster),
    };
    let registry_of_shell = variables.kr_schema_registry_url.filter(|_| !overrules_shell);
    let registry = endpoint(options.registry, Source::Option("--schema-registry-url"))
        .or(endpoint(of_option.and_then(|context| context.registry), Source::Context))
        .or(endpoint(registry_of_shell, Source::Variable("KR_SCHEMA_REGISTRY_URL")))
        .or(endpoint(own_registry, Source::Context));

    let meant = ignored_project_file(case).and_then(|(project, trust)| {
        let current = project.current.filter(|_| named.is_none() && given_brokers.is_none());
        Some((project.contexts.get(current.or(name)?)?, *trust))
    });
    let is_fallback = meant.is_some_and(|(meant, trust)| {
        trust == Trust::ChangedSinceAccepted || meant.is_read_only || meant.brokers != brokers.cluster
    });
    let has_own_registry =
        own_registry.is_some() && own_registry == registry.map(|registry| registry.cluster);
    Target {
        brokers: unless_own(brokers, own_brokers),
        registry: registry.map(|registry| unless_own(registry, own_registry)),
        context: name.zip(context),
        is_fallback,
        is_registry_fallback: meant.is_some() && has_own_registry,
    }
}

/// Resolves `--to` or `--from`. Variables apply to it, but the options of the selected cluster do not.
fn resolve_copy_end(case: &Case, end: CopyEnd, other_end: &Target) -> Target {
    match end {
        CopyEnd::Context(name) => resolve(case, &Options { context: Some(name), ..Options::default() }),
        CopyEnd::Address(cluster) => {
            let mut narrowed = case.clone();
            let of_other_cluster =
                case.variables.kr_context.filter(|name| find_context(case, name).brokers != cluster);
            if of_other_cluster.is_some() && of_other_cluster == other_end.context.map(|(name, _)| name) {
                narrowed.variables.kr_context = None;
            }

            let mut target =
                resolve(&narrowed, &Options { bootstrap_server: Some(cluster), ..Options::default() });
            if target.brokers.source != Source::Context {
                target.brokers.source = Source::Option("--to");
            }
            if of_other_cluster.is_some() && narrowed.variables.kr_context.is_some() {
                let variable = Source::Variable("KR_SCHEMA_REGISTRY_URL");
                target.registry = endpoint(case.variables.kr_schema_registry_url, variable);
            }
            target
        }
    }
}

fn property_brokers(options: &Options) -> Option<Endpoint> {
    let of_file = options.command_config.map(|(cluster, _)| cluster);
    endpoint(options.property, Source::Option("-X")).or(endpoint(of_file, Source::CommandConfig))
}

fn endpoint(cluster: Option<Cluster>, source: Source) -> Option<Endpoint> {
    cluster.map(|cluster| Endpoint { cluster, source })
}

/// Makes the context the source of an address that equals its own, because that replaces nothing.
fn unless_own(given: Endpoint, own: Option<Cluster>) -> Endpoint {
    if own == Some(given.cluster) { Endpoint { source: Source::Context, ..given } } else { given }
}

fn find_context(case: &Case, name: &str) -> Context {
    let mut versions = files_in_effect(case).filter_map(|file| file.contexts.get(name));
    let mut context = *versions.next().expect("cases name only defined contexts");

    // A context of the project keeps the rules of the personal ones that it displaces.
    let Some(project) = accepted_project_file(case).filter(|file| file.contexts.contains_key(name)) else {
        return context;
    };
    let personal = &case.personal;
    let old_current = personal.current.filter(|_| project.current == Some(name));
    let old_current =
        old_current.map(|name| &personal.contexts[name]).filter(|old| old.brokers == context.brokers);
    for old in versions.chain(old_current) {
        context.is_read_only |= old.is_read_only;
        context.has_tui_deletes &= old.has_tui_deletes || old.is_dev;
    }
    context
}

fn current_context(case: &Case) -> Option<&'static str> {
    files_in_effect(case).find_map(|file| file.current)
}

/// Returns the configuration files. The first one overrides the second.
fn files_in_effect(case: &Case) -> impl Iterator<Item = &ConfigFile> {
    let main_file = case.options.config.as_ref().unwrap_or(&case.personal);
    accepted_project_file(case).into_iter().chain([main_file])
}

fn accepted_project_file(case: &Case) -> Option<&ConfigFile> {
    project_file(case).filter(|(_, trust)| *trust == Trust::Accepted).map(|(file, _)| file)
}

fn ignored_project_file(case: &Case) -> Option<&(ConfigFile, Trust)> {
    project_file(case).filter(|(_, trust)| *trust != Trust::Accepted)
}

/// Returns the `.kr.toml`. With `--config`, it does not count.
fn project_file(case: &Case) -> Option<&(ConfigFile, Trust)> {
    case.project.as_ref().filter(|_| case.options.config.is_none())
}
