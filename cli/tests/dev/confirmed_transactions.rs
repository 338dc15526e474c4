//! A confirmation ends the transaction that its question showed, and no later one.

use std::time::Duration;

use kr_client::{Client, NewRecord, Options, ProducerOptions, Transaction};

use super::pty::Terminal;
use super::{User, environment, words};

async fn begin(client: &Client) -> Transaction {
    let transaction = client.begin_transaction("pay", Duration::from_secs(600)).await.unwrap();
    let record = NewRecord { topic: "orders".into(), value: Some("x".into()), ..NewRecord::default() };
    transaction.producer(ProducerOptions::default()).send(record).await.unwrap().await.unwrap();
    transaction
}

fn ask(user: &User, line: &str) -> Terminal {
    let variables = environment(user.home.path());
    let variables: Vec<_> = variables.iter().map(|(name, value)| (*name, value.to_str().unwrap())).collect();
    let terminal = Terminal::start(env!("CARGO_BIN_EXE_kr"), &words(line), &variables);
    terminal.wait_text("continue? [y/N]");
    terminal
}

fn confirm(mut terminal: Terminal) -> Option<i32> {
    terminal.write("y\r");
    terminal.end().code()
}

#[tokio::test(flavor = "multi_thread")]
async fn confirmation_does_not_end_the_transaction_of_a_restarted_producer() {
    let user = User::new();
    let up = user.item(&words("dev up -d --port 0 -n 1 --topic orders:1"));
    let mut options = Options::unguarded();
    options.set_bootstrap(&[up["bootstrap_servers"].as_str().unwrap()]).unwrap();
    let client = Client::connect(options).await.unwrap();
    let state = || user.item(&words("txn list"))["state"].clone();

    let _stuck = begin(&client).await;
    let questions =
        ["txn terminate pay", "txn abort orders-0 --start-offset 0 --unsafe"].map(|line| ask(&user, line));
    let _restarted = begin(&client).await;
    assert_eq!(questions.map(confirm), [Some(6), Some(6)]);
    assert_eq!(state(), "Ongoing");

    assert_eq!(confirm(ask(&user, "txn terminate pay")), Some(0));
    assert_ne!(state(), "Ongoing");
}
