//! Tests with one invalid chain for each rule of RFC 5280. Each differs from a valid chain in one property.

use rcgen::{
    BasicConstraints, CertificateParams, CustomExtension, DnType, ExtendedKeyUsagePurpose as Usage,
    GeneralSubtree, IsCa, Issuer, KeyPair, KeyUsagePurpose, NameConstraints, date_time_ymd,
};

use super::*;

/// Current time: in the year 2023.
const NOW: i64 = 1_700_000_000;
const ROOT: usize = 0;
const MIDDLE: usize = 1;
const LEAF: usize = 2;

const NO_PATH: Result<(), CertificateError> = Err(CertificateError::UnknownIssuer);

fn authority(name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

/// Signs each certificate with the one before it. The first one signs itself.
fn sign(chain: &[CertificateParams]) -> Vec<CertificateDer<'static>> {
    let keys: Vec<KeyPair> =
        chain.iter().map(|_| KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap()).collect();
    let signed = |index: usize| {
        let above = index.saturating_sub(1);
        let issuer = Issuer::from_params(&chain[above], &keys[above]);
        chain[index].signed_by(&keys[index], &issuer).unwrap().der().clone()
    };
    (0..chain.len()).map(signed).collect()
}

/// Returns a chain of root, intermediate authority and leaf, of which one is changed.
fn chain(index: usize, change: impl FnOnce(&mut CertificateParams)) -> Vec<CertificateDer<'static>> {
    let mut chain = ["root", "middle", "leaf"].map(authority);
    change(&mut chain[index]);
    sign(&chain)
}

fn all_algorithms() -> Algorithms {
    crate::connection::tls::algorithms().signature_verification_algorithms.all
}

/// Verifies the last certificate. Only the first one is trusted.
fn check_with(
    chain: &[CertificateDer<'static>],
    algorithms: Algorithms,
    purpose: Purpose,
) -> Result<(), CertificateError> {
    let (leaf, issuers) = chain.split_last().unwrap();
    verify(leaf, &issuers[1..], Policy { trusted: &issuers[..1], algorithms, purpose }, NOW)
}

fn check(chain: &[CertificateDer<'static>]) -> Result<(), CertificateError> {
    check_with(chain, all_algorithms(), Purpose::Server)
}

fn with_extension(
    index: usize,
    oid: &[u64],
    content: &[u8],
    is_critical: bool,
) -> Vec<CertificateDer<'static>> {
    let mut extension = CustomExtension::from_oid_content(oid, content.to_vec());
    extension.set_criticality(is_critical);
    chain(index, |params| params.custom_extensions.push(extension))
}

/// Replaces the first occurrence of some bytes.
fn patch(certificate: &mut CertificateDer<'static>, old: &[u8], new: &[u8]) {
    let mut bytes = certificate.to_vec();
    let at = bytes.windows(old.len()).position(|window| window == old).unwrap();
    bytes.splice(at..at + old.len(), new.iter().copied());
    *certificate = bytes.into();
}

#[test]
fn valid_chain_is_accepted_only_with_a_trusted_root_and_all_issuers() {
    let (valid, other) = (chain(LEAF, |_| {}), chain(ROOT, |root| *root = authority("other")));
    assert_eq!(check(&valid), Ok(()));
    assert_eq!(check(&[&valid[..1], &valid[2..]].concat()), NO_PATH);
    assert_eq!(check(&[&other[..1], &valid[..]].concat()), NO_PATH, "the peer's own root is not trusted");
}

/// 6.1.3 (a) (1).
#[test]
fn each_signature_must_be_valid_and_use_an_accepted_algorithm() {
    for index in [ROOT, MIDDLE] {
        let mut mixed = chain(LEAF, |_| {});
        mixed[index] = chain(LEAF, |_| {}).remove(index);
        assert_eq!(check(&mixed), NO_PATH, "same name, other key");
    }
    let mut changed = chain(LEAF, |_| {});
    assert_eq!(check_with(&changed, &[], Purpose::Server), NO_PATH);
    patch(&mut changed[LEAF], b"leaf", b"loaf");
    assert_eq!(check(&changed), NO_PATH);
}

/// 4.1.1.2.
#[test]
fn signed_and_outer_algorithm_must_agree() {
    const ECDSA_SHA256: &[u8] = &[0x2A, 0x86, 0x48, 0xCE, 0x3D, 4, 3, 2];
    const ECDSA_SHA384: &[u8] = &[0x2A, 0x86, 0x48, 0xCE, 0x3D, 4, 3, 3];
    /// Key that signs with SHA-256, after it has changed the algorithm in the signed part.
    struct Mislabelled(KeyPair);
    impl rcgen::PublicKeyData for Mislabelled {
        fn der_bytes(&self) -> &[u8] {
            self.0.der_bytes()
        }
        fn algorithm(&self) -> &'static rcgen::SignatureAlgorithm {
            self.0.algorithm()
        }
    }
    impl rcgen::SigningKey for Mislabelled {
        fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
            let mut message = CertificateDer::from(message.to_vec());
            patch(&mut message, ECDSA_SHA256, ECDSA_SHA384);
            self.0.sign(&message)
        }
    }
    let (root, key) =
        (authority("root"), Mislabelled(KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap()));
    let leaf = authority("leaf").signed_by(&key.0, &Issuer::from_params(&root, &key)).unwrap();
    let mut chain = [root.self_signed(&key.0).unwrap().der().clone(), leaf.der().clone()];
    patch(&mut chain[1], ECDSA_SHA256, ECDSA_SHA384);
    assert_eq!(check(&chain), NO_PATH);
}

