//! The `kr` command that prints the content of the current page. It is shown in the `$` line, so that users can copy it
//! into a script or use it with a screen reader.

use kr_monitor::event::scope::Scope;
use kr_monitor::state::health::Health;
use kr_records::search::{PAGE_RECORDS, SearchStart};
use kr_text::shell::{self, operand};
use kr_wire::fetch::IsolationLevel;

use crate::model::scenario::ScenarioRun;
use crate::model::{Model, Page, Screen};
use crate::tables::{Entity, TransactionKey, groups};
use crate::theme::Tone;

/// Returns the command line for the page, or for the shown step of a scenario. It is empty while the temporary cluster
/// starts or ends, because no command can select it then.
pub fn of(model: &Model) -> String {
    let is_playing = model.scenario.as_ref().and_then(ScenarioRun::progress).is_some();
    match model.shown_scenario().and_then(ScenarioRun::shown_step) {
        Some(step) => step.command.clone(),
        None if model.is_temporary() && !is_playing => String::new(),
        None => format!("{} {}", program(model), command_of_page(model)),
    }
}

/// Returns advice whose commands act on the cluster of the screen, which need not be that of the shell.
pub fn in_advice(model: &Model, advice: &str) -> String {
    let mut parts = advice.split("`kr ");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for command in parts {
        // These commands are complete, and would store further options in the context.
        let changes_context = command.starts_with("context add ") || command.starts_with("context edit ");
        let program = if changes_context { "kr".to_owned() } else { program(model) };
        text.extend(["`", &program, " ", command]);
    }
    text
}

/// Returns `kr` with the options that select the cluster.
fn program(model: &Model) -> String {
    format!("kr {}", model.settings.cli_options).trim_end().to_owned()
}

fn command_of_page(model: &Model) -> String {
    match model.page() {
        Page::List { screen, scope } => list_command(model, *screen, scope.as_ref()),
        Page::Detail(Entity::Partition(topic_partition)) => {
            let has_problem = model.cluster_state().health(topic_partition).is_some_and(Health::is_problem);
            let (topic, partition) = (&topic_partition.topic, topic_partition.partition);
            match has_problem {
                true => format!("explain {}", operand(&topic_partition.to_string())),
                false => format!("partition describe {} -p {partition} --epochs", shell::option("-t", topic)),
            }
        }
        Page::Detail(Entity::Broker(id)) => format!("broker describe {id}"),
        Page::Detail(Entity::Voter(_)) => "quorum status".to_owned(),
        Page::Detail(Entity::Group(id)) => {
            let status = groups::status(model.cluster_state(), id);
            let has_problem = status.is_some_and(|status| status.tone >= Tone::Note);
            match has_problem {
                true => format!("explain {}", shell::option("--group", id)),
                false => format!("group describe {}", operand(id)),
            }
        }
        Page::Detail(Entity::Topic(name)) => format!("topic describe {}", operand(name)),
        Page::Detail(Entity::Transaction(TransactionKey::Id(id))) => format!("txn describe {}", operand(id)),
        Page::Detail(Entity::Transaction(TransactionKey::Blocking(partition, _))) => {
            format!("txn hung {}", shell::option("--topic", &partition.topic))
        }
        Page::Detail(Entity::Acl(acl)) => {
            format!("acl list {}", shell::option("--principal", &acl.principal))
        }
        Page::Detail(Entity::Event(_)) => "watch --since-start --all".to_owned(),
        Page::Detail(Entity::Records(source)) => {
            with_operand("consume", &source.topic, &search_options(model))
        }
        Page::Detail(Entity::Record(at, offset)) => {
            let options = format!(" -p {} -o {offset} -n 1{} -J", at.partition, reading_options(model));
            with_operand("consume", &at.topic, &options)
        }
    }
}

