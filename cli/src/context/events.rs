//! Handles the events of operations: prints findings and progress, and writes undo data to the journal.

use kr_ops::observer::{Event, Observer, StepProgress};

use super::Context;

impl Observer for Context {
    fn notify(&mut self, event: Event) {
        match event {
            Event::Warning(text) => self.warning(text),
            Event::Hint(text) => self.hint(text),
            Event::Status(text) => self.status(text),
            Event::Findings(findings) => self.print_findings(&findings),
            Event::Progress(StepProgress { label, done, total, state }) => {
                let mut progress =
                    self.ui.step_progress.take().unwrap_or_else(|| self.start_progress(total, label));
                progress.set_total(total);
                progress.explain(&state);
                progress.set(done, &mut self.io);
                self.ui.step_progress = Some(progress);
            }
            Event::ProgressEnded => self.end_step_progress(),
            Event::Undo(event) => self.record_undo(event),
        }
    }
}
