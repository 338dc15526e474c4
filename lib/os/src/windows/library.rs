//! Optional libraries. `kr` loads only GSSAPI, which Windows does not have.

use std::ffi::{CStr, c_void};

/// Library that cannot exist.
#[derive(Clone, Copy, Debug)]
pub enum SharedLibrary {}

impl SharedLibrary {
    /// Returns `None`.
    ///
    /// # Safety
    /// Only other systems have requirements.
    pub unsafe fn open(_name: &CStr) -> Option<Self> {
        None
    }

    /// Cannot be called.
    pub fn symbol(self, _name: &CStr) -> *mut c_void {
        match self {}
    }
}
