//! Decides if a reviewed change may be sent: the rules of the context, the user's answer, and the identity of its targets.

use kr_client::Client;
use kr_client::options::service::Service;
use kr_client::safety::Guard;
use kr_ops::change::Change;
use kr_ops::error::Kind;
use kr_ops::identity::Servers;
use kr_ops::report::Failure;
use kr_ops::review::shown::ShownReview;
use kr_ops::review::{Review, Reviewed, Risk};

use super::confirm::{Prompt, destination, place, with_place};
use super::summary;
use super::verdict::document;
use crate::args::ChangeArgs;
use crate::context::Context;
use crate::context::cluster_identity::cluster_identity;
use crate::context::review_dialog::ReviewDialog;
use crate::error::CliError;

/// Result of the checks, with the servers of the change.
pub(super) enum Permission {
    /// The guards of the servers block all changes.
    DryRun(Servers),
    /// The guards pass the reviewed operations.
    Granted { servers: Servers, cluster_id: Option<String> },
}

/// Checks a change against the options, the context and the user's answer, and then lets the guards of the servers pass its
/// operations. A dry run checks the user's permissions.
///
/// The question lists `left_out`, the targets that have already failed.
pub(super) async fn check_and_confirm(
    context: &mut Context,
    reviewed: &Reviewed,
    change: &ChangeArgs,
    left_out: &[Failure],
) -> Result<Permission, CliError> {
    let operations = &reviewed.review().operations;
    permit(context, reviewed, change, left_out).await.map_err(|error| with_place(error, context, operations))
}

/// Checks that a server supports the change, and says if it will not validate it.
async fn check_dry_run(client: &Client, reviewed: &Reviewed, context: &mut Context) -> Result<(), CliError> {
    match client.check_operations(&reviewed.review().operations).await.map_err(CliError::from) {
        // The real run has another context, and so usually another user.
        Err(denial)
            if denial.kind == Kind::Denied
                && context.config.safety.read_only
                && reviewed.intent().is_from_files() =>
        {
            context.note(format!("the real run needs more permissions: {}", denial.message));
        }
        checked => checked?,
    }

    if reviewed.intent().changes.iter().any(Change::has_validation) && !client.can_validate().await? {
        let reason = if context.config.safety.read_only {
            "the context is read-only"
        } else {
            "it is not known to do so without making the change"
        };
        context.note(format!("the server has not validated this change, because {reason}"));
    }
    Ok(())
}

async fn permit(
    context: &mut Context,
    reviewed: &Reviewed,
    change: &ChangeArgs,
    left_out: &[Failure],
) -> Result<Permission, CliError> {
    let review = reviewed.review();
    let servers = servers_of(context, review).await?;
    if context.config.safety.read_only && !change.dry_run {
        let name =
            context.config.context_name().or(context.config.store.current.as_deref()).unwrap_or_default();
        let message = format!("did not {}: context \"{name}\" is read-only", review.action);
        return Err(CliError::new(Kind::Refused, message)
            .hint("use --dry-run to see what it would do, or select another context"));
    }

    // The review has missed the data of a broker whose address leads to another cluster.
    servers.client.iter().try_for_each(Client::check_broker_addresses)?;
    let cluster_id = cluster_id(&servers).await;
    check_limits(context, review, cluster_id.as_deref())?;

    // The terminal UI shows a dry run in place of the question.
    let changes = &reviewed.intent().changes;
    let is_asked = !change.dry_run && needs_answer(context, review, change)?;
    let is_shown = context.change.preview.is_some() || is_asked && context.io.can_ask();
    let shown = context.change.preview.clone().unwrap_or_default();
    if is_shown && shown.identities.get().is_none() {
        let identities = Box::pin(reviewed.identities().completed(&servers, changes)).await;
        if let Some(unread) = identities.unread(changes).first() {
            context.note(format!(
                "cannot read {unread}, so kr cannot detect concurrent changes before you confirm"
            ));
        }
        shown.identities.get_or_init(|| identities);
    }

    if change.dry_run {
        match context.change.dialog.clone() {
            Some(dialog) => {
                shown.review.get_or_init(|| ShownReview::of(reviewed));
                dialog.show(context, review, name_in_dialog(context, review, change, &dialog)?);
            }
            None => context.change.review = Some(document(review)),
        }
        servers.guards().for_each(Guard::begin_dry_run);
        if let Some(client) = &servers.client {
            check_dry_run(client, reviewed, context).await?;
        }
        return Ok(Permission::DryRun(servers));
    }

    // The user should know what the preview could not see before answering.
    context.print_incomplete();
    if is_asked {
        let answer = ask(context, review, left_out, &server_name(&servers, cluster_id.as_deref()));
        answer.inspect_err(|_| context.change.review = Some(document(review)))?;
    } else {
        context.print_pending_output();
        if let Some(place) = place(context, &review.operations) {
            context.status(format!("{place}: {}", review.action));
        }
    }
    if let Some(identities) = shown.identities.get() {
        Box::pin(identities.check(&servers, changes, &review.action)).await?;
    }
    shown.review.get().map_or(Ok(()), |shown| shown.check(reviewed))?;

    servers.consent(&review.operations);
    let identity = match &servers.client {
        Some(client) => cluster_identity(client, &context.environment),
        None => cluster_id,
    };
    Ok(Permission::Granted { servers, cluster_id: identity })
}

