//! Tests on imitations of hosted services, of other implementations, and of old releases of Apache Kafka.

mod hosted;
mod old_releases;
mod proxy;
mod servers;

use self::proxy::{Imitation, Proxy};
use super::{User, text, words};

/// Dev cluster `dev` with the topic `orders`. The context `other` reaches it through an imitation.
struct Imitated {
    user: User,
    proxy: Proxy,
}

impl Imitated {
    fn start(imitation: &'static Imitation) -> Self {
        let user = User::new();
        let up = user.item(&words("dev up -d --port 0 --topic orders:3:3"));
        let brokers = up["bootstrap_servers"].as_str().unwrap();

        let proxy = Proxy::start(imitation, brokers);
        let first = brokers.split(',').next().unwrap();
        user.done(&["context", "add", "other", "-b", first, "--address-map", &proxy.address_map]);
        Self { user, proxy }
    }

    /// Runs a command on the dev cluster itself.
    fn stage(&self, line: &str) -> String {
        self.user.done(&words(&format!("{line} -c dev")))
    }

    /// Runs a command through the imitation, and returns its exit code and all that it prints.
    fn run(&self, line: &str) -> (i32, String) {
        let mut command = self.user.command(&words(&format!("{line} -c other")));
        let output = command.current_dir(self.user.home.path()).output().unwrap();
        (output.status.code().unwrap(), text(&output.stdout) + &text(&output.stderr))
    }

    /// Like [`Self::run`], for a command that must succeed.
    fn done(&self, line: &str) -> String {
        let (code, printed) = self.run(line);
        assert_eq!(code, 0, "kr {line}: {printed}");
        printed
    }

    fn write(&self, name: &str, content: &str) {
        std::fs::write(self.user.home.path().join(name), content).unwrap();
    }
}
