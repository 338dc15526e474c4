//! Bugs of Apache Kafka that affect a migration, by release; the table is `data/bugs.tsv`.

use kr_kafka::release::Release;

const TABLE: &str = include_str!("../data/bugs.tsv");
/// Release lines that support the migration, in the order of the table's columns.
const LINES: [(u16, u16); 5] = [(3, 5), (3, 6), (3, 7), (3, 8), (3, 9)];

/// Release that fixes a bug, per release line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fix {
    /// No release of the line has the bug.
    Never,
    /// Fixed since this release.
    Since(Release),
    /// No release of the line has the fix.
    Missing,
}

/// A bug.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bug {
    /// Numbers in Kafka's tracker.
    pub issues: &'static str,
    /// Effect of the bug.
    pub harm: &'static str,
    fixes: [Fix; LINES.len()],
}

impl Bug {
    /// Returns true if a release has the bug. Releases older than the table have all bugs, and newer ones have none.
    pub fn affects(&self, release: Release) -> bool {
        let Some(line) = LINES.iter().position(|line| *line == release.line()) else {
            return release.line() < LINES[0];
        };
        match self.fixes[line] {
            Fix::Never => false,
            Fix::Since(fixed) => release < fixed,
            Fix::Missing => true,
        }
    }

    /// Returns the first later release without the bug; `None` if there is none yet.
    pub fn fixed_in(&self, release: Release) -> Option<Release> {
        let lines = LINES.into_iter().zip(self.fixes).filter(|(line, _)| *line >= release.line());
        lines
            .filter_map(|((major, minor), fix)| match fix {
                Fix::Never => Some(Release::new(major, minor, 0)),
                Fix::Since(fixed) => Some(fixed),
                Fix::Missing => None,
            })
            .find(|fixed| *fixed > release)
    }
}

/// All bugs of the table.
pub fn all() -> impl Iterator<Item = Bug> {
    TABLE.lines().skip(1).map(|row| {
        let mut cells = row.split('\t');
        let mut text = || cells.next().expect("a row has a cell for each column");
        let issues = text();
        let harm = text();
        let fixes = LINES.map(|_| match text() {
            "ok" | "n/a" => Fix::Never,
            "-" => Fix::Missing,
            release => Fix::Since(release.parse().expect("a fix is in a release")),
        });
        Bug { issues, harm, fixes }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bugs(release: Release) -> Vec<&'static str> {
        all().filter(|bug| bug.affects(release)).map(|bug| bug.issues).collect()
    }

    #[test]
    fn newer_releases_have_fewer_bugs() {
        let counts = [(3, 6, 1), (3, 7, 0), (3, 8, 0), (3, 9, 0), (3, 9, 1), (3, 9, 2)];
        let counts = counts.map(|(major, minor, patch)| bugs(Release::new(major, minor, patch)).len());
        assert!(counts.is_sorted_by(|newer, older| newer > older), "{counts:?}");
        assert_eq!(bugs(Release::new(4, 0, 0)), Vec::<&str>::new());
    }

    #[test]
    fn the_nearest_fix_is_named() {
        let bug = |issue: &str| all().find(|bug| bug.issues.contains(issue)).expect("it is in the table");
        let ids = bug("KAFKA-15552");
        assert_eq!(ids.fixed_in(Release::new(3, 5, 1)), Some(Release::new(3, 5, 2)));
        assert_eq!(ids.fixed_in(Release::new(3, 6, 0)), Some(Release::new(3, 6, 1)));
        assert_eq!(bug("KAFKA-16206").fixed_in(Release::new(3, 7, 2)), Some(Release::new(3, 8, 0)));
        assert_eq!(bug("KAFKA-20488").fixed_in(Release::new(3, 9, 2)), None);
    }
}
