//! Config values with units, such as `7d` and `1Gi`. The accepted forms are those of [`kr_ops::manifest::config_value`].

pub use kr_ops::manifest::config_value::in_kafkas_unit;
