//! Enums of all requests, all responses and all API keys.

/// Declares the module and the key of every API, and the enums of all requests and responses.
macro_rules! apis {
    ($($api:ident = $key:literal: $module:ident $request:ident $response:ident;)*) => {
        $(
            mod $module;
            pub use $module::*;
        )*

        /// Key of an API in the protocol.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum ApiKey {
            $($api = $key,)*
        }

        impl ApiKey {
            pub(crate) fn layout(self) -> &'static layout::Layout {
                match self {
                    $(Self::$api => &$module::LAYOUT,)*
                }
            }
        }

        impl TryFrom<i16> for ApiKey {
            type Error = ();

            fn try_from(key: i16) -> Result<Self, ()> {
                match key {
                    $($key => Ok(Self::$api),)*
                    _ => Err(()),
                }
            }
        }

        $crate::messages::kinds::kind! {
            /// A request of any API.
            RequestKind { $($api($request),)* }
        }

        $crate::messages::kinds::kind! {
            /// A response of any API.
            ResponseKind { $($api($response),)* }
        }
    };
}

macro_rules! kind {
    ($(#[$meta:meta])* $kind:ident { $($api:ident($message:ident),)* }) => {
        $(#[$meta])*
        #[derive(Clone, Debug, PartialEq)]
        pub enum $kind {
            $($api($message),)*
        }

        impl $kind {
            /// Returns the key of the API.
            pub fn key(&self) -> ApiKey {
                match self {
                    $(Self::$api(_) => ApiKey::$api,)*
                }
            }

            /// Returns the message as a tree, with the fields that a version has. The tree contains any credentials.
            pub fn tree(&self, version: i16) -> $crate::display_value::DisplayValue {
                contents::tree(fields::View::Struct(self.message()), version)
            }

            /// Passes every error code of the message and of its items to `found`, except those for success.
            pub fn errors(&self, version: i16, mut found: impl FnMut($crate::error_code::ErrorCode)) {
                contents::errors(fields::View::Struct(self.message()), version, &mut found);
            }

            /// Returns an empty message of an API, which can then be decoded.
            pub(crate) fn blank(key: ApiKey) -> Self {
                match key {
                    $(ApiKey::$api => Self::$api($message::default()),)*
                }
            }

            pub(crate) fn message(&self) -> &dyn fields::Struct {
                match self {
                    $(Self::$api(message) => message,)*
                }
            }

            pub(crate) fn message_mut(&mut self) -> &mut dyn fields::Struct {
                match self {
                    $(Self::$api(message) => message,)*
                }
            }
        }

        $(
            impl From<$message> for $kind {
                fn from(message: $message) -> Self {
                    Self::$api(message)
                }
            }
        )*
    };
}

pub(crate) use {apis, kind};
