//! Upkeep of the listeners: applies dynamic configs to them, and closes connections after a failed login.

use kr_metadata::image::Image;

use super::Env;
use crate::config::listeners::SocketRules;
use crate::network::login::failures::DelayedClose;
use crate::network::login::rules::{current_properties, dynamic_configs};
use crate::output::{Level, Output};

impl Env {
    /// Returns the rules for the listeners that the roles of this node have.
    pub(crate) fn socket_rules(&self) -> Vec<SocketRules> {
        self.config.own_listeners(&self.settings.listeners).map(SocketRules::of).collect()
    }

    /// Applies the dynamic configs of this node to its listeners. Key stores are read again even if their paths are
    /// unchanged. Established connections are not affected.
    pub(crate) fn reconfigure_listeners(&mut self, image: &Image) {
        let is_dynamic = dynamic_configs(&self.config, image).next().is_some();
        if !std::mem::replace(&mut self.has_dynamic_listeners, is_dynamic) && !is_dynamic {
            return;
        }
        match self.config.listeners(&current_properties(&self.config, image)) {
            Ok(listeners) => self.settings.listeners = listeners,
            Err(error) => {
                return self.log(Level::Error, format!("the listeners keep their settings: {error}"));
            }
        }
        let with_tls = self.socket_rules().into_iter().filter(|rules| rules.tls.is_some());
        self.out.extend(with_tls.map(|rules| Output::Reload(Box::new(rules))));
    }

    /// Answers and closes the connections whose delay after a failed login is over.
    pub(crate) fn close_failed_logins(&mut self) {
        while self.login_failures.next_deadline().is_some_and(|at| at <= self.now.mono)
            && let Some(DelayedClose { conn, response, .. }) = self.login_failures.delayed.pop_front()
        {
            if let Some((token, response)) = response {
                self.respond(token, response);
            }
            if self.conns.get(conn).is_some() {
                self.close(conn);
            }
        }
    }
}
