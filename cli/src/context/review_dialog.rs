//! Hands the review of a dry run to the dialog of `kr tui` as a value, instead of printing it.

use std::sync::OnceLock;

use kr_ops::observer::{Event, warn_each};
use kr_ops::review::Review;
use kr_tui::change::ChangeReview;

use crate::config::place::Place;
use crate::context::Context;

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
        let mut events: Vec<Event> = Vec::new();
        for of_kind in &review.warnings {
            warn_each(&mut events, of_kind.iter().map(|warning| warning.text.clone()));
        }
        let warnings = events.iter().filter_map(|event| match event {
            Event::Warning(text) => Some(context.shown_message(text)),
            _ => None,
        });

        let effects =
            review.effects.iter().enumerate().filter(|(index, _)| !review.row_effects.contains(index));
        let place = match context.config.place(&review.operations) {
            Place { context: Some(name), servers } if servers.is_empty() => format!("in context {name}"),
            place => place.to_string(),
        };
        self.review.get_or_init(|| ChangeReview {
            action: review.action.clone(),
            place,
            risk: review.risk,
            warnings: warnings.collect(),
            effects: effects.map(|(_, effect)| context.shown_message(effect)).collect(),
            required_name,
            ..ChangeReview::default()
        });
    }
}