async fn servers_of(context: &mut Context, review: &Review) -> Result<Servers, CliError> {
    let changes = |service| review.operations.iter().any(|operation| operation.service() == service);
    let registry = if changes(Some(Service::Registry)) { Some(context.required_registry()?) } else { None };
    let connect = if changes(Some(Service::Connect)) { context.connect()? } else { None };

    // A service is changed without its brokers. But only they can tell the cluster of a registry.
    let has_service = registry.is_some() || connect.is_some();
    let must_identify = registry.is_some() && context.config.safety.expect_cluster_id.is_some();
    let needs_brokers = !has_service || changes(None) || must_identify;
    let client = if needs_brokers { Some(context.client().await?) } else { None };
    Ok(Servers { client, registry, connect })
}

async fn cluster_id(servers: &Servers) -> Option<String> {
    match &servers.connect {
        Some(connect) => connect.worker().await.ok()?.kafka_cluster_id,
        None => servers.client.as_ref()?.view().cluster_id.clone(),
    }
}

/// Names the service, or else the cluster, for the question.
fn server_name(servers: &Servers, cluster_id: Option<&str>) -> String {
    match (&servers.registry, &servers.connect) {
        (Some(registry), _) if let Some(id) = cluster_id => {
            format!("cluster {id} and schema registry {}", registry.urls().join(","))
        }
        (Some(registry), _) => format!("schema registry {}", registry.urls().join(",")),
        (None, Some(connect)) => format!("Kafka Connect {}", connect.urls().join(",")),
        (None, None) => format!("cluster {}", cluster_id.unwrap_or("unknown")),
    }
}

/// Returns an error if the context expects another cluster, or allows only smaller changes.
fn check_limits(context: &Context, review: &Review, cluster_id: Option<&str>) -> Result<(), CliError> {
    let safety = &context.config.safety;
    let refused = |why: String| CliError::new(Kind::Refused, format!("did not {}: {why}", review.action));
    if let Some(mismatch) = safety.unexpected_cluster(cluster_id) {
        let is_of_connect =
            review.operations.iter().any(|operation| operation.service() == Some(Service::Connect));
        let addresses = if is_of_connect { Service::Connect.url_property() } else { "bootstrap_servers" };
        return Err(refused(mismatch)
            .hint(format!("the configured addresses now belong to another cluster; check {addresses}")));
    }
    let Some(most) = safety.max_blast else { return Ok(()) };
    let size = if review.partitions > most {
        format!("changes {} partitions", review.partitions)
    } else if review.targets.len() > most {
        format!("has {} targets", review.targets.len())
    } else {
        return Ok(());
    };
    Err(refused(format!("it {size}, but the context allows only {most} per command (max_blast)"))
        .hint("run it in smaller steps, or select a context with a higher limit"))
}

/// Returns true if the risk, the context or the command requires an answer that `--yes` has not given.
fn needs_answer(context: &Context, review: &Review, change: &ChangeArgs) -> Result<bool, CliError> {
    let is_protected = context.config.safety.protects(&review.operations);
    // The name of a protected target must be typed, and `--yes` in a script does not replace that.
    if is_protected && !context.io.can_ask() {
        let message = format!(
            "did not {}: the context protects this operation, so it needs a typed confirmation, even with --yes",
            review.action
        );
        return Err(CliError::new(Kind::Refused, message)
            .hint("run it at a terminal, or select a context that does not protect it"));
    }

    let is_risky = match review.risk {
        Risk::Routine => false,
        Risk::Careful => context.io.is_interactive(),
        Risk::Lossy => true,
    };
    Ok(is_protected || is_risky && !change.confirm.yes)
}

/// Returns true if the context accepts only a name as the answer.
fn requires_name(context: &Context, review: &Review) -> bool {
    let safety = &context.config.safety;
    safety.type_name || safety.protects(&review.operations)
}

/// Returns the name of the only target, or else that of the context.
fn target_name(context: &Context, review: &Review) -> String {
    match review.targets.as_slice() {
        [only_target] => only_target.clone(),
        _ => context.config.context_name().unwrap_or("yes").to_owned(),
    }
}

/// Returns the name to type in the terminal UI: the one that the command will ask for, and one for every loss.
fn name_in_dialog(
    context: &Context,
    review: &Review,
    change: &ChangeArgs,
    dialog: &ReviewDialog,
) -> Result<Option<String>, CliError> {
    if needs_answer(context, review, change)? && requires_name(context, review) {
        return Ok(Some(target_name(context, review)));
    }
    let is_lossy = review.risk == Risk::Lossy;
    Ok(is_lossy.then(|| dialog.subject.clone().unwrap_or_else(|| target_name(context, review))))
}

/// Asks for confirmation. Without a terminal, it leaves the review in the log of the script, and fails.
fn ask(context: &mut Context, review: &Review, left_out: &[Failure], server: &str) -> Result<(), CliError> {
    let name_to_type = requires_name(context, review).then(|| target_name(context, review));
    let prompt = Prompt {
        action: &review.action,
        type_to_agree: name_to_type.as_deref(),
        without_person: "check it with --dry-run, then repeat with --yes",
    };
    let summary = summary::question(context, review, left_out);
    if !context.io.can_ask() {
        context.print_question(&summary);
    }
    prompt.require_terminal(context)?;

    context.change.was_asked = true;
    let destination = destination(server, &review.operations, context);
    prompt.ask(context, &destination, &summary)
}
