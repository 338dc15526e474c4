//! Hands the review of a dry run to the dialog of `kr tui` as a value, instead of printing it, and keeps it for
//! the change that follows.

use std::sync::OnceLock;

use kr_ops::finding;
use kr_ops::identity::Identities;
use kr_ops::review::Review;
use kr_ops::review::shown::ShownReview;
use kr_text::message::Level;
use kr_tui::change::{ChangeReview, Command};

use crate::config::place::Place;
use crate::context::Context;

/// Change that the dry run of a dialog has shown. Its confirmation covers nothing else.
#[derive(Default)]
pub struct Preview {
    /// Command that makes the change.
    pub(crate) command: Command,
    /// Plan that another command has written for it.
    pub(crate) plan: OnceLock<String>,
    pub(crate) identities: OnceLock<Identities>,
    pub(crate) review: OnceLock<ShownReview>,
}

/// Dialog that waits for the review of a dry run.
#[derive(Default)]
pub(crate) struct ReviewDialog {
    /// Name that confirms a loss, in place of the review's target.
    pub subject: Option<String>,
    /// Review, without the output of the command.
    pub review: OnceLock<ChangeReview>,
}

impl ReviewDialog {
    /// Stores a review, with the name that the user must type to confirm it.
    pub(crate) fn show(&self, context: &Context, review: &Review, required_name: Option<String>) {
        let messages = review.findings.iter().flat_map(|of_kind| finding::messages(of_kind));
        let (warnings, notes): (Vec<_>, Vec<_>) =
            messages.partition(|message| matches!(message.level, Level::Warning | Level::Error));

        let place = match context.config.place(&review.operations) {
            Place { context: Some(name), servers } if servers.is_empty() => format!("in context {name}"),
            place => place.to_string(),
        };
        self.review.get_or_init(|| ChangeReview {
            action: review.action.clone(),
            place,
            risk: review.risk,
            warnings: warnings.iter().map(|warning| context.shown_message(&warning.text)).collect(),
            effects: review
                .effects
                .iter()
                .cloned()
                .chain(notes.iter().map(ToString::to_string))
                .map(|line| context.shown_message(&line))
                .collect(),
            required_name,
            ..ChangeReview::default()
        });
    }
}
