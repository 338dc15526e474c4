//! Finds the data that `upgrade.sh` has left behind when it moved a service into a named volume.

use std::path::Path;

use kr_kafka::finding::Severity;
use kr_text::shell::posix::operand;

use super::CleanupStep;

/// Length of the name that the engine gives an anonymous volume.
const ANONYMOUS_LENGTH: usize = 64;

/// Returns a task for each place with old data, from the notes and archives in the folder of a migration.
pub fn old_data(folder: &Path) -> Vec<CleanupStep> {
    let entries = folder.join("replaced").read_dir().into_iter().flatten().flatten();
    let mut paths: Vec<_> = entries.map(|entry| entry.path()).collect();
    paths.sort();
    // A copy that is not in use yet has no old data.
    paths.retain(|path| !path.with_extension("filling").exists());
    paths.iter().filter_map(|path| task(path)).collect()
}

fn task(path: &Path) -> Option<CleanupStep> {
    let own = path.display().to_string();
    // The scripts of earlier releases made a directory.
    let (place, fix) = if path.is_dir() || path.extension()? == "tar" {
        (own, "delete it".to_owned())
    } else if path.extension()? == "old" {
        let home = kr_text::file::read(path).ok()?.trim().to_owned();
        if home.len() == ANONYMOUS_LENGTH && home.chars().all(|digit| digit.is_ascii_hexdigit()) {
            (format!("volume {home}"), format!("run `docker volume rm {home} && rm {}`", operand(&own)))
        } else {
            (home, format!("delete its old files, and {own}"))
        }
    } else {
        return None;
    };
    Some(CleanupStep {
        severity: Severity::Information,
        subject: place,
        evidence: "holds data from before its move into a named volume".to_owned(),
        fix: format!("when you no longer need it, {fix}"),
    })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn only_an_anonymous_volume_is_to_be_removed_as_a_whole() {
        let folder = tempfile::tempdir().unwrap();
        let replaced = folder.path().join("replaced");
        assert_eq!(old_data(folder.path()), []);

        let anonymous = "0f".repeat(32);
        fs::create_dir_all(replaced.join("d-data-20270101-120000")).unwrap();
        for (name, text) in [
            ("a-data.old", anonymous.as_str()),
            ("b-data.old", "shop_shared\n"),
            ("c-data.tar", ""),
            ("e-data.tar", ""),
            ("e-data.filling", ""),
            ("compose.1.yml", ""),
            ("broker-1.1", ""),
            ("unfinished", ""),
        ] {
            fs::write(replaced.join(name), text).unwrap();
        }

        let tasks = old_data(folder.path());
        let places: Vec<_> = tasks.iter().map(|task| task.subject.rsplit('/').next().unwrap()).collect();
        assert_eq!(
            places,
            [&format!("volume {anonymous}"), "shop_shared", "c-data.tar", "d-data-20270101-120000"]
        );
        let removes_volume = tasks.iter().map(|task| task.fix.contains("docker volume rm"));
        assert_eq!(Vec::from_iter(removes_volume), [true, false, false, false]);
    }
}
