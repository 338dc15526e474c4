//! Loads optional libraries of the system.
#![expect(unsafe_code, reason = "a library has only a C interface")]

use std::ffi::{CStr, c_char, c_int, c_void};
use std::ptr::NonNull;

const RTLD_NOW: c_int = 2;

unsafe extern "C" {
    fn dlopen(file: *const c_char, mode: c_int) -> *mut c_void;
    fn dlsym(library: *mut c_void, name: *const c_char) -> *mut c_void;
}

/// Library that stays loaded until the process ends.
#[derive(Clone, Copy, Debug)]
pub struct SharedLibrary(NonNull<c_void>);

impl SharedLibrary {
    /// Loads a library. Returns `None` if it is missing, or if this program cannot load libraries.
    ///
    /// # Safety
    /// The code that initialises the library must be sound at any time.
    pub unsafe fn open(name: &CStr) -> Option<Self> {
        // A static program crashes if it loads a library for another version of the C library.
        if cfg!(target_feature = "crt-static") {
            return None;
        }
        // SAFETY: the name ends with a zero byte.
        NonNull::new(unsafe { dlopen(name.as_ptr(), RTLD_NOW) }).map(Self)
    }

    /// Returns the address of a function, or null.
    pub fn symbol(self, name: &CStr) -> *mut c_void {
        // SAFETY: the library is never closed, and the name ends with a zero byte.
        unsafe { dlsym(self.0.as_ptr(), name.as_ptr()) }
    }
}
