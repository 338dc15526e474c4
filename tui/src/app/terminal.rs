//! Setup and restoration of the terminal, and the threads that read from it and draw to it.
//!
//! [`leave`] undoes everything that [`enter`] does: alternate screen, raw mode, mouse, paste mode, cursor and title. It
//! is called at the end, on errors, by the panic hook, before the program is suspended and when a signal ends it.
//! Calling it twice is harmless.

use std::io::{self, BufWriter, Stdout, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use crossterm::cursor::{Hide, Show};
use crossterm::event::{
    DisableBracketedPaste, DisableMouseCapture, EnableBracketedPaste, EnableMouseCapture, Event, KeyEvent,
    KeyEventKind, KeyModifiers, MouseButton, MouseEventKind,
};
use crossterm::style::{Print, ResetColor, force_color_output};
use crossterm::terminal::{
    BeginSynchronizedUpdate, Clear, ClearType, EndSynchronizedUpdate, EnterAlternateScreen,
    LeaveAlternateScreen, SetTitle, disable_raw_mode, enable_raw_mode,
};
use crossterm::{execute, queue};
use kr_monitor::recording::input::{Key, KeyCode, Mouse, MouseAction};
use ratatui::backend::CrosstermBackend;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::{Terminal, TerminalOptions, Viewport};

use super::background::{self, ReplyFilter};
use super::clipboard::Clipboard;
use super::console_input;
use super::keyboard::{self, Keyboard, QuestionGate};
use crate::change::record_editor::EXTERNAL_EDITOR_KEY;
use crate::model::Model;
use crate::model::msg::Msg;
use crate::model::question::{Burst, TypedKey};
use crate::view;

/// Reports button presses and wheel movements, without a limit on the column number. The terminal handles mouse moves.
const MOUSE_ON: &str = "\x1b[?1000h\x1b[?1006h";
const MOUSE_OFF: &str = "\x1b[?1006l\x1b[?1000l";
/// Saves the title on the terminal's stack (xterm).
const TITLE_KEEP: &str = "\x1b[22;0t";
const TITLE_BACK: &str = "\x1b[23;0t";

/// True if input comes from the console of Windows, and not as escape sequences.
const HAS_INPUT_RECORDS: bool = cfg!(windows);

/// True between [`enter`] and [`leave`].
static IS_ENTERED: AtomicBool = AtomicBool::new(false);

/// Prepares the terminal for the screen.
///
/// Returns an error if the terminal has no raw mode or cannot be written to.
pub fn enter(title: &str, with_mouse: bool) -> io::Result<()> {
    // The theme handles NO_COLOR. With crossterm's own handling, bold and reversed text would be lost.
    force_color_output(true);
    enable_raw_mode()?;
    IS_ENTERED.store(true, Ordering::SeqCst);
    let mut out = io::stdout();
    queue!(out, Print(TITLE_KEEP), EnterAlternateScreen, Hide, SetTitle(title))?;
    if !HAS_INPUT_RECORDS {
        queue!(out, EnableBracketedPaste)?;
    }
    match with_mouse {
        true if HAS_INPUT_RECORDS => queue!(out, EnableMouseCapture)?,
        true => queue!(out, Print(MOUSE_ON))?,
        false => {}
    }
    out.flush()
}

/// Asks for the colour of the background, which [`read`] reports if the terminal answers. Returns false if it was not asked.
pub(super) fn ask_for_background() -> bool {
    // The console of Windows would deliver the reply as other keys.
    !HAS_INPUT_RECORDS && execute!(io::stdout(), Print(background::QUERY)).is_ok()
}

/// Restores the terminal if [`enter`] was called.
pub fn leave() {
    if !IS_ENTERED.swap(false, Ordering::SeqCst) {
        return;
    }
    // Ignore errors, because the terminal may be closed.
    let _ = execute!(
        io::stdout(),
        EndSynchronizedUpdate,
        Print(MOUSE_OFF),
        DisableBracketedPaste,
        ResetColor,
        Show,
        LeaveAlternateScreen,
        Print(TITLE_BACK)
    );
    if HAS_INPUT_RECORDS {
        let _ = execute!(io::stdout(), DisableMouseCapture);
    }
    let _ = disable_raw_mode();
}

/// Exit code of a Rust program that panicked.
const PANICKED: i32 = 101;

/// Returns the columns and rows of the terminal. A serial line or a new container reports zeros, which count as unknown.
pub(super) fn size() -> Option<(u16, u16)> {
    crossterm::terminal::size().ok().filter(|(columns, rows)| *columns > 0 && *rows > 0)
}

/// Makes [`read`] report every change of the size from now on. Otherwise, crossterm would only start at its first read.
pub(super) fn watch_size() -> io::Result<()> {
    crossterm::event::poll(Duration::ZERO).map(drop)
}

/// Installs a hook that restores the terminal before a panic message is printed, so that it is readable. It then ends
/// the program, because without the panicked thread the screen would freeze.
pub fn install_panic_hook() {
    let before = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        let was_entered = IS_ENTERED.load(Ordering::SeqCst);
        leave();
        before(info);
        if was_entered {
            std::process::exit(PANICKED);
        }
    }));
}

