//! Tests of `kr consume` and `kr produce` with a slow, failing or unreachable schema registry.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

use super::stdin;
use super::with_schemas::{ORDER, Shop};

/// Behaviour of a registry for every request except that for schema 1.
#[derive(Clone, Copy, Debug)]
enum Fault {
    /// It keeps the connection open and does not respond.
    Silence,
    /// It closes the connection.
    Close,
    /// It responds with this status and a page of HTML.
    Status(u16),
}

/// Faults with the exit code of a command that has printed nothing.
const FAULTS: [(Fault, u8); 4] =
    [(Fault::Silence, 4), (Fault::Close, 4), (Fault::Status(503), 1), (Fault::Status(401), 5)];

/// Returns a cluster whose registry has a fault. Its topic `u` has records with the schemas 1, 2, 3 and 1.
fn shop(fault: Fault) -> Shop {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let shop = Shop::with(Some(format!("http://{}", listener.local_addr().unwrap())));
    std::thread::spawn(move || {
        let mut silent = Vec::new();
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: String = lines.take_while(|line| !line.is_empty()).collect();
            let (status, body) = match fault {
                _ if head.starts_with("GET /schemas/ids/1") => {
                    (200, serde_json::json!({ "schema": ORDER }).to_string())
                }
                Fault::Status(status) => (status, "<html>\u{1b}[2J</html>".to_owned()),
                Fault::Close => continue,
                Fault::Silence => {
                    silent.push(stream);
                    continue;
                }
            };
            let length = body.len();
            let _ = write!(
                stream,
                "HTTP/1.1 {status} X\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n{body}"
            );
        }
    });
    shop.store(&[1, 2, 3, 1].map(|id| [0, 0, 0, 0, id, 2]).each_ref().map(|value| (&b""[..], &value[..])));
    shop
}

/// Runs a test for all faults at the same time, because some wait for the timeout.
fn for_each_fault(test: impl Fn(Shop, u8) + Sync) {
    std::thread::scope(|scope| {
        for (fault, code) in FAULTS {
            let test = &test;
            let thread = std::thread::Builder::new().name(format!("{fault:?}"));
            thread.spawn_scoped(scope, move || test(shop(fault), code)).unwrap();
        }
    });
}

#[test]
fn unavailable_registry_is_reported_once_and_all_records_are_printed() {
    for_each_fault(|shop, _| {
        let ran = shop.read("consume u --decode --timeout 5s");
        let lines: Vec<&str> = ran.stdout.lines().collect();
        assert_eq!(
            (ran.code, lines.len(), lines[0], lines[3]),
            (1, 4, "{\"id\":1}", "{\"id\":1}"),
            "{}",
            ran.page()
        );
        assert!(lines[2].contains("cannot load schema 3: the registry is unavailable"), "{}", lines[2]);
        let messages: Vec<&str> = ran.stderr.lines().filter(|line| !line.starts_with("hint: ")).collect();
        assert!(
            matches!(messages[..], [error] if error.starts_with("error: ") && error.contains("registry")),
            "{messages:?}"
        );
        assert!(!ran.stderr.contains('\u{1b}'));
    });
}

#[test]
fn group_does_not_commit_past_a_record_whose_schema_is_unavailable() {
    for_each_fault(|shop, code| {
        let ran = shop.read("consume u --decode -g g --commit --timeout 5s");
        assert_eq!((ran.code, ran.stdout.as_str()), (code, "{\"id\":1}\n"), "{}", ran.stderr);
        assert_eq!(shop.read("consume u -g g -f %o").stdout, "123");
    });
}

#[test]
fn produce_writes_nothing_without_its_schema() {
    for_each_fault(|shop, code| {
        let ran = shop.run(stdin("{\"id\":1}"), "produce copy --encode --timeout 5s");
        assert!(ran.code == code && ran.stderr.contains("registry"), "{}", ran.page());
        assert_eq!(shop.read("consume copy").stdout, "");
    });
}
