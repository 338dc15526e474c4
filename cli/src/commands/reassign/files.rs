//! Reads and writes plans as files; `-` stands for standard input or output.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use kr_ops::reassign::plan::{RequestedReplicas, read_file};

use crate::context::Context;
use crate::error::CliError;
use crate::inputs::files::read_text;

/// Reads a plan.
pub fn read_plan(
    path: &str,
    context: &mut Context,
) -> Result<BTreeMap<TopicPartition, RequestedReplicas>, CliError> {
    let text = read_text(path, context)?;
    read_file(&text).map_err(|error| {
        CliError::usage(format!("cannot use the plan {path}")).caused_by(error).hint(
            "create a plan with `kr reassign plan ... --out FILE` or `kafka-reassign-partitions --generate`",
        )
    })
}

/// Writes a plan. An existing file is replaced.
pub fn write(path: &str, text: &str, context: &mut Context) -> Result<(), CliError> {
    let line = format!("{text}\n");
    if path == "-" {
        return context.io.print_result(line);
    }
    std::fs::write(path, line)
        .map_err(|error| CliError::failed(format!("cannot write the plan {path}")).caused_by(error))
}
