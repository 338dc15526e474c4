//! `kr topic create`: creates topics. Partitions and replicas default to the settings of the cluster.

mod topic_file;

pub use topic_file::parse_assignment;

use std::collections::BTreeMap;

use kr_client::ErrorCode;
use kr_client::admin::{CreatedTopic, NewTopic};
use kr_maps::CollectMap;
use kr_ops::existing::topic::ExistingTopic;
use kr_ops::existing::{self, SettingDifference};
use kr_ops::review::row::{ReviewRow, Sign, Subject};
use kr_ops::send::Target;
use kr_ops::topic_creation;

use crate::change::resource_configs::pairs::{refuse_conflicts, topic_config};
use crate::commands::prelude::*;
use crate::inputs::cluster_files::EnvFileArgs;
use crate::inputs::selection::names::TopicNames;
use crate::output::Incomplete;

declare!("topic create", selects: Cluster, needs: [Brokers], covers: Named);

const EXAMPLES: &str = "\
Examples:
  kr topic create orders -p 6 -r 3 -C retention.ms=86400000
  kr topic create orders-copy --like orders
  kr topic create --file topics.yaml --if-not-exists --dry-run
  kr topic create audit --assign 1:2,2:3";

/// Arguments of `kr topic create`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct CreateArgs {
    #[command(flatten)]
    names: TopicNames,
    /// Number of partitions [default: num.partitions of the cluster]
    #[arg(short = 'p', long, value_name = "N", value_parser = clap::value_parser!(i32).range(1..))]
    partitions: Option<i32>,
    /// Replicas per partition [default: default.replication.factor of the cluster]
    #[arg(short = 'r', long = "replication-factor", alias = "replicas", value_name = "N")]
    #[arg(value_parser = clap::value_parser!(i16).range(1..))]
    replication_factor: Option<i16>,
    /// Set a topic config, also with --config KEY=VALUE; may be repeated
    #[arg(short = 'C', long = "config-entry", alias = "topic-config", value_name = "KEY=VALUE")]
    #[arg(value_parser = topic_config, add = Names::Pairs(&Names::TopicConfigs))]
    configs: Vec<(String, String)>,
    /// Brokers of each partition, preferred leader first, such as 1:2:3,2:3:1
    #[arg(long, value_name = "BROKERS", conflicts_with_all = ["partitions", "replication_factor"])]
    #[arg(add = Names::FreeText)]
    assign: Option<String>,
    /// Copy partitions, replicas and configs of this topic, unless other options set them
    #[arg(long, value_name = "TOPIC", conflicts_with = "assign", add = Names::TOPICS)]
    like: Option<String>,
    /// Read topics from a YAML or JSON file: a list of name, partitions, replication_factor, configs, assign; a cluster
    /// file; or the output of `kr topic describe`
    #[arg(long = "file", value_name = "FILE", conflicts_with_all = ["partitions", "replication_factor", "assign", "like"])]
    #[arg(add = Names::Paths)]
    from_file: Option<String>,
    #[command(flatten)]
    variables: EnvFileArgs,
    /// Succeed if the topic already exists; leave it unchanged, and show the settings that differ
    #[arg(long)]
    if_not_exists: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub(crate) struct TopicCreateRow {
    name: String,
    /// ID of the topic; null for a new topic in a dry run, and on clusters older than 2.8.
    id: Option<String>,
    partitions: Option<i32>,
    replication_factor: Option<i16>,
    /// True if the topic already existed.
    pub existed: bool,
    /// Requested settings that an existing topic does not have, or that could not be read.
    differences: Vec<SettingDifference>,
}

impl TopicCreateRow {
    fn of(name: String, created: &CreatedTopic, is_dry_run: bool) -> Self {
        Self {
            name,
            // The response to a dry run contains an id that will not be used.
            id: if is_dry_run { None } else { created.id.map(|id| id.to_string()) },
            partitions: created.partitions,
            replication_factor: created.replication_factor,
            existed: false,
            differences: Vec::new(),
        }
    }

    fn from_existing(requested: &NewTopic, topic: &ExistingTopic) -> Self {
        Self {
            name: requested.name.clone(),
            id: topic.id.map(|id| id.to_string()),
            partitions: topic.assignment.as_ref().and_then(|partitions| partitions.len().try_into().ok()),
            replication_factor: topic.replication_factor().and_then(|factor| factor.lowest.try_into().ok()),
            existed: true,
            differences: topic.differences(requested),
        }
    }

    fn differences_cell(&self) -> Cell {
        if self.differences.is_empty() {
            return Cell::text("-");
        }
        let texts = Vec::from_iter(self.differences.iter().map(ToString::to_string));
        Cell::text(texts.join(", ")).styled(TextStyle::Warning)
    }
}

