//! Checks of the repository itself: dependencies between crates, style of the sources, links, and generated pages.
//!
//! These tests only read files.

mod cycles;
mod examples;
mod features;
mod generated;
mod layers;
mod links;
mod lists;
mod node;
mod platform;
mod review;
mod settings;
mod text;
mod tidy;
mod tree;
mod version;
mod wording;
