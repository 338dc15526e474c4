//! `kr schema register`: registers a schema file, and the files that it imports. All of them are checked before the first
//! is registered.

use std::path::{Path, PathBuf};

use kr_registry::{Registration, Registry, SchemaPart, Version};

use super::check::CheckResult;
use super::source::{FileArgs, parse_subject};
use crate::commands::prelude::*;

declare!("schema register", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr schema register orders-value order.avsc
  kr schema register orders-value proto/acme/order.proto -I proto --dry-run
  kr schema register orders-value order.avsc --reference com.acme.Address=address-value@2";

/// Arguments of `kr schema register`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct RegisterArgs {
    /// Subject, such as orders-value for the values of the topic orders
    #[arg(value_name = "SUBJECT", value_parser = parse_subject)]
    #[arg(add = Names::SUBJECTS, add = Dash::PipedNames)]
    subject: String,
    /// Schema file: Avro, Protobuf or JSON Schema; - is standard input
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    files: FileArgs,
    /// Let the registry sort the parts of the schema whose order has no meaning
    #[arg(long)]
    normalize: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct SchemaRegisterRow {
    subject: String,
    /// Number of the version; null in a dry run if it is new.
    version: Option<i32>,
    /// Id of the schema; null in a dry run if it is new.
    id: Option<i32>,
    /// `AVRO`, `PROTOBUF` or `JSON`.
    format: &'static str,
    /// False if the subject already had this schema.
    is_new: bool,
}

impl SchemaRegisterRow {
    fn of(part: &SchemaPart) -> Self {
        let (version, id) = part.version.as_ref().map(|found| (found.version, found.id)).unzip();
        Self {
            subject: part.subject.clone(),
            version,
            id,
            format: part.schema.format().schema_type(),
            is_new: id.is_none(),
        }
    }
}

impl Item for SchemaRegisterRow {
    const KIND: &'static str = "kr.schema.register/v1";
    const COLUMNS: Columns<Self> = &[
        ("SUBJECT", |row| Cell::text(&row.subject)),
        ("VERSION", |row| Cell::maybe(row.version)),
        ("ID", |row| Cell::maybe(row.id)),
        ("FORMAT", |row| Cell::text(row.format)),
        ("OUTCOME", |row| if row.is_new { Cell::done("registered") } else { Cell::text("exists") }),
    ];
}

published!(SchemaRegisterRow, "schema register");

/// Runs `kr schema register`.
pub async fn run(args: &RegisterArgs, context: &mut Context) -> Result<Exit, CliError> {
    if let (subject, Some(_)) = Version::split(&args.subject) {
        return Err(CliError::usage("the registry chooses the version")
            .hint(format!("name only the subject: {subject}")));
    }
    if !args.file.exists() && Path::new(&args.subject).is_file() {
        return Err(CliError::usage("the file must come last").hint("use `kr schema register SUBJECT FILE`"));
    }

    let registry = context.required_registry()?;
    let (local, references) =
        args.files.for_subject(&args.subject).for_upload().load(&args.file, context).await?;
    let registration =
        Registration::plan(&registry, &args.subject, (&local, &references), args.normalize).await?;
    let rows: Vec<SchemaRegisterRow> = registration.parts().iter().map(SchemaRegisterRow::of).collect();

    for index in (0..rows.len()).filter(|index| rows[*index].is_new) {
        // The file itself is the last part, after its imports.
        let is_import = index + 1 < rows.len();
        let label = if is_import {
            format!("the import {}", rows[index].subject)
        } else {
            args.file.display().to_string()
        };
        check(&registry, &registration, index, &label).await?;
    }

    let reviewed =
        ChangeRun::review(context, Change::RegisterSchemas(registration).into(), args.change).await?;
    let mut report = Report::of(rows);
    reviewed
        .send(context, &mut report, |report, sent| {
            for (row, added) in report.items.iter_mut().filter(|row| row.is_new).zip(&sent.versions) {
                row.version = Some(added.version);
                row.id = Some(added.id);
            }
        })
        .await?;
    context.show(&report)
}

/// Returns an error if the registry would reject one of the files.
async fn check(
    registry: &Registry,
    registration: &Registration,
    index: usize,
    label: &str,
) -> Result<(), CliError> {
    let SchemaPart { subject, schema, .. } = &registration.parts()[index];
    let source = registration.source(index);
    schema.verify().map_err(|error| CliError::usage(format!("cannot use {label}: {error}")))?;

    let check = match registry.check(subject, (schema, source.as_ref()), None).await {
        Err(error) if error.is_unavailable() => return Err(error.into()),
        Ok(check) if !check.is_compatible() => CheckResult::of_subject(label, subject, check),
        // A user who may not read the level may still register, and the registry checks the schema then.
        Ok(_) | Err(_) => return Ok(()),
    };
    let error = CliError::failed(format!("registered nothing: {}", check.summary()));
    Err(check.details().into_iter().fold(error, CliError::hint))
}
