//! Release of Kafka in a container image, as far as its tag shows it. Only the tags of well-known images are trusted: others
//! may count the versions of their own project.

use crate::image::split_reference;
use crate::release::Release;

/// Last release of Kafka 2, which the tag `2` and Wurstmeister's `latest` have.
const LAST_OF_KAFKA_2: Release = Release::new(2, 8, 1);

/// Returns the release that an image names. Confluent Platform from 5.0 on keeps its own numbers. A tag without a patch number
/// gives the first release of its line.
pub fn image_release(image: &str) -> Option<Release> {
    let (vendor, name, tag) = split_reference(image)?;

    match (vendor, name) {
        ("confluentinc", "cp-kafka" | "cp-server" | "cp-enterprise-kafka") => of_confluent(tag),
        ("wurstmeister", "kafka") if tag == "latest" => Some(LAST_OF_KAFKA_2),
        // The version of Scala comes first.
        ("wurstmeister", "kafka") => leading_release(tag.rsplit('-').next()?),
        ("strimzi", "kafka") => leading_release(tag.split_once("-kafka-")?.1),
        ("bitnami" | "bitnamilegacy", "kafka") if tag.split('-').next() == Some("2") => Some(LAST_OF_KAFKA_2),
        ("bitnami" | "bitnamilegacy" | "apache" | "ubuntu", "kafka") => leading_release(tag),
        // These tags count the releases of Debezium. Only those to which a service is upgraded are known.
        ("debezium", "kafka") => match tag {
            "1.7" => Some(LAST_OF_KAFKA_2),
            "3.1" => Some(Release::new(3, 9, 0)),
            "3.2" => Some(Release::new(4, 0, 0)),
            _ => None,
        },
        _ => None,
    }
}

fn of_confluent(tag: &str) -> Option<Release> {
    let release = leading_release(tag)?;
    // These numbers could be mistaken for those of Apache Kafka.
    Some(match release.major {
        ..=3 => Release::new(0, if release.minor >= 3 { 11 } else { 10 }, 0),
        4 => Release::new(1, release.minor, 0),
        _ => release,
    })
}

/// Parses the start of a tag such as `3.4.0-debian-11-r12` or `7.3.0.arm64`.
fn leading_release(tag: &str) -> Option<Release> {
    let mut numbers = tag.split('-').next()?.split('.').map_while(|number| number.parse().ok());
    Some(Release::new(numbers.next()?, numbers.next()?, numbers.next().unwrap_or(0)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_of_known_images_name_their_release() {
        for (image, release) in [
            ("confluentinc/cp-kafka:7.0.1", "7.0.1"),
            ("mirror.example:5000/confluentinc/cp-server:7.3.0.arm64@sha256:00", "7.3.0"),
            ("confluentinc/cp-kafka:4.1.2", "1.1.0"),
            ("docker.io/bitnami/kafka:3.4.0-debian-11-r12", "3.4.0"),
            ("bitnami/kafka:3.9", "3.9.0"),
            ("bitnami/kafka:2", "2.8.1"),
            ("quay.io/debezium/kafka:3.1", "3.9.0"),
            ("wurstmeister/kafka", "2.8.1"),
            ("wurstmeister/kafka:2.12-2.5.0", "2.5.0"),
            ("quay.io/strimzi/kafka:0.38.0-kafka-3.6.0", "3.6.0"),
        ] {
            assert_eq!(image_release(image), release.parse().ok(), "{image}");
        }
    }

    #[test]
    fn moving_tags_and_other_images_name_none() {
        for image in [
            "confluentinc/cp-kafka",
            "bitnami/kafka:3",
            "debezium/kafka:2.7",
            "shop/kafka:3.9.2",
            "kafka:3.9.2",
        ] {
            assert_eq!(image_release(image), None, "{image}");
        }
    }
}