impl Item for TopicCreateRow {
    const KIND: &'static str = "kr.topic.create/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("TOPIC|NAME", |row| Cell::text(&row.name)),
        ("PARTITIONS", |row| Cell::maybe(row.partitions)),
        ("REPLICATION FACTOR", |row| Cell::maybe(row.replication_factor)),
        ("OUTCOME", |row| if row.existed { Cell::text("exists") } else { Cell::done("created") }),
        ("DIFFERENCES", Self::differences_cell),
    ];
    const OPTIONAL_COLUMNS: &[&str] = &["DIFFERENCES"];

    fn kept_row(&self) -> Option<ReviewRow> {
        let differences = Vec::from_iter(self.differences.iter().map(ToString::to_string));
        let detail = match differences.is_empty() {
            true => "exists".to_owned(),
            false => format!("exists, with {}", differences.join(", ")),
        };
        self.existed.then(|| ReviewRow::new(Sign::Keep, Subject::topic(&self.name), detail))
    }
}

published!(TopicCreateRow, "topic create");

/// Runs `kr topic create`.
pub async fn run(args: &CreateArgs, context: &mut Context) -> Result<Exit, CliError> {
    let topics = wanted_topics(args, context).await?;
    for (one, other) in topic_creation::collisions(&topics) {
        context.note(format!(
            "\"{one}\" and \"{other}\" have the same name in metrics, where . becomes _; use only one of . and _"
        ));
    }
    let reviewed =
        ChangeRun::review(context, Change::CreateTopics(topics.clone()).into(), args.change).await?;
    let mut report = Report::default();
    reviewed
        .send(context, &mut report, |report, sent| {
            let existing = if args.if_not_exists {
                sent.accept(ErrorCode::TOPIC_ALREADY_EXISTS)
            } else {
                Default::default()
            };
            for NewTopic { name, .. } in &topics {
                let existed = existing.contains(&Target::Topic(name.clone()));
                let created = sent.topics.remove(name).or(existed.then(CreatedTopic::default));
                report.items.extend(created.map(|new| TopicCreateRow {
                    existed,
                    ..TopicCreateRow::of(name.clone(), &new, args.change.dry_run)
                }));
            }
        })
        .await?;

    // Kafka's own script does not compare them.
    if !context.change.is_script {
        compare_existing(&topics, &mut report.items, context).await?;
    }
    let exit = context.show(&report)?;
    change::existing::report_topics(
        report.items.iter().map(|row| (row.name.as_str(), &row.differences[..])),
        context,
    );
    Ok(exit)
}

/// Completes the rows of the topics that already existed. A failed read leaves settings unknown, and is only a warning.
async fn compare_existing(
    topics: &[NewTopic],
    rows: &mut [TopicCreateRow],
    context: &mut Context,
) -> Result<(), CliError> {
    let mut rows: BTreeMap<String, &mut TopicCreateRow> =
        rows.iter_mut().filter(|row| row.existed).map(|row| (row.name.clone(), row)).collect_map();
    let requested: Vec<&NewTopic> = topics.iter().filter(|topic| rows.contains_key(&topic.name)).collect();
    if requested.is_empty() {
        return Ok(());
    }

    let (mut found, failures) = existing::topic::read(&context.client().await?, &requested).await;
    for Failure { message, .. } in failures {
        context.note_incomplete(Incomplete { subject: "settings".to_owned(), needs: None, message });
    }

    for topic in requested {
        if let Some(row) = rows.remove(&topic.name) {
            *row = TopicCreateRow::from_existing(topic, &found.remove(&topic.name).unwrap_or_default());
        }
    }
    Ok(())
}

/// Returns the topics described by the options, another topic or a file.
async fn wanted_topics(args: &CreateArgs, context: &mut Context) -> Result<Vec<NewTopic>, CliError> {
    refuse_conflicts(&args.configs)?;
    let own: BTreeMap<String, String> = args.configs.iter().cloned().collect_map();
    if let Some(file) = &args.from_file {
        if !args.names.is_empty() {
            return Err(CliError::usage("use either topic names or --file"));
        }
        let mut topics = topic_file::read_file(file, &args.variables, context)?;
        for topic in &mut topics {
            topic.configs.extend(own.clone());
        }
        return Ok(topics);
    }
    args.variables.refuse()?;
    let names = args.names.read(context)?;
    let mut model = match &args.like {
        Some(name) => topic_creation::like(&context.client().await?, name).await?,
        None => NewTopic::default(),
    };
    model.partitions = args.partitions.or(model.partitions);
    model.replication_factor = args.replication_factor.or(model.replication_factor);
    model.assignments = args.assign.as_deref().map_or(Ok(Vec::new()), topic_file::parse_assignment)?;
    model.configs.extend(own);
    Ok(names.into_iter().map(|name| NewTopic { name, ..model.clone() }).collect())
}
