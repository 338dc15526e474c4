//! Tabs of the screens, in whole words. Arrows stand for those that do not fit.

use unicode_width::UnicodeWidthStr;

use crate::model::{Model, Screen};

/// Width of an arrow with the blank before it.
const ARROW_WIDTH: usize = 2;

/// Tab of a screen, or an arrow to the nearest screen without a tab.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tab {
    /// Screen that the tab opens.
    pub screen: Screen,
    /// Key or arrow, with the blank before it.
    pub key: String,
    /// Name, with the blanks around it; empty for an arrow.
    pub name: String,
}

impl Tab {
    fn width(&self) -> usize {
        self.key.width() + self.name.len()
    }

    fn to_arrow(&self, arrow: &str) -> Self {
        Self { screen: self.screen, key: format!(" {arrow}"), name: String::new() }
    }
}

/// Returns the first tabs that fit, or the last ones if the current screen is not among the first.
pub fn tabs(model: &Model) -> Vec<Tab> {
    let symbols = model.theme.symbols();
    let numbered = (1..).zip(Screen::ALL);
    // The tenth screen has the key 0.
    let mut tabs: Vec<Tab> = numbered
        .map(|(number, screen)| Tab {
            screen,
            key: format!(" {}", number % 10),
            name: format!(" {} ", screen.title()),
        })
        .collect();
    let width = usize::from(model.size.0);
    if count_fitting(tabs.iter(), width) == tabs.len() {
        return tabs;
    }

    // Even the narrowest screen has room for half of the tabs.
    let room = width.saturating_sub(ARROW_WIDTH);
    let first_hidden = count_fitting(tabs.iter(), room);
    if tabs[..first_hidden].iter().any(|tab| tab.screen == model.screen()) {
        tabs[first_hidden] = tabs[first_hidden].to_arrow(symbols.step);
        tabs.truncate(first_hidden + 1);
        return tabs;
    }

    let last_hidden = tabs.len() - count_fitting(tabs.iter().rev(), room) - 1;
    tabs[last_hidden] = tabs[last_hidden].to_arrow(symbols.step_back);
    tabs.split_off(last_hidden)
}

fn count_fitting<'a>(tabs: impl Iterator<Item = &'a Tab>, room: usize) -> usize {
    let mut used = 0;
    let fitting = tabs.take_while(|tab| {
        used += tab.width();
        used <= room
    });
    fitting.count()
}

/// Returns the screen whose tab is at a column.
pub fn tab_at(model: &Model, column: u16) -> Option<Screen> {
    if model.path.len() != 1 {
        return None;
    }

    let tabs = tabs(model);
    tabs.get(count_fitting(tabs.iter(), usize::from(column))).map(|tab| tab.screen)
}
