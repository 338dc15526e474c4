//! `kr tui`: live view of a cluster with its leaders, ISRs and epochs. The data comes from `kr-monitor`.
//!
//! ```text
//!  app ──Msg──► update ──► model ──► view ──► terminal, export
//!   ▲             │
//!   └─────Cmd─────┘
//! ```
//!
//! Only [`app`] performs I/O. The core, [`update`], is pure and never waits for a broker, so tests and replays use the
//! same code. [`model`] consists of [`tables`] and the dialogs of a [`change`]. [`commands`] maps keys to actions, and
//! [`layout`] gives the core and the [`view`] the same rectangles.

pub mod app;
pub mod change;
pub mod cli_equivalent;
pub mod commands;
pub mod export;
pub mod layout;
pub mod model;
pub mod tables;
pub mod theme;
pub mod update;
pub mod view;
