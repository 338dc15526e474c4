//! Second line of the screen: the tabs of all screens, or the path to the page.

use kr_monitor::event::scope::Scope;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::widgets::Tabs;

use super::text::{columns_of, fit, shorten_middle};
use crate::layout;
use crate::model::{Model, Page, Screen};
use crate::tables::Entity;
use crate::theme::Part;

/// Draws the line.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    if model.path.len() > 1 {
        let back = theme.span("esc", Part::Key) + theme.dim(" back ");
        let room = area.width.saturating_sub(back.width() as u16 + 2);
        let path = theme.line(format!(" {}", path(model, usize::from(room) - 1)), Part::Title);
        frame.render_widget(fit(path, room, theme.symbols().cut), area);
        return frame.render_widget(back.right_aligned(), area);
    }
    let tabs = layout::tabs(model);
    let selected = tabs.iter().position(|tab| tab.screen == model.screen());
    let titles = tabs.into_iter().map(|tab| theme.span(tab.key, Part::Key) + theme.plain(tab.name));
    let tabs = Tabs::new(titles).select(selected).highlight_style(theme.part(Part::Tab));
    frame.render_widget(tabs.divider("").padding("", ""), area);
}

/// Formats the path as `Topics > orders > 7`. If there is little room, long names are shortened.
fn path(model: &Model, room: usize) -> String {
    let symbols = model.theme.symbols();
    let previous_pages = std::iter::once(None).chain(model.path.iter().map(Some));
    let mut words: Vec<String> =
        model.path.iter().zip(previous_pages).map(|(page, previous)| page_name(page, previous)).collect();

    let separators_width = " > ".len() * (words.len() - 1);
    let words_width: usize = words.iter().map(|word| columns_of(word)).sum();
    if words_width + separators_width > room {
        let max_width =
            u16::try_from(room.saturating_sub(separators_width) / words.len()).unwrap_or(u16::MAX).max(8);
        words.iter_mut().for_each(|word| *word = shorten_middle(word, max_width, symbols.cut).into_owned());
    }
    words.join(&format!(" {} ", symbols.step))
}

/// Returns the name of a page in the path. It leaves out a topic or partition that the previous page already names.
fn page_name(page: &Page, previous: Option<&Page>) -> String {
    match page {
        Page::List { screen, scope: None } => screen.title().to_owned(),
        Page::List { screen, scope: Some(scope) } => {
            let owner = match scope {
                Scope::Topic(name) => name.to_string(),
                Scope::Broker(id) => format!("broker {id}"),
                Scope::Partition(topic_partition) => topic_partition.to_string(),
            };
            match (screen, scope) {
                (Screen::Partitions, Scope::Broker(_)) => "replicas".to_owned(),
                (Screen::Partitions, _) => owner,
                _ => format!("{} of {owner}", screen.title()),
            }
        }
        Page::Detail(Entity::Broker(id)) => format!("broker {id}"),
        Page::Detail(Entity::Voter(id)) => format!("node {id}"),
        Page::Detail(Entity::Topic(name) | Entity::Group(name)) => name.to_string(),
        Page::Detail(Entity::Partition(topic_partition)) => match previous {
            Some(Page::List { scope: Some(Scope::Topic(_)), .. }) => topic_partition.partition.to_string(),
            _ => topic_partition.to_string(),
        },
        Page::Detail(Entity::Transaction(key)) => key.to_string(),
        Page::Detail(Entity::Acl(acl)) => acl.to_string(),
        Page::Detail(Entity::Event(number)) => format!("event {number}"),
        Page::Detail(Entity::Record(_, offset)) => format!("offset {offset}"),
        Page::Detail(Entity::Records(source)) => match previous {
            Some(Page::Detail(Entity::Partition(_))) if source.partition.is_some() => "records".to_owned(),
            _ => format!("records of {source}"),
        },
    }
}
