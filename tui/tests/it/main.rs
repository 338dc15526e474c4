//! Tests of the screen with a scripted cluster, a robot that presses keys and random input.

mod changes;
mod connection;
mod failover;
mod fixture;
mod frames;
mod gates;
mod groups;
mod honesty;
mod keys;
mod large;
mod map;
mod migration;
mod noise;
mod overview;
mod pages;
mod pictures;
mod reassignment;
mod record_browser;
mod records;
mod replay;
mod robot;
mod states;
mod switching;
mod typing;
mod unread;
mod verdict;
