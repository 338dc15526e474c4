//! Enumerations whose values have names.
//!
//! Callers map `ALL` as an array. The crate `strum` offers only a slice, and each enum would need its own `name` function.

/// Declares an enumeration with the name of each value, a list of all values, and a function that returns the name.
#[macro_export]
macro_rules! named_enum {
    (
        $(#[$about:meta])*
        pub enum $enum:ident {
            $($(#[$doc:meta])* $value:ident = $name:literal,)*
        }

        $(#[$function_doc:meta])*
        pub fn $function:ident;
    ) => {
        $(#[$about])*
        pub enum $enum {
            $($(#[$doc])* $value,)*
        }

        impl $enum {
            /// All values in this order.
            pub const ALL: [$enum; [$($name),*].len()] = [$($enum::$value),*];

            $(#[$function_doc])*
            pub fn $function(self) -> &'static str {
                match self {
                    $($enum::$value => $name,)*
                }
            }
        }
    };
}
