//! Enumerations of Kafka with numbers in the protocol.

/// Declares an enumeration of Kafka with its numbers in the protocol and its names in output. The last entry is the
/// name of unknown numbers. With a noun for error messages, names can also be parsed.
#[macro_export]
macro_rules! wire_enum {
    ($(#[$doc:meta])* $name:ident $(: $noun:literal)? {
        $($(#[$variant_doc:meta])* $variant:ident = $number:literal $text:literal;)*
        _ = $other:literal;
    }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name {
            $($(#[$variant_doc])* $variant,)*
            /// Number that this version does not know.
            Other(i8),
        }

        impl $name {
            /// All known values.
            pub const KNOWN: &'static [Self] = &[$(Self::$variant),*];

            /// Converts a number of the protocol.
            pub fn from_wire(number: i8) -> Self {
                match number {
                    $($number => Self::$variant,)*
                    other => Self::Other(other),
                }
            }

            /// Returns the number in the protocol.
            pub const fn to_wire(self) -> i8 {
                match self {
                    $(Self::$variant => $number,)*
                    Self::Other(number) => number,
                }
            }

            /// Returns true unless this version does not know the number.
            pub fn is_known(self) -> bool {
                !matches!(self, Self::Other(_))
            }

            /// Returns the name in output.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $text,)*
                    Self::Other(_) => $other,
                }
            }
        }

        $(
            impl std::fmt::Display for $name {
                fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                    f.pad(self.name())
                }
            }

            impl std::str::FromStr for $name {
                type Err = String;

                /// Parses a name, ignoring case, hyphens and underscores.
                fn from_str(text: &str) -> Result<Self, String> {
                    let plain = |text: &str| text.replace(['-', '_'], "").to_ascii_lowercase();
                    let found = Self::KNOWN.iter().find(|known| plain(known.name()) == plain(text));
                    found.copied().ok_or_else(|| {
                        let known: Vec<&str> = Self::KNOWN.iter().map(|known| known.name()).collect();
                        format!(concat!("`{}` is not a valid ", $noun, "; use {}"), text, known.join(", "))
                    })
                }
            }
        )?
    };
}
