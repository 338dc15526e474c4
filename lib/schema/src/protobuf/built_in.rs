//! The `.proto` files that serializers import without registering them.
//!
//! `protox` has those in `google/protobuf`. For `google/type` and `confluent`, the table has the names, types and
//! numbers of the fields, which is all that data and compatibility depend on.

use protox::file::{File, FileResolver as _, GoogleFileResolver};

/// Files of the package `google.type`: name, imports from `google/protobuf`, and definitions.
const GOOGLE_TYPES: &[(&str, &[&str], &str)] = &[
    (
        "calendar_period",
        &[],
        "enum CalendarPeriod { CALENDAR_PERIOD_UNSPECIFIED = 0; DAY = 1; WEEK = 2; FORTNIGHT = 3; MONTH = 4;
         QUARTER = 5; HALF = 6; YEAR = 7; }",
    ),
    (
        "color",
        &["wrappers"],
        "message Color { float red = 1; float green = 2; float blue = 3; google.protobuf.FloatValue alpha = 4; }",
    ),
    ("date", &[], "message Date { int32 year = 1; int32 month = 2; int32 day = 3; }"),
    (
        "datetime",
        &["duration"],
        "message DateTime { int32 year = 1; int32 month = 2; int32 day = 3; int32 hours = 4; int32 minutes = 5;
         int32 seconds = 6; int32 nanos = 7;
         oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; } }
         message TimeZone { string id = 1; string version = 2; }",
    ),
    (
        "dayofweek",
        &[],
        "enum DayOfWeek { DAY_OF_WEEK_UNSPECIFIED = 0; MONDAY = 1; TUESDAY = 2; WEDNESDAY = 3; THURSDAY = 4;
         FRIDAY = 5; SATURDAY = 6; SUNDAY = 7; }",
    ),
    ("decimal", &[], "message Decimal { string value = 1; }"),
    (
        "expr",
        &[],
        "message Expr { string expression = 1; string title = 2; string description = 3; string location = 4; }",
    ),
    ("fraction", &[], "message Fraction { int64 numerator = 1; int64 denominator = 2; }"),
    (
        "interval",
        &["timestamp"],
        "message Interval { google.protobuf.Timestamp start_time = 1; google.protobuf.Timestamp end_time = 2; }",
    ),
    ("latlng", &[], "message LatLng { double latitude = 1; double longitude = 2; }"),
    ("localized_text", &[], "message LocalizedText { string text = 1; string language_code = 2; }"),
    ("money", &[], "message Money { string currency_code = 1; int64 units = 2; int32 nanos = 3; }"),
    (
        "month",
        &[],
        "enum Month { MONTH_UNSPECIFIED = 0; JANUARY = 1; FEBRUARY = 2; MARCH = 3; APRIL = 4; MAY = 5; JUNE = 6;
         JULY = 7; AUGUST = 8; SEPTEMBER = 9; OCTOBER = 10; NOVEMBER = 11; DECEMBER = 12; }",
    ),
    (
        "phone_number",
        &[],
        "message PhoneNumber { message ShortCode { string region_code = 1; string number = 2; }
         oneof kind { string e164_number = 1; ShortCode short_code = 2; } string extension = 3; }",
    ),
    (
        "postal_address",
        &[],
        "message PostalAddress { int32 revision = 1; string region_code = 2; string language_code = 3;
         string postal_code = 4; string sorting_code = 5; string administrative_area = 6; string locality = 7;
         string sublocality = 8; repeated string address_lines = 9; repeated string recipients = 10;
         string organization = 11; }",
    ),
    ("quaternion", &[], "message Quaternion { double x = 1; double y = 2; double z = 3; double w = 4; }"),
    (
        "timeofday",
        &[],
        "message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }",
    ),
];

const CONFLUENT_META: &str =
    "message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
    extend google.protobuf.FileOptions { Meta file_meta = 1088; }
    extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
    extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
    extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
    extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }";

/// Returns true for the files of Protobuf itself, which no reference replaces.
pub(super) fn is_reserved(name: &str) -> bool {
    name.starts_with("google/protobuf/")
}

/// Returns the built-in file with this import path.
pub(super) fn open(name: &str) -> Option<File> {
    let (package, imports, definitions): (&str, &[&str], &str) = match name {
        // These declare only options for the code that `protoc` generates.
        _ if is_reserved(name) && name.ends_with("_features.proto") => ("pb", &[], ""),
        _ if is_reserved(name) => return GoogleFileResolver::new().open_file(name).ok(),
        "confluent/meta.proto" => ("confluent", &["descriptor"], CONFLUENT_META),
        "confluent/type/decimal.proto" | "confluent/types/decimal.proto" => (
            "confluent.type",
            &[],
            "message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
        ),
        "confluent/type/variant.proto" | "confluent/types/variant.proto" => {
            ("confluent.type", &[], "message Variant { bytes metadata = 1; bytes value = 2; }")
        }
        _ => {
            let stem = name.strip_prefix("google/type/")?.strip_suffix(".proto")?;
            let (_, imports, definitions) = GOOGLE_TYPES.iter().find(|(known, ..)| *known == stem)?;
            ("google.type", imports, definitions)
        }
    };
    let imports: String =
        imports.iter().map(|stem| ["import \"google/protobuf/", stem, ".proto\";"].concat()).collect();
    File::from_source(name, &format!("syntax = \"proto3\"; package {package}; {imports} {definitions}")).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Format, Schema};

    #[test]
    fn all_built_in_files_compile_together() {
        let google = GOOGLE_TYPES.iter().map(|(stem, ..)| format!("google/type/{stem}"));
        let confluent = ["meta", "type/decimal", "type/variant"].map(|stem| format!("confluent/{stem}"));
        let imports: Vec<_> =
            google.chain(confluent).map(|path| format!("import \"{path}.proto\";")).collect();
        let schema = Schema::parse(Format::Protobuf, &imports.concat(), &[]).unwrap();
        assert_eq!(schema.direct_imports(), [""; 0]);
        assert_eq!(schema.message("Money").unwrap().name(), Some("google.type.Money"));
    }
}