/// Returns the options of `kr consume` for the records on the page.
fn search_options(model: &Model) -> String {
    let Some(browser) = &model.records else { return String::new() };
    let request = &browser.request;
    let partition = request.partition.map(|id| format!(" -p {id}")).unwrap_or_default();
    let times =
        browser.found().into_iter().flat_map(|found| &found.records).filter_map(|record| record.timestamp_ms);
    let range = match (&request.start, &browser.from, times.clone().min().zip(times.max())) {
        (SearchStart::Before(_) | SearchStart::After(_), _, Some((first, last))) => {
            format!("-o @{first}:{}", last.saturating_add(1))
        }
        (_, Some((from, _)), _) => format!("{} -n {PAGE_RECORDS}", shell::option("-o", from)),
        _ => format!("--tail {PAGE_RECORDS}{}", if browser.is_following() { " -F" } else { "" }),
    };
    let condition =
        request.query.as_ref().map(|query| format!(" {}", shell::option("--where", &query.expression)));
    let fields: String = browser.visible_fields().map(|path| format!(r"\t%{{{path}}}")).collect();
    let value = if browser.shows_whole_values() { r"\t%v" } else { "" };
    let output = if fields.is_empty() {
        "-J".to_owned()
    } else {
        shell::option("-f", &format!(r"%k{fields}{value}\n"))
    };
    format!("{partition} {range}{}{} {output}", reading_options(model), condition.unwrap_or_default())
}

/// Returns the options for isolation and decoding.
fn reading_options(model: &Model) -> String {
    let Some(browser) = &model.records else { return String::new() };
    let is_uncommitted = browser.request.isolation == IsolationLevel::ReadUncommitted;
    let mut records = browser.found().into_iter().flat_map(|found| &found.records);
    let is_decoded =
        records.any(|record| record.decoded.key.text().or(record.decoded.value.text()).is_some());
    let options =
        [(is_uncommitted, " --uncommitted"), (browser.request.is_raw, " --raw"), (is_decoded, " --decode")];
    options.into_iter().filter_map(|(is_set, option)| is_set.then_some(option)).collect()
}

/// Returns the command that prints the list of a screen, with its scope and filter as far as options exist for them.
fn list_command(model: &Model, screen: Screen, scope: Option<&Scope>) -> String {
    let hides_internal_topics = model.list().has_folded();
    let internal = if hides_internal_topics { "" } else { " --include-internal" };
    let list = match screen {
        Screen::Pulse => return "pulse".to_owned(),
        Screen::Quorum => "quorum status".to_owned(),
        Screen::Brokers => "broker list -o wide".to_owned(),
        Screen::Topics => format!("topic list{internal}"),
        Screen::Partitions => format!("partition list{internal}"),
        Screen::Groups => "group list".to_owned(),
        Screen::Transactions => "txn list".to_owned(),
        Screen::Acls => "acl list".to_owned(),
        Screen::Events => {
            let narrowed = match scope {
                Some(Scope::Topic(name)) => format!(" {}", shell::option("--topic", name)),
                Some(Scope::Partition(topic_partition)) => {
                    format!(
                        " {} -p {}",
                        shell::option("--topic", &topic_partition.topic),
                        topic_partition.partition
                    )
                }
                Some(Scope::Broker(id)) => format!(" --broker {id}"),
                None => String::new(),
            };
            format!("watch --since-start{narrowed}")
        }
        Screen::Lab => {
            return match model.settings.dev_name.as_str() {
                "" | "dev" => "dev status".to_owned(),
                name => format!("dev status {}", shell::option("--name", name)),
            };
        }
    };
    filtered(&list, screen, scope, model.list().filter.text())
}