/// Panics if the variable `KR_TUI_PANIC` names this component. Tests use it to check that the terminal is restored. It
/// has no effect in release builds.
pub fn panic_if_wanted(component: &str) {
    if cfg!(debug_assertions) && std::env::var("KR_TUI_PANIC").is_ok_and(|wanted| wanted == component) {
        panic!("a panic was wanted in the {component}");
    }
}

/// Message to the renderer.
#[derive(Debug)]
pub enum RendererMessage {
    /// Draws the model.
    Draw(Arc<Model>),
    /// Allows the question with this revision to be drawn, because the input has paused.
    InputPaused(u64),
    /// Copies text to the clipboard.
    Copy(Clipboard, String),
    /// Restores the terminal and confirms it.
    Leave(mpsc::SyncSender<()>),
    /// Sets the title, and draws the next frame completely.
    Reset {
        /// Title of the terminal.
        title: String,
    },
    /// Prepares the terminal again.
    Enter,
}

/// Thread that owns the terminal. It draws only the newest model, at a limited frame rate.
#[derive(Debug)]
pub struct Renderer {
    orders: mpsc::Sender<RendererMessage>,
}

impl Renderer {
    /// Starts the thread, and returns it with the keyboard for [`read`]. [`enter`] must have been called.
    pub(super) fn start(title: String, with_mouse: bool, gap: Duration) -> io::Result<(Self, Keyboard)> {
        let (orders, inbox) = mpsc::channel();
        let pauses = orders.clone();
        let (gate, keyboard) =
            keyboard::connect(move |question| _ = pauses.send(RendererMessage::InputPaused(question)));

        let screen = Screen { writer: None, title, with_mouse, is_ours: true, gate };
        thread::Builder::new().name("kr-tui-draw".to_owned()).spawn(move || render(screen, &inbox, gap))?;
        Ok((Self { orders }, keyboard))
    }

    /// Sends a message to the renderer. Fails silently if the renderer has ended, because the program is about to end
    /// as well.
    pub fn order(&self, order: RendererMessage) {
        let _ = self.orders.send(order);
    }

    /// Lets the renderer restore the terminal, and waits for it.
    pub fn leave(&self) {
        let (done, wait) = mpsc::sync_channel(1);
        self.order(RendererMessage::Leave(done));
        let _ = wait.recv_timeout(Duration::from_secs(1));
        leave();
    }
}

/// Ratatui terminal of a fixed size. Unlike [`Terminal::draw`], it writes nothing for a frame that equals the last one,
/// and it sends each frame as a synchronized update.
#[derive(Debug)]
pub struct FrameWriter<W: Write> {
    terminal: Terminal<CrosstermBackend<W>>,
    size: (u16, u16),
    /// Last frame; absent while the content of the terminal is unknown.
    shown: Option<Buffer>,
}

