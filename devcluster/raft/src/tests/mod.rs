//! Tests with replicas in memory: state by state (`transitions`), from text files (`scenario`) and with random faults
//! (`simulation`).

mod machine;
mod operator;
mod scenario;
mod sim;
mod simulation;
mod stage;
mod text;
mod transitions;
