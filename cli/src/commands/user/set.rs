//! `kr user set`: salts a password locally and sends only the hash to the cluster. Passwords are not accepted as
//! arguments.

use std::collections::BTreeSet;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use kr_client::ErrorCode;
use kr_client::admin::ScramCredential;
use kr_client::options::Secret;
use kr_kafka::scram::ScramMechanism;
use kr_ops::change::{NewCredential, Password};
use kr_ops::manifest::plan::DEFAULT_ITERATIONS;

use super::Mechanism;
use crate::commands::prelude::*;
use crate::error::unanswered;

declare!("user set", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr user set audit --generate
  cat password.txt | kr user set audit --mechanism scram-sha-256 --iterations 8192 --password-stdin
  kr user set audit --dry-run --generate";

/// Number of random bytes in a generated password.
const PASSWORD_BYTES: usize = 24;

/// Arguments of `kr user set`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct SetArgs {
    /// User name, without `User:`
    #[arg(value_name = "NAME", add = Names::USERS, add = Dash::PipedNames)]
    name: String,
    /// SCRAM mechanism, besides those that the user has; may be repeated [default: scram-sha-512 for a new user]
    #[arg(long = "mechanism", value_enum, value_delimiter = ',')]
    mechanisms: Vec<Mechanism>,
    /// Number of hash iterations [default: the current number, or 4096]
    #[arg(long, value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u32).range(4096..=16384))]
    iterations: Option<u32>,
    /// Read the password from the first line of standard input
    #[arg(long, conflicts_with = "generate")]
    password_stdin: bool,
    /// Generate a password and print it
    #[arg(long)]
    generate: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct UserSetRow {
    name: String,
    mechanism: &'static str,
    iterations: u32,
    /// True if it replaced a password.
    replaced: bool,
    /// Password, if the command generated it.
    password: Option<String>,
}

impl Item for UserSetRow {
    const KIND: &'static str = "kr.user.set/v1";
    const COLUMNS: Columns<Self> = &[
        ("USER|NAME", |row| Cell::text(&row.name)),
        ("MECHANISM", |row| Cell::text(row.mechanism)),
        ("ITERATIONS", |row| Cell::number(row.iterations)),
        ("OUTCOME", |row| Cell::done(if row.replaced { "replaced" } else { "created" })),
    ];

    fn write(items: &[Self], page: &mut Page) {
        page.table(&Table::of_items(items, Self::COLUMNS));
        if let Some(password) = items.iter().find_map(|row| row.password.as_ref()) {
            page.gap();
            page.fields([("Password", password.clone())]);
        }
    }
}

published!(UserSetRow, "user set");

/// Runs `kr user set`.
pub async fn run(args: &SetArgs, context: &mut Context) -> Result<Exit, CliError> {
    let would_ask = !args.generate && !args.password_stdin && context.io.is_interactive();
    // A dry run sends no password, so it does not prompt for one.
    let password = if args.change.dry_run && would_ask { String::new() } else { password(args, context)? };
    let client = context.client().await?;
    let known = existing_credentials(&client, &args.name).await?;

    let credentials = new_credentials(args, &known, &password, context.change.is_script);
    let row = |credential: &NewCredential| UserSetRow {
        name: args.name.clone(),
        mechanism: credential.mechanism.name(),
        iterations: credential.iterations,
        replaced: credential.replaces,
        password: (args.generate && !args.change.dry_run).then(|| password.clone()),
    };
    let mut report = Report::of(credentials.iter().map(row).collect());
    // A generated password is shown only once.
    context.check_view(&report)?;

    let reviewed =
        ChangeRun::review(context, Change::SetCredentials(credentials).into(), args.change).await?;
    reviewed
        .send(context, &mut report, |report, sent| {
            // The rows may hold the generated password, which is shown only if every mechanism was set.
            if !sent.failures.is_empty() {
                report.items.clear();
            }
        })
        .await?;

    let shown = context.show(&report);
    if let Some(generated) = report.items.iter().find_map(|row| row.password.as_ref())
        && (shown.is_err() || !context.view.holds("password"))
    {
        // The password cannot be read later, so it is printed even with --quiet.
        context.statement(format!("the password of user \"{}\" is {generated}", args.name));
    }
    shown
}

/// Returns the credentials to set: those of `--mechanism`, and the others of the user, so that no earlier password remains
/// valid. Kafka's script sets only the mechanism that it names.
fn new_credentials(
    args: &SetArgs,
    known: &[ScramCredential],
    password: &str,
    is_script: bool,
) -> Vec<NewCredential> {
    let named: BTreeSet<ScramMechanism> =
        args.mechanisms.iter().map(|mechanism| (*mechanism).into()).collect();
    let mut mechanisms = named.clone();
    if !is_script {
        mechanisms.extend(known.iter().map(|credential| credential.mechanism));
    }
    if mechanisms.is_empty() {
        mechanisms.insert(ScramMechanism::Sha512);
    }

    let mut credentials = Vec::new();
    for mechanism in mechanisms {
        let before = known.iter().find(|credential| credential.mechanism == mechanism);
        let current_iterations = before.map_or(DEFAULT_ITERATIONS, |before| before.iterations).unsigned_abs();
        let is_selected = named.is_empty() || named.contains(&mechanism);
        credentials.push(NewCredential {
            user: args.name.clone(),
            mechanism,
            replaces: before.is_some(),
            // Scripts often set the same password with one command for each mechanism.
            may_be_unchanged: !is_selected && !args.generate,
            iterations: args.iterations.filter(|_| is_selected).unwrap_or(current_iterations),
            password: Password::Known(Secret::new(password.to_owned())),
        });
    }
    credentials
}

/// Returns the credentials of a user; empty if there are none.
async fn existing_credentials(client: &Client, name: &str) -> Result<Vec<ScramCredential>, CliError> {
    let users = client.describe_users(Some(&[name.to_owned()])).await?;
    match users.into_iter().find(|(user, _)| user == name) {
        Some((_, Err(error))) if error.code() != Some(ErrorCode::RESOURCE_NOT_FOUND) => Err(error.into()),
        Some((_, Ok(credentials))) => Ok(credentials),
        _ => Ok(Vec::new()),
    }
}

/// Returns the password from the source selected by the options.
fn password(args: &SetArgs, context: &mut Context) -> Result<String, CliError> {
    let password = if args.generate {
        URL_SAFE_NO_PAD.encode(rand::random::<[u8; PASSWORD_BYTES]>())
    } else if args.password_stdin {
        context.io.read_text()?.lines().next().unwrap_or_default().to_owned()
    } else if context.io.is_interactive() {
        let first = context.io.ask.secret(&format!("password of {}", args.name)).map_err(unanswered)?;
        if context.io.ask.secret("repeat the password").map_err(unanswered)? != first {
            return Err(CliError::new(Kind::Refused, "the passwords differ"));
        }
        first
    } else {
        return Err(
            CliError::usage("specify the password").hint("use --password-stdin, or --generate to create one")
        );
    };
    if password.is_empty() {
        return Err(CliError::usage("the password is empty"));
    }
    Ok(password)
}
