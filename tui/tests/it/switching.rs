//! Tests of `:ctx`, and of the mark of a protected context.

use kr_tui::model::Settings;
use kr_tui::model::contexts::{ContextColor, ContextSummary};
use kr_tui::model::msg::{Cmd, Msg};
use kr_tui::theme::Palette;
use kr_tui::update::context_switch;
use ratatui::style::Color;

use crate::fixture::Robot;

fn contexts() -> Msg {
    let context = |name: &str| ContextSummary { name: name.to_owned(), ..ContextSummary::default() };
    let prod = ContextSummary { is_protected: true, ..context("prod") };
    Msg::Contexts(Ok(vec![context("dev-3"), context("preprod"), prod]))
}

fn connections(robot: &Robot) -> Vec<&str> {
    robot
        .wanted
        .iter()
        .filter_map(|cmd| if let Cmd::ConnectTo(name) = cmd { Some(&**name) } else { None })
        .collect()
}

#[test]
fn ctx_lists_the_contexts_and_prefers_the_exact_name() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press(":").write("ctx").press("enter").send(contexts());
    robot.expect("current").expect("protected").write("prod").press("enter").expect("connecting to prod");
    assert_eq!(connections(&robot), ["prod"]);
    assert!(context_switch::awaits(&robot.model, "prod"));
    assert!(!context_switch::awaits(&robot.press("esc").model, "prod"));
}

#[test]
fn failed_context_leaves_the_page_and_shows_the_reason() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("5 m :").write("ctx prod").press("enter").send(contexts());
    assert_eq!(connections(&robot), ["prod"]);
    robot.send(Msg::ContextFailed("cannot reach a broker".to_owned()));
    robot.expect("cannot switch to prod: cannot reach a broker").press("esc").expect("1 marked");
}

#[test]
fn context_is_not_switched_while_a_change_is_running() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("8 K :").write("ctx prod").press("enter").expect("a change is still running");
    assert!(connections(&robot).is_empty());
}

#[test]
fn nothing_of_the_old_cluster_remains_after_a_switch() {
    let settings = Settings { cluster: "prod".to_owned(), ..Settings::default() };
    let mut used = Robot::new(80, 24, Palette::Mono);
    used.press("b 8 L 5 m / p a y enter r space ctrl-x");
    let mut unused = Robot::fresh(80, 24, Palette::Mono);
    (unused.model.revision, unused.model.clock) = (used.model.revision, used.model.clock);
    let [used, unused] = [used, unused].map(|robot| context_switch::switched(&robot.model, settings.clone()));
    assert_eq!(format!("{used:?}"), format!("{unused:?}"));
}

#[test]
fn protected_context_is_marked_at_every_size_and_under_every_overlay() {
    for keys in ["1", "[", "?", ":", "@", "ctrl-x", "5 s", "4 r /", "4 ! G enter", "n"] {
        for (columns, rows) in [(200, 50), (80, 24), (60, 15), (40, 10), (12, 1)] {
            let mut robot = Robot::new(80, 24, Palette::Dark);
            robot.model.settings.color = Some(ContextColor::Red);
            robot.model.settings.is_protected = true;
            robot.press(keys).send(Msg::Resize { columns, rows });
            let red = robot.buffer().content.iter().filter(|cell| cell.bg == Color::Indexed(160)).count();
            assert!(red >= 2, "{keys} at {columns}x{rows}:\n{}", robot.text());
            if columns >= 40 {
                robot.expect("PROTECTED");
            }
        }
    }
}
