//! Tests of one node and of several nodes, in virtual time.

mod answers;
mod several;