/// 6.1.3 (a) (2).
#[test]
fn each_certificate_must_be_valid_now() {
    for index in [MIDDLE, LEAF] {
        let expired = chain(index, |params| params.not_after = date_time_ymd(2020, 1, 1));
        let early = chain(index, |params| params.not_before = date_time_ymd(2030, 1, 1));
        assert_eq!([check(&expired), check(&early)], [const { Err(CertificateError::Expired) }; 2]);
    }
}

/// 6.1.3 (a) (4).
#[test]
fn issuer_must_have_the_name_that_the_certificate_states() {
    let mut renamed = chain(LEAF, |_| {});
    // The signature of a trusted certificate is not checked, so only its name changes.
    (0..2).for_each(|_| patch(&mut renamed[ROOT], b"root", b"toor"));
    assert_eq!(check(&renamed), NO_PATH);
}

/// 6.1.3 (b) and (c).
#[test]
fn issuer_with_name_constraints_is_rejected_and_detected() {
    let is_constrained = |chain: &[CertificateDer<'static>]| {
        has_name_constraints(&chain[LEAF], &chain[MIDDLE..LEAF], &chain[..MIDDLE])
    };
    assert!(!is_constrained(&chain(LEAF, |_| {})));
    for index in [ROOT, MIDDLE] {
        let permitted_subtrees = vec![GeneralSubtree::DnsName("example.org".to_owned())];
        let constraints = NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() };
        let constrained = chain(index, |params| params.name_constraints = Some(constraints));
        assert_eq!(check(&constrained), NO_PATH);
        assert!(is_constrained(&constrained));
    }
}

/// 6.1.3 (f), 6.1.4 (i) and 6.1.5 (b).
#[test]
fn required_policy_is_rejected_even_if_it_is_not_critical() {
    let requires_policy = |index| with_extension(index, &[2, 5, 29, 36], &[0x30, 3, 0x80, 1, 0], false);
    assert_eq!(check(&requires_policy(MIDDLE)), NO_PATH);
    assert_eq!(check(&requires_policy(LEAF)), Err(CertificateError::UnhandledCriticalExtension));
}

/// 6.1.4 (k).
#[test]
fn issuer_must_be_an_authority() {
    for index in [ROOT, MIDDLE] {
        for mark in [IsCa::NoCa, IsCa::ExplicitNoCa] {
            assert_eq!(check(&chain(index, |params| params.is_ca = mark)), NO_PATH);
        }
    }
}

