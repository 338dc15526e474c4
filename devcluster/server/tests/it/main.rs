//! Tests of the server with real sockets and a scripted node.

mod login;
mod shell;
