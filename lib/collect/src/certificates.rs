//! Reads the certificates of brokers. Each needs a new connection: an open one keeps the certificate that it began with.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use jiff::Timestamp;
use kr_client::connection::probe::probe;
use kr_client::{Address, Client, Error};
use kr_health::nodes::Certificate;
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;
use tokio::task::JoinSet;

/// Maximum time for each step of a connection.
const STEP_WAIT: Duration = Duration::from_secs(3);
/// Time for which a certificate is not read again, unless it is expiring.
const CURRENT_FOR_MS: i64 = 600_000;

/// Remembers the certificates, so that a poller rarely connects for them. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct CertificateReader(Arc<Mutex<BTreeMap<NodeId, KnownCertificate>>>);

#[derive(Debug)]
struct KnownCertificate {
    certificate: Certificate,
    read_ms: i64,
}

impl CertificateReader {
    /// Returns the certificate of each broker that expires first, and the errors of brokers without a known one. Caches the
    /// certificates, and connects only to brokers without a current entry.
    pub(crate) async fn read(
        &self,
        client: &Client,
        brokers: &[NodeId],
    ) -> (BTreeMap<NodeId, Certificate>, Vec<(NodeId, Error)>) {
        if !client.options().security.protocol().is_tls() {
            return Default::default();
        }

        let now_ms = Timestamp::now().as_millisecond();
        let mut asked = JoinSet::new();
        for &id in brokers.iter().filter(|id| !self.is_current(**id, now_ms)) {
            let Some(address) = client.view().broker(id).map(|broker| broker.address.clone()) else {
                continue;
            };
            let client = client.clone();
            asked.spawn(async move { (id, first_to_expire(&client, &address).await) });
        }
        let answers = asked.join_all().await;

        let mut known = self.known();
        let mut errors = Vec::new();
        for (id, answer) in answers {
            match answer {
                Ok(Some(certificate)) => {
                    drop(known.insert(id, KnownCertificate { certificate, read_ms: now_ms }))
                }
                // An expired certificate fails the handshake, so the known one stays.
                Err(error) if !known.contains_key(&id) => errors.push((id, error)),
                Ok(None) | Err(_) => {}
            }
        }
        let certificates = brokers.iter().filter_map(|id| Some((*id, known.get(id)?.certificate.clone())));
        (certificates.collect_map(), errors)
    }

    fn is_current(&self, id: NodeId, now_ms: i64) -> bool {
        let known = self.known();
        known.get(&id).is_some_and(|known| {
            now_ms - known.read_ms < CURRENT_FOR_MS && !known.certificate.is_expiring(now_ms)
        })
    }

    fn known(&self) -> MutexGuard<'_, BTreeMap<NodeId, KnownCertificate>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn first_to_expire(client: &Client, address: &Address) -> Result<Option<Certificate>, Error> {
    let mut options = client.options().clone();
    options.connect_timeout = client.patience(STEP_WAIT);
    options.request_timeout = client.patience(STEP_WAIT);

    let probed = probe(address, &options).await;
    let Some(tls) = probed.tls else {
        return probed.steps.into_iter().try_for_each(|step| step.outcome.map(drop)).map(|()| None);
    };

    // Clients trust their own copy of a root, whatever the date of the one that the broker sends.
    let chain =
        tls.chain.into_iter().enumerate().filter(|(index, view)| *index == 0 || view.subject != view.issuer);
    let certificates = chain.map(|(_, view)| {
        let (from_s, until_s) = view.validity;
        Certificate { subject: view.subject, from_ms: from_s * 1000, until_ms: until_s * 1000 }
    });
    Ok(certificates.min_by_key(|certificate| certificate.until_ms))
}