/// 6.1.4 (l) and (m).
#[test]
fn path_length_is_limited() {
    let limited =
        |index, most| chain(index, |params| params.is_ca = IsCa::Ca(BasicConstraints::Constrained(most)));
    assert_eq!([limited(ROOT, 1), limited(MIDDLE, 0)].map(|chain| check(&chain)), [Ok(()), Ok(())]);
    assert_eq!(check(&limited(ROOT, 0)), NO_PATH);
    let long =
        |length: u32| sign(&(0..length).map(|index| authority(&index.to_string())).collect::<Vec<_>>());
    assert_eq!(check(&long(MAX_AUTHORITIES + 2)), Ok(()));
    assert_eq!(check(&long(MAX_AUTHORITIES + 3)), NO_PATH);
}

/// 6.1.4 (n) and 4.2.1.3.
#[test]
fn key_usage_must_allow_the_signature() {
    let only = |index, usage| check(&chain(index, |params| params.key_usages = vec![usage]));
    assert_eq!(only(MIDDLE, KeyUsagePurpose::KeyCertSign), Ok(()));
    assert_eq!(only(MIDDLE, KeyUsagePurpose::DigitalSignature), NO_PATH);
    assert_eq!(only(LEAF, KeyUsagePurpose::KeyCertSign), Err(CertificateError::InvalidPurpose));
}

/// 4.2.1.12.
#[test]
fn extended_key_usage_must_include_the_side_of_the_connection() {
    for (index, rejected) in [(MIDDLE, NO_PATH), (LEAF, Err(CertificateError::InvalidPurpose))] {
        for (usage, right, wrong) in [
            (Usage::ServerAuth, Purpose::Server, Purpose::Client),
            (Usage::ClientAuth, Purpose::Client, Purpose::Server),
        ] {
            let chain = chain(index, |params| params.extended_key_usages = vec![usage]);
            assert_eq!(check_with(&chain, all_algorithms(), right), Ok(()));
            assert_eq!(check_with(&chain, all_algorithms(), wrong), rejected);
        }
    }
}

/// 6.1.4 (o) and 6.1.5 (f).
#[test]
fn unknown_extension_is_rejected_if_it_is_critical() {
    let unknown = |index, is_critical| check(&with_extension(index, &[1, 2, 3, 4], &[5, 0], is_critical));
    assert_eq!([unknown(MIDDLE, false), unknown(LEAF, false)], [Ok(()), Ok(())]);
    assert_eq!(unknown(MIDDLE, true), NO_PATH);
    assert_eq!(unknown(LEAF, true), Err(CertificateError::UnhandledCriticalExtension));
}

/// 4.1.2.1, 4.1.2.9 and 4.2.
#[test]
fn malformed_certificate_is_rejected() {
    let twice = |index| {
        let extension = CustomExtension::from_oid_content(&[1, 2, 3, 4], vec![5, 0]);
        chain(index, |params| params.custom_extensions = vec![extension.clone(), extension])
    };
    assert_eq!(check(&twice(MIDDLE)), NO_PATH);
    assert_eq!(check(&twice(LEAF)), Err(CertificateError::BadEncoding));
    // Version 2 has no extensions, and version 4 does not exist.
    for version in [1, 3] {
        let mut chain = chain(LEAF, |_| {});
        patch(&mut chain[ROOT], &[0xA0, 3, 2, 1, 2], &[0xA0, 3, 2, 1, version]);
        assert_eq!(check(&chain), NO_PATH);
    }
    let mut trailing = chain(LEAF, |_| {});
    trailing[LEAF] = [&trailing[LEAF][..], &[0]].concat().into();
    assert_eq!(check(&trailing), Err(CertificateError::BadEncoding));
}

#[test]
fn search_ends_after_a_limited_number_of_signatures() {
    let mut chain = chain(LEAF, |_| {});
    let decoy = sign(&["root", "middle"].map(authority)).remove(MIDDLE);
    chain.splice(MIDDLE..MIDDLE, vec![decoy; MAX_SIGNATURES as usize]);
    assert_eq!(check(&chain), NO_PATH);
    chain.drain(MIDDLE..MIDDLE + 2);
    assert_eq!(check(&chain), Ok(()));
}
