//! Connectors that stay failed, and workers that are down, starting, or have too many failures to list.

use super::{Project, worker};

#[test]
fn unchanged_connector_that_has_failed_is_no_success() {
    let project = Project::new();
    project.write("a.json", &project.run("connect describe archive -o json").stdout);

    for line in ["connect apply ~/a.json", "connect resume archive"] {
        project.expect(line, 3, "no change was needed, but connector \"archive\" has failed");
        project.expect(&format!("{line} --no-wait"), 0, "unchanged");
        project.expect(&format!("{line} --dry-run"), 0, "unchanged");
    }
    assert_eq!(project.changes(), Vec::<String>::new());
}

#[test]
fn loss_of_all_workers_is_an_alarm_but_a_denial_is_none() {
    const ALARM: &str = "No Connect worker answers";
    let project = Project::new();
    for view in ["doctor", "explain", "pulse"] {
        project.worker.state().next_answers = vec![(503, String::new()); 99].into();
        project.expect(&format!("{view} --fail-on alarm"), 3, ALARM);

        project.worker.state().next_answers = vec![(403, String::new()); 99].into();
        assert!(!project.run(view).page().contains(ALARM), "{view}");
    }
}

#[test]
fn starting_worker_is_waited_for_but_a_wrong_path_is_not() {
    let project = Project::new();
    let starting = (404, "<html>Not Found</html>".to_owned());
    for line in ["connect list", "connect describe mirror", "connect plugins"] {
        project.worker.state().next_answers.extend(vec![starting.clone(); 5]);
        project.expect(line, 0, "sink");
    }

    project
        .worker
        .state()
        .next_answers
        .push_back((404, worker::error(404, "HTTP 404 Not Found").1.to_string()));
    project.expect("connect list", 1, "check scheme, port and path");
    project.worker.state().next_answers.extend(vec![starting; 99]);
    project.expect("connect list --timeout 4s", 1, "it is still starting, or the URL is wrong");
}

#[test]
fn named_connectors_are_requested_by_name() {
    let project = Project::new();
    project.expect("connect list archive", 0, "failed");
    project.expect("connect list absent", 0, "no connectors");
    project.expect("connect list absent", 0, "no connector matches \"absent\"");
    project.expect("connect stop archive mirror absent", 1, "there is no connector \"absent\"");
    assert!(!project.worker.state().requests.iter().any(|request| request.contains("expand")));
}

#[test]
fn list_above_the_limit_is_read_one_by_one() {
    let project = Project::new();
    project.worker.state().next_answers.push_back((200, " ".repeat(33 << 20)));
    assert_eq!(project.run("connect list -o name --timeout 1h").stdout, "archive\nmirror\n");
}