impl<W: Write> FrameWriter<W> {
    /// Creates a writer for this number of columns and rows. The first frame clears the screen.
    pub fn new(out: W, size: (u16, u16)) -> io::Result<Self> {
        let viewport = Viewport::Fixed(Rect::new(0, 0, size.0, size.1));
        let terminal = Terminal::with_options(CrosstermBackend::new(out), TerminalOptions { viewport })?;
        Ok(Self { terminal, size, shown: None })
    }

    /// Draws a frame. Returns an error if writing to the terminal fails.
    pub fn draw(&mut self, model: &Model) -> io::Result<()> {
        view::draw(&mut self.terminal.get_frame(), model);
        let next = self.terminal.current_buffer_mut();
        let is_first = self.shown.is_none();
        match &mut self.shown {
            Some(shown) if shown.content == next.content => {
                next.reset();
                return Ok(());
            }
            Some(shown) => shown.content.clone_from(&next.content),
            None => self.shown = Some(next.clone()),
        }
        queue!(self.terminal.backend_mut(), BeginSynchronizedUpdate)?;
        if is_first {
            queue!(self.terminal.backend_mut(), Clear(ClearType::All))?;
        }
        self.terminal.flush()?;
        self.terminal.swap_buffers();
        execute!(self.terminal.backend_mut(), EndSynchronizedUpdate)
    }
}

struct Screen {
    /// Absent until the first frame, and after another program has used the terminal.
    writer: Option<FrameWriter<BufWriter<Stdout>>>,
    title: String,
    with_mouse: bool,
    is_ours: bool,
    gate: QuestionGate,
}

fn render(mut screen: Screen, inbox: &mpsc::Receiver<RendererMessage>, gap: Duration) {
    let mut newest = None;
    while let Ok(first) = inbox.recv() {
        for order in std::iter::once(first).chain(inbox.try_iter()) {
            match order {
                RendererMessage::Draw(model) => newest = Some(model),
                other => screen.handle(other),
            }
        }
        if !screen.is_ours {
            newest = None;
        }
        let Some(model) = newest.take_if(|model| screen.gate.admits(model)) else { continue };

        let begun = Instant::now();
        if screen.draw(&model).is_err() {
            // The terminal is closed. The core notices this when reading input.
            return;
        }
        thread::sleep(gap.saturating_sub(begun.elapsed()));
    }
}

impl Screen {
    fn draw(&mut self, model: &Model) -> io::Result<()> {
        if model.live.cluster.is_some() {
            panic_if_wanted("renderer");
        }
        // The size may have changed since the model was last updated.
        let size = size().unwrap_or(model.size);
        let writer = match self.writer.take().filter(|writer| writer.size == size) {
            Some(writer) => writer,
            None => FrameWriter::new(BufWriter::with_capacity(64 * 1024, io::stdout()), size)?,
        };
        self.writer.insert(writer).draw(model)
    }

    fn handle(&mut self, order: RendererMessage) {
        // Ignore errors here, because drawing the next frame fails as well and reports them.
        match order {
            RendererMessage::Draw(_) => {}
            RendererMessage::InputPaused(question) => self.gate.ready_question = Some(question),
            RendererMessage::Copy(clipboard, text) => _ = clipboard.copy(&text, &mut io::stdout().lock()),
            RendererMessage::Leave(done) => {
                self.is_ours = false;
                self.gate.reset();
                leave();
                let _ = done.send(());
            }
            RendererMessage::Reset { title } => {
                (self.writer, self.title) = (None, title);
                if self.is_ours {
                    let _ = execute!(io::stdout(), SetTitle(&self.title));
                }
            }
            RendererMessage::Enter => {
                leave();
                // The content of the terminal is unknown now.
                self.writer = None;
                self.gate.reset();
                let _ = enter(&self.title, self.with_mouse);
                self.is_ours = true;
            }
        }
    }
}

