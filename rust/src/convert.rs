//! Between the types of C and those of Rust.

use std::ffi::{CStr, CString, OsStr};
use std::os::raw::{c_char, c_void};
use std::os::unix::ffi::OsStrExt;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use std::{ptr, slice};

use crate::error::{Error, ErrorKind, Result, check};

/// Declares an enum for values that the library returns, and that `$name_of` names. Later versions may add values.
/// Without that function, the names are those of the variants in snake case.
macro_rules! library_enum {
    (@declare $(#[$about:meta])* $name:ident, { $($(#[$text:meta])* $variant:ident = $value:literal,)* }) => {
        $(#[$about])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        #[non_exhaustive]
        pub enum $name {
            $($(#[$text])* $variant,)*
            /// A value of a library that is newer than this crate.
            #[non_exhaustive]
            Unknown(u32),
        }

        impl $name {
            #[inline]
            pub(crate) fn from_raw(value: u32) -> Self {
                match value {
                    $($value => Self::$variant,)*
                    _ => Self::Unknown(value),
                }
            }
        }
    };
    ($(#[$about:meta])* $name:ident, { $($variants:tt)* }) => {
        library_enum! { @declare $(#[$about])* $name, { $($variants)* } }

        /// Writes the name that the manual uses.
        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(&crate::convert::snake_case(&format!("{self:?}")))
            }
        }
    };
    ($(#[$about:meta])* $name:ident, $name_of:path, { $($(#[$text:meta])* $variant:ident = $value:literal,)* }) => {
        library_enum! { @declare $(#[$about])* $name, { $($(#[$text])* $variant = $value,)* } }

        impl $name {
            pub(crate) fn to_raw(self) -> u32 {
                match self {
                    $(Self::$variant => $value,)*
                    Self::Unknown(value) => value,
                }
            }
        }

        /// Writes the name that the manual and the `bowline` command use.
        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                let value = self.to_raw();
                // SAFETY: the function takes any value, and returns a static string.
                f.pad(unsafe { crate::convert::name($name_of(value)) })
            }
        }
    };
}

pub(crate) fn snake_case(name: &str) -> String {
    let mut text = String::new();
    for letter in name.chars().take_while(char::is_ascii_alphabetic) {
        if letter.is_ascii_uppercase() && !text.is_empty() {
            text.push('_');
        }
        text.push(letter.to_ascii_lowercase());
    }
    text
}

/// `what` names the argument in the error.
pub(crate) fn c_string(what: &str, text: impl AsRef<OsStr>) -> Result<CString> {
    CString::new(text.as_ref().as_bytes())
        .map_err(|_| Error::new(ErrorKind::InvalidArgument, format!("{what} contains a NUL character: remove it")))
}

/// An array of C strings.
pub(crate) struct CStrings {
    _strings: Vec<CString>,
    pub(crate) pointers: Vec<*const c_char>,
}

impl CStrings {
    pub(crate) fn new<T: AsRef<OsStr>>(what: &str, texts: impl IntoIterator<Item = T>) -> Result<Self> {
        let strings = texts.into_iter().map(|text| c_string(what, text)).collect::<Result<Vec<_>>>()?;
        Ok(Self { pointers: strings.iter().map(|string| string.as_ptr()).collect(), _strings: strings })
    }
}

/// # Safety
/// `text` is NULL, or a C string that lives for `'a`. The same holds for the next five functions.
pub(crate) unsafe fn os_text<'a>(text: *const c_char) -> Option<&'a OsStr> {
    // SAFETY: the caller promises it.
    (!text.is_null()).then(|| OsStr::from_bytes(unsafe { CStr::from_ptr(text) }.to_bytes()))
}

/// For names, which are ASCII.
pub(crate) unsafe fn optional_name<'a>(text: *const c_char) -> Option<&'a str> {
    // SAFETY: the caller promises it.
    unsafe { os_text(text) }.map(|text| text.to_str().unwrap_or("\u{fffd}"))
}

pub(crate) unsafe fn name<'a>(text: *const c_char) -> &'a str {
    // SAFETY: the caller promises it.
    unsafe { optional_name(text) }.unwrap_or_default()
}

/// For text that may quote a path, or that may have been cut inside a character.
pub(crate) unsafe fn owned_text(text: *const c_char) -> Option<String> {
    // SAFETY: the caller promises it.
    unsafe { os_text(text) }.map(|text| text.to_string_lossy().into_owned())
}

pub(crate) unsafe fn text(text: *const c_char) -> String {
    // SAFETY: the caller promises it.
    unsafe { owned_text(text) }.unwrap_or_default()
}

pub(crate) unsafe fn text_unless_empty(text: *const c_char) -> Option<String> {
    // SAFETY: the caller promises it.
    unsafe { owned_text(text) }.filter(|text| !text.is_empty())
}

/// What `copy` makes of each pointer in an array.
///
/// # Safety
/// The array has `count` pointers, each of which `copy` accepts.
pub(crate) unsafe fn copy_each<Raw, T>(
    array: *const *const Raw,
    count: usize,
    copy: unsafe fn(*const Raw) -> T,
) -> Vec<T> {
    // SAFETY: the caller promises it.
    (0..count).map(|at| unsafe { copy(*array.add(at)) }).collect()
}

/// # Safety
/// Unless `length` is 0, `data` has that many bytes, which do not change during `'a`.
#[inline]
pub(crate) unsafe fn bytes<'a>(data: *const c_void, length: usize) -> &'a [u8] {
    if length == 0 {
        return &[];
    }
    // SAFETY: the caller promises it.
    unsafe { slice::from_raw_parts(data.cast(), length) }
}

/// Calls a function that writes text to a buffer, as bowline_config_get() does.
pub(crate) fn read_text(read: impl Fn(*mut c_char, usize, *mut usize) -> u32) -> Result<String> {
    let mut buffer = Vec::<u8>::new();
    loop {
        let mut length = 0;
        match check(read(buffer.as_mut_ptr().cast(), buffer.len(), &mut length)) {
            Ok(()) => return Ok(String::from_utf8_lossy(&buffer[..length]).into_owned()),
            Err(error) if error.kind() == ErrorKind::TooLarge => buffer.resize(length + 1, 0),
            Err(error) => return Err(error),
        }
    }
}

/// Calls a function that stores a new handle.
pub(crate) fn create<T>(call: impl FnOnce(*mut *mut T) -> u32) -> Result<*mut T> {
    let mut handle = ptr::null_mut();
    check(call(&mut handle)).map(|()| handle)
}

/// Calls a function that stores a number.
#[inline]
pub(crate) fn numbered(call: impl FnOnce(*mut u64) -> u32) -> Result<u64> {
    let mut number = 0;
    check(call(&mut number)).map(|()| number)
}

/// The callback of a function that lists things.
pub(crate) type OnEach<Raw> = unsafe extern "C" fn(*mut c_void, *const Raw);

/// Calls a function that lists things, and returns what `copy` makes of them. `copy` must not panic.
pub(crate) fn list<Raw, T>(
    call: impl FnOnce(OnEach<Raw>, *mut c_void) -> u32,
    copy: impl Fn(&Raw) -> T,
) -> Result<Vec<T>> {
    unsafe extern "C" fn on_each<Raw>(context: *mut c_void, raw: *const Raw) {
        // SAFETY: `context` is `add` below, and the library's struct is valid until this returns.
        unsafe { (*context.cast::<&mut dyn FnMut(&Raw)>())(&*raw) }
    }
    let mut all = Vec::new();
    let mut add: &mut dyn FnMut(&Raw) = &mut |raw| all.push(copy(raw));
    check(call(on_each::<Raw>, ptr::addr_of_mut!(add).cast()))?;
    Ok(all)
}

/// At most 100 years, so that the library can add the time of its clock.
pub(crate) fn nanoseconds(duration: Duration) -> i64 {
    duration.min(Duration::from_secs(100 * 365 * 86_400)).as_nanos() as i64
}

pub(crate) fn unix_ns(time: SystemTime) -> i64 {
    time.duration_since(UNIX_EPOCH).map_or(0, |since| i64::try_from(since.as_nanos()).unwrap_or(i64::MAX))
}

pub(crate) fn system_time(unix_ns: i64) -> SystemTime {
    let distance = Duration::from_nanos(unix_ns.unsigned_abs());
    if unix_ns < 0 { UNIX_EPOCH - distance } else { UNIX_EPOCH + distance }
}

#[cfg(test)]
mod tests {
    use std::fmt::{Debug, Display};

    use crate::{Down, ErrorKind, EventKind, GapCause, JournalState};

    /// The library's name of each value must be that of its variant, and "unknown" only where there is none.
    fn check_names<T: Debug + Display>(from_raw: fn(u32) -> T, first: u32) {
        let letters = |text: String| text.to_lowercase().replace(|it: char| !it.is_ascii_alphabetic(), "");
        for value in (first..64).map(from_raw) {
            assert_eq!(letters(format!("{value:?}")), letters(value.to_string()));
        }
    }

    #[test]
    fn enums_have_all_the_values_of_the_library() {
        check_names(EventKind::from_raw, 0);
        check_names(Down::from_raw, 1);
        check_names(GapCause::from_raw, 1);
        check_names(JournalState::from_raw, 0);
        for kind in (1..64).map(ErrorKind::from_raw) {
            assert_eq!(matches!(kind, ErrorKind::Unknown(_)), kind.to_string() == "unknown", "{kind:?}");
        }
    }
}