/// Adds the options that match a filter. Terms without an option are listed in a comment.
fn filtered(command: &str, screen: Screen, scope: Option<&Scope>, filter: &str) -> String {
    let mut options: Vec<String> = Vec::new();
    let mut unsupported_terms = String::new();
    let taken_by_scope = match scope {
        Some(Scope::Topic(_)) => Some("--regex"),
        Some(Scope::Broker(_)) => Some("--broker"),
        _ => None,
    };
    let has_filter_options = matches!(screen, Screen::Topics | Screen::Partitions);
    for term in filter.split_whitespace().filter(|term| *term != "and") {
        let option = if has_filter_options { option(term) } else { None };
        let Some(option) = option else {
            unsupported_terms.extend([" ", term]);
            continue;
        };
        if options.contains(&option) {
            continue;
        }

        // The command accepts each option once, and no pattern beside the name of a topic.
        let is_taken = options.iter().any(|earlier| flag_of(earlier) == flag_of(&option));
        if is_taken || Some(flag_of(&option)) == taken_by_scope {
            unsupported_terms.extend([" ", term]);
        } else {
            options.push(option);
        }
    }

    let options: String = options.iter().flat_map(|option| [" ", option]).collect();
    let list = match scope {
        Some(Scope::Topic(name)) if screen == Screen::Partitions => with_operand(command, name, &options),
        Some(Scope::Broker(id)) if screen == Screen::Partitions => {
            format!("{command} --broker {id}{options}")
        }
        _ => format!("{command}{options}"),
    };
    if unsupported_terms.is_empty() {
        list
    } else {
        format!("{list}  # without the filter{unsupported_terms}")
    }
}

/// Returns an option without its value.
fn flag_of(option: &str) -> &str {
    option.split_once([' ', '=']).map_or(option, |(flag, _)| flag)
}

/// Returns a command with a name and options. The name comes last if it looks like an option.
fn with_operand(command: &str, name: &str, options: &str) -> String {
    format!("{command} {}", shell::operand_with(name, options))
}

/// Filter terms with an equivalent command line option.
const FLAGS: [(&str, &str); 8] = [
    ("under-replicated", "--under-replicated"),
    ("isr<rf", "--under-replicated"),
    ("urp", "--under-replicated"),
    ("urp>0", "--under-replicated"),
    ("offline", "--offline"),
    ("offline>0", "--offline"),
    ("<min", "--under-min-isr"),
    ("under-min>0", "--under-min-isr"),
];

/// Returns the option that selects the same topics or partitions as a filter term.
fn option(term: &str) -> Option<String> {
    if let Some((_, flag)) = FLAGS.iter().find(|(known, _)| term.eq_ignore_ascii_case(known)) {
        return Some((*flag).to_owned());
    }
    let node = |id: &str| id.parse::<u32>().ok();
    if let Some(id) = term.strip_prefix("leader=").and_then(node) {
        return Some(format!("--leader {id}"));
    }
    if let Some(id) = term.strip_prefix("replicas~").and_then(node) {
        return Some(format!("--broker {id}"));
    }
    let pattern = if let Some(name) = term.strip_prefix("topic=") {
        literal(name)
    } else if let Some(parts) = term.strip_prefix("topic~") {
        let parts: Vec<String> = parts.split('|').map(literal).collect();
        format!(".*{}.*", if parts.len() == 1 { parts.concat() } else { format!("({})", parts.join("|")) })
    } else {
        // A plain word also matches states, which `--regex` does not.
        let is_of_a_state = |state: &&'static str| state.to_lowercase().contains(&term.to_lowercase());
        let synonyms = Health::SYNONYMS.map(|(synonym, _)| synonym);
        if term.contains(['!', '<', '>', '=', '~'])
            || Health::WORDS.iter().chain(&synonyms).any(is_of_a_state)
        {
            return None;
        }
        format!(".*{}.*", literal(term))
    };
    // Filters ignore case.
    Some(shell::option("--regex", &format!("(?i){pattern}")))
}

/// Returns a regular expression that matches the word literally.
fn literal(word: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_');
    word.chars().map(|c| if is_plain(c) { c.to_string() } else { format!("\\{c}") }).collect()
}