/// Reads the terminal in its own thread until the terminal is closed or the receiver is dropped.
///
/// After [`EXTERNAL_EDITOR_KEY`], it waits for a message to the returned queue. Otherwise it would take the editor's keys.
pub(super) fn read(
    mut keyboard: Keyboard,
    sender: tokio::sync::mpsc::Sender<Msg>,
) -> io::Result<mpsc::Sender<()>> {
    let (resume, resumed) = mpsc::channel();
    thread::Builder::new().name("kr-tui-input".to_owned()).spawn(move || {
        let mut replies = ReplyFilter::default();
        while let Ok(messages) = read_messages(&mut keyboard, &mut replies) {
            for msg in messages {
                let must_wait = pauses_input(&msg);
                if sender.blocking_send(msg).is_err() || (must_wait && resumed.recv().is_err()) {
                    return;
                }
            }
        }
        let _ = sender.blocking_send(Msg::Stop);
    })?;
    Ok(resume)
}

/// Returns true if [`read`] waits after this message.
pub(super) fn pauses_input(msg: &Msg) -> bool {
    matches!(msg, Msg::Typed(typed) if typed.key == EXTERNAL_EDITOR_KEY)
}

/// Waits for messages that arrive together.
fn read_messages(keyboard: &mut Keyboard, replies: &mut ReplyFilter) -> io::Result<Vec<Msg>> {
    let opens_editor = |event: &Event| event.as_key_event().and_then(key) == Some(EXTERNAL_EDITOR_KEY);
    let (mut events, drawn_question) = keyboard.read(opens_editor)?;
    if HAS_INPUT_RECORDS {
        events = console_input::converted(events);
    }

    let background = replies.extract(&mut events).map(|is_light| Msg::Background { is_light });
    let burst = Burst::from_text(&console_input::pasted_text(&events));
    let messages = events.into_iter().filter_map(|event| message(event, drawn_question, burst));
    Ok(background.into_iter().chain(messages).collect())
}

/// Converts a terminal event to a message; `None` for irrelevant events.
fn message(event: Event, drawn_question: u64, burst: Burst) -> Option<Msg> {
    match event {
        Event::Key(event) => Some(Msg::Typed(TypedKey { key: key(event)?, drawn_question, burst })),
        Event::Mouse(mouse) => {
            let what = match mouse.kind {
                MouseEventKind::Down(MouseButton::Left) => MouseAction::Press,
                MouseEventKind::ScrollUp => MouseAction::WheelUp,
                MouseEventKind::ScrollDown => MouseAction::WheelDown,
                _ => return None,
            };
            Some(Msg::Mouse(Mouse { what, column: mouse.column, row: mouse.row }))
        }
        Event::Paste(text) => Some(Msg::Paste(text)),
        Event::Resize(columns, rows) => Some(Msg::Resize { columns, rows }),
        Event::FocusGained | Event::FocusLost => None,
    }
}

/// Returns the pressed key; `None` for a release, or if the program does not use the key.
fn key(event: KeyEvent) -> Option<Key> {
    if event.kind == KeyEventKind::Release {
        return None;
    }
    let ctrl = event.modifiers.contains(KeyModifiers::CONTROL);
    let alt = event.modifiers.contains(KeyModifiers::ALT);
    Some(Key { code: key_code(event.code)?, ctrl, alt })
}

/// Converts a key of the terminal; `None` if the program does not use it.
fn key_code(code: crossterm::event::KeyCode) -> Option<KeyCode> {
    use crossterm::event::KeyCode as Pressed;
    Some(match code {
        Pressed::Char(character) => KeyCode::Char(character),
        Pressed::Enter => KeyCode::Enter,
        Pressed::Esc => KeyCode::Esc,
        Pressed::Tab => KeyCode::Tab,
        Pressed::BackTab => KeyCode::BackTab,
        Pressed::Backspace => KeyCode::Backspace,
        Pressed::Delete => KeyCode::Delete,
        Pressed::Up => KeyCode::Up,
        Pressed::Down => KeyCode::Down,
        Pressed::Left => KeyCode::Left,
        Pressed::Right => KeyCode::Right,
        Pressed::Home => KeyCode::Home,
        Pressed::End => KeyCode::End,
        Pressed::PageUp => KeyCode::PageUp,
        Pressed::PageDown => KeyCode::PageDown,
        _ => return None,
    })
}
