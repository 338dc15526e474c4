//! Access lists that admit only this user and the system, and the owners of files and pipes.

use std::ffi::c_void;
use std::os::windows::io::AsRawHandle;
use std::ptr::null_mut;
use std::{io, slice};

use windows_sys::Win32::Foundation::{ERROR_SUCCESS, LocalFree};
use windows_sys::Win32::Security::Authorization::{
    ConvertSidToStringSidW, ConvertStringSecurityDescriptorToSecurityDescriptorW, GetSecurityInfo,
    SDDL_REVISION_1, SE_KERNEL_OBJECT,
};
use windows_sys::Win32::Security::{
    GetTokenInformation, OWNER_SECURITY_INFORMATION, PSID, SECURITY_ATTRIBUTES, SECURITY_MAX_SID_SIZE,
    TOKEN_QUERY, TOKEN_USER, TokenUser,
};
use windows_sys::Win32::System::Threading::{GetCurrentProcess, OpenProcessToken};

use super::calls::{check, error_from, owned, wide};

/// Memory that a function of Windows has allocated for its result.
struct LocalMemory(*mut c_void);

impl Drop for LocalMemory {
    fn drop(&mut self) {
        // SAFETY: the pointer is null, or comes from a function that asks for this call.
        unsafe { LocalFree(self.0) };
    }
}

/// Calls a function with the attributes for a new private object. The content of a directory inherits them.
pub(super) fn with_private_attributes<T>(
    create: impl FnOnce(&mut SECURITY_ATTRIBUTES) -> io::Result<T>,
) -> io::Result<T> {
    let user = current_user()?;
    // Without `O:`, the objects of an elevated process would belong to all administrators. `P` ignores the parent's list.
    let text = wide(format!("O:{user}D:P(A;OICI;FA;;;{user})(A;OICI;FA;;;SY)"));
    let mut descriptor = LocalMemory(null_mut());
    // SAFETY: the text ends with a zero, and the size is optional.
    check(unsafe {
        ConvertStringSecurityDescriptorToSecurityDescriptorW(
            text.as_ptr(),
            SDDL_REVISION_1,
            &mut descriptor.0,
            null_mut(),
        )
    })?;

    create(&mut SECURITY_ATTRIBUTES {
        nLength: size_of::<SECURITY_ATTRIBUTES>() as u32,
        lpSecurityDescriptor: descriptor.0,
        bInheritHandle: 0,
    })
}

/// Returns true if this user owns a file, a directory or a pipe.
pub(super) fn belongs_to_user(object: &impl AsRawHandle) -> io::Result<bool> {
    let mut owner = null_mut();
    let mut descriptor = LocalMemory(null_mut());
    // SAFETY: the handle is open, and the parts that are not requested are optional.
    let code = unsafe {
        GetSecurityInfo(
            object.as_raw_handle(),
            SE_KERNEL_OBJECT,
            OWNER_SECURITY_INFORMATION,
            &mut owner,
            null_mut(),
            null_mut(),
            null_mut(),
            &mut descriptor.0,
        )
    };
    if code != ERROR_SUCCESS {
        return Err(error_from(code));
    }
    // SAFETY: the owner is a part of the descriptor, which is still allocated.
    Ok(!owner.is_null() && unsafe { sid_text(owner) }? == current_user()?)
}

/// Returns the security identifier of this user, such as `S-1-5-21-0-0-0-1000`.
pub(super) fn current_user() -> io::Result<String> {
    /// The identifier follows the structure that points to it.
    #[repr(C)]
    struct Answer(TOKEN_USER, [u8; SECURITY_MAX_SID_SIZE as usize]);

    let mut answer = Answer(TOKEN_USER::default(), [0; _]);
    let mut token = null_mut();
    // SAFETY: the token is new, the buffer has the given size, and the identifier is in that buffer.
    unsafe {
        check(OpenProcessToken(GetCurrentProcess(), TOKEN_QUERY, &mut token))?;
        let token = owned(token)?;
        check(GetTokenInformation(
            token.as_raw_handle(),
            TokenUser,
            (&raw mut answer).cast(),
            size_of::<Answer>() as u32,
            &mut 0,
        ))?;
        sid_text(answer.0.User.Sid)
    }
}

/// Returns a security identifier as text.
///
/// # Safety
/// The pointer must be valid.
unsafe fn sid_text(sid: PSID) -> io::Result<String> {
    let mut text = null_mut();
    // SAFETY: after a success, `text` is a new string that ends with a zero.
    unsafe {
        check(ConvertSidToStringSidW(sid, &mut text))?;
        let _memory = LocalMemory(text.cast());
        let length = (0..).take_while(|index| *text.add(*index) != 0).count();
        Ok(String::from_utf16_lossy(slice::from_raw_parts(text, length)))
    }
}
