//! Generates `docs/reference/protocol.md`, the list of supported APIs, from the tables and the headers of the handlers.
//!
//! Fails if the page is outdated. `.ci/refresh` rewrites it. The `versions:`
//! lines in the headers must match the table.

use std::fmt::Write as _;
use std::{env, fs};

use kr_node::{Listener, served};
use kr_wire::api::{self, ApiRow};

use crate::tree;

const PAGE: &str = "docs/reference/protocol.md";
const HANDLERS: &str = "devcluster/node/src/api/handlers";

const INTRODUCTION: &str = "\
# Protocol

The APIs and versions of Apache Kafka 4.4 that the nodes of `kr dev` support. `.ci/refresh` generates this page from the tables and
file headers in `devcluster/node/src/api/handlers`, which also list each API's behaviours and KIPs.

Nodes advertise only the APIs they implement. Brokers pass *forwarded* requests to the active controller (KIP-590). Produce is
advertised from version 0, which older versions of librdkafka require, but versions below the listed one are rejected.
";

/// Header comment of a handler.
#[derive(Debug)]
struct Header {
    file: String,
    title: String,
    versions: String,
    left_out: String,
}

#[test]
fn protocol_page_is_up_to_date() {
    check_page(PAGE, &page(&headers()));
}

/// Compares a page with its generated content, or rewrites it if `UPDATE` is set.
pub(crate) fn check_page(path: &str, page: &str) {
    if env::var_os("UPDATE").is_some() {
        fs::write(tree::root().join(path), page).expect("the page can be written");
    }
    let found = fs::read_to_string(tree::root().join(path)).unwrap_or_default();
    let stale = found.lines().zip(page.lines()).find(|(found, wanted)| found != wanted);
    assert!(found == page, "{path} is stale, UPDATE=1 rewrites it; found and wanted: {stale:?}");
}

#[test]
fn handler_headers_list_the_supported_versions() {
    for header in headers() {
        for (name, versions) in claims(&header) {
            let row = api::rows().iter().find(|row| row.name == name);
            let row = row.unwrap_or_else(|| panic!("{}: there is no API {name}", header.file));
            assert_eq!(versions, range(row), "{}: versions of {name}", header.file);
            let is_served = [Listener::Broker, Listener::Controller].map(|on| served(on).contains(&row.key));
            assert_ne!(is_served, [false, false], "{}: {name} is not served", header.file);
        }
    }
}

fn page(headers: &[Header]) -> String {
    let mut page = INTRODUCTION.to_owned();
    page.push_str(
        "\n| key | API | versions | broker | controller | forwarded |\n|---|---|---|---|---|---|\n",
    );
    let (broker, controller) = (served(Listener::Broker), served(Listener::Controller));
    for row in api::rows() {
        let (on_broker, on_controller) = (broker.contains(&row.key), controller.contains(&row.key));
        if on_broker || on_controller {
            line(
                &mut page,
                format_args!(
                    "| {} | {} | {} | {} | {} | {} |",
                    row.key,
                    row.name,
                    range(row),
                    mark(on_broker),
                    mark(on_controller),
                    mark(on_broker && row.forwardable),
                ),
            );
        }
    }

    page.push_str("\n## Left out\n\n| API | not supported |\n|---|---|\n");
    for header in headers.iter().filter(|header| header.left_out != "nothing") {
        let apis = header.title.split(':').next().unwrap_or_default();
        line(&mut page, format_args!("| {apis} | {} |", header.left_out));
    }
    page
}

fn line(page: &mut String, text: std::fmt::Arguments<'_>) {
    writeln!(page, "{text}").expect("writing to a string cannot fail");
}

fn mark(is_so: bool) -> &'static str {
    if is_so { "yes" } else { "" }
}

fn range(row: &ApiRow) -> String {
    let ApiRow { min, max, .. } = row;
    if min == max { min.to_string() } else { format!("{min}-{max}") }
}

/// Returns the headers of all handlers, ordered by title.
fn headers() -> Vec<Header> {
    let files = tree::files(HANDLERS, &[".rs"]);
    let mut headers: Vec<Header> = files.iter().filter_map(|file| header(&file.path, &file.text)).collect();
    assert!(!headers.is_empty(), "no handler has a header");
    headers.sort_by(|a, b| a.title.cmp(&b.title));
    headers
}

fn header(path: &str, text: &str) -> Option<Header> {
    let comment: Vec<&str> = text.lines().map_while(|line| line.strip_prefix("//!")).map(str::trim).collect();
    let first_paragraph = comment.split(|line| line.is_empty()).next()?;
    let title = first_paragraph.join(" ").trim_end_matches('.').to_owned();
    let field = |name: &str| {
        let mut lines = comment.iter().skip_while(|line| !line.starts_with(name));
        let first = lines.next()?.strip_prefix(name)?.trim();
        let is_field = |line: &&&str| FIELDS.iter().all(|field| !line.starts_with(field)) && !line.is_empty();
        Some(lines.take_while(is_field).fold(first.to_owned(), |all, line| format!("{all} {line}")))
    };
    let versions = field(FIELDS[0])?;
    let [_behaviours, _kips, left_out] = [FIELDS[1], FIELDS[2], FIELDS[3]]
        .map(|name| field(name).unwrap_or_else(|| panic!("{path} has versions and no line `{name}`")));
    Some(Header { file: path.to_owned(), title, versions, left_out })
}

const FIELDS: [&str; 4] = ["versions:", "behaviours:", "kips:", "left out:"];

/// Returns the APIs and versions in a header: `0-2` for the API in the title, `Heartbeat 0-4`, or `0-2 (AlterConfigs)`.
fn claims(header: &Header) -> Vec<(String, String)> {
    let title = header.title.split([' ', ':']).next().unwrap_or_default();
    let parts = header.versions.split(", ");
    let claim = |part: &str| match part.split_once(' ') {
        None => (title.to_owned(), part.to_owned()),
        Some((versions, name)) if name.starts_with('(') => {
            (name.trim_matches(['(', ')']).to_owned(), versions.to_owned())
        }
        Some((name, versions)) => (name.to_owned(), versions.to_owned()),
    };
    parts.map(claim).collect()
}
