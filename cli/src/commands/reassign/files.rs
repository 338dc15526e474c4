//! Reads and writes plans as files; `-` stands for standard input or output.

use std::collections::BTreeMap;
use std::path::Path;

use kr_client::admin::TopicPartition;
use kr_ops::reassign::plan::{RequestedReplicas, read_assignments, read_file};

use crate::context::Context;
use crate::error::CliError;
use crate::inputs::files::read_text;
use crate::output::result_file::ResultKind;

/// Reads a plan from one file, or from assignments such as `orders-0=2,3,1`. A file with such a name wins.
pub fn read_plan(
    operands: &[String],
    context: &mut Context,
) -> Result<BTreeMap<TopicPartition, RequestedReplicas>, CliError> {
    let is_file = |operand: &&String| {
        !operand.contains('=') || operand.contains(['/', '\\']) || Path::new(operand).exists()
    };
    match (operands, operands.iter().find(is_file)) {
        ([path], Some(_)) => read_plan_file(path, context),
        (_, Some(path)) => {
            Err(CliError::usage(format!("cannot combine the file {path} with other plans or assignments"))
                .hint("give one file, or only assignments such as orders-0=2,3,1"))
        }
        (_, None) => read_assignments(operands).map_err(|error| {
            CliError::usage(error.to_string())
                .hint("write TOPIC-PARTITION=BROKERS with the preferred leader first, such as orders-0=2,3,1")
        }),
    }
}

fn read_plan_file(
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

/// Writes a plan, and replaces an earlier one.
pub fn write(path: &str, text: &str, context: &mut Context) -> Result<(), CliError> {
    let line = format!("{text}\n");
    if path == "-" {
        return context.io.print_result(line);
    }
    ResultKind::Reassignment.check_replaceable(Path::new(path))?;
    std::fs::write(path, line)
        .map_err(|error| CliError::failed(format!("cannot write the plan {path}")).caused_by(error))
}
