//! Ratatui's widgets with the theme applied, so that all pages look alike. They know nothing about the model.
//!
//! A page draws a [`Pane`], and then its content into the area that the pane returns. Scrollbars and the highlight of
//! a selected row reach into the padding and the border of that pane.

mod chart;
mod log;
mod pane;
mod table;

pub use chart::{progress, sparkline, trend_chart};
pub use log::LogPane;
pub use pane::{Pane, input_line, menu, paragraph, scrollbar, window};
pub use table::{DataTable, Heading, fitting_columns};
