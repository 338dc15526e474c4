//! Config values with units, such as `7d` and `1Gi`. The accepted forms are those of [`kr_manifest::config_value`].

pub use kr_manifest::config_value::in_kafkas_unit;
