//! Tests of the memory of a log, and with directories that Apache Kafka wrote.

mod memory;
mod recorded_directories;
