//! Tests of the pane that explains a failed connection or login.

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::requests::{Failure, Purpose};
use kr_monitor::snapshot::external::{ConnectionAdvice, ExternalObservation};
use kr_tui::model::msg::Msg;
use kr_tui::theme::Palette;

use crate::fixture::{NOW, Robot, script};

fn fail(robot: &mut Robot, is_login: bool) {
    let advice = ConnectionAdvice { hints: vec!["run `kinit`".to_owned()], is_login };
    robot.send(Msg::Cluster(ClusterUpdate::External(ExternalObservation::Advice(advice))));
    let error = format!("{}root-cause", "cannot do this: ".repeat(8)).into();
    let failure = Failure { at: NOW, purpose: Purpose::Connect, node: None, error, is_total: true };
    robot.send(Msg::Cluster(ClusterUpdate::Failed(failure)));
}

#[test]
fn pages_show_the_cause_and_the_hints_until_the_cluster_answers() {
    for (is_login, title) in [(true, "Cannot authenticate"), (false, "Cannot connect")] {
        let mut robot = Robot::fresh(80, 24, Palette::Mono);
        fail(&mut robot, is_login);
        for page in ["4", "6", "1"] {
            robot.press(page).expect(title).expect("root-cause").expect("hint: run `kinit`").expect("ctrl-r");
        }
        assert!(!robot.text().contains("kr dev up"));
        script().into_iter().for_each(|msg| robot.send(msg));
        assert!(!robot.text().contains("kinit"));
    }
}

#[test]
fn last_state_is_covered_after_a_failed_login_but_not_in_an_outage() {
    for is_login in [true, false] {
        let mut robot = Robot::new(80, 24, Palette::Mono);
        fail(&mut robot, is_login);
        assert_eq!(robot.text().contains("hint:"), is_login);
    }
}
