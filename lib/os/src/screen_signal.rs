//! Signals for `kr tui`, in a form that all systems share.

/// Meaning of a signal for a program that owns the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScreenSignal {
    /// The program must end.
    End,
    /// Ctrl-C, which may be meant for a child that has the terminal.
    Interrupt,
    /// The program must restore the terminal, and call [`crate::signal::suspend`].
    Suspend,
    /// The program continues after a suspension.
    Resume,
}
