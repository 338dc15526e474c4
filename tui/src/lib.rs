//! `kr tui`: live view of a cluster with its leaders, ISRs and epochs.
//!
//! There are three tasks: a thread that reads the terminal, a core that updates the model, and a renderer that draws
//! it. The core is pure ([`msg::Msg`] in, [`msg::Cmd`] out) and never waits for a broker; only the poller has a client.
//! Observations are plain data ([`snapshot`], [`event`]), so tests and recordings use the same core.

pub mod act;
pub mod app;
pub mod change_dialog;
pub mod cli_equivalent;
pub mod command_runner;
pub mod commands;
pub mod context_switch;
mod escape;
pub mod export;
pub mod inbox;
mod key_names;
pub mod layout;
pub mod model;
pub mod msg;
pub mod overlay;
mod page_needs;
pub mod record_browser;
pub mod record_layout;
pub mod record_search;
pub mod session;
mod stray_text;
pub mod terminal;
pub mod text_input;
pub mod theme;
pub mod time_travel;
pub mod update;
pub mod view;
