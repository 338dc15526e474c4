//! Names that most commands need: their arguments, their output, and the description of a change.

pub(crate) use clap::{Args, Subcommand, ValueEnum};
pub(crate) use kr_client::Client;
pub(crate) use kr_client::safety::Operation;
pub(crate) use kr_ops::change::{Change, Intent};
pub(crate) use kr_ops::error::Kind;
pub(crate) use kr_ops::report::{Failure, Report, successes};
pub(crate) use kr_text::count::counted;
pub(crate) use schemars::JsonSchema;
pub(crate) use serde::Serialize;

pub(crate) use crate::args::ChangeArgs;
pub(crate) use crate::change::{self, ChangeRun};
pub(crate) use crate::context::Context;
pub(crate) use crate::declaration::{Dash, Names, declare};
pub(crate) use crate::error::{CliError, Exit};
pub(crate) use crate::output::schemas::{published, published_as};
pub(crate) use crate::output::{Cell, Columns, Item, Page, Table, TextStyle};
