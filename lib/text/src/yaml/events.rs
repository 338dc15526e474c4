//! Events of the YAML parser with their positions. `serde_norway` uses the same parser, so both read a text alike.
#![expect(unsafe_code, reason = "the parser is translated from C, and has the interface of libyaml")]

use std::ffi::CStr;
use std::marker::PhantomData;
use std::mem::MaybeUninit;
use std::ops::Range;

use unsafe_libyaml_norway::{
    YAML_ALIAS_EVENT, YAML_FLOW_MAPPING_STYLE, YAML_FLOW_SEQUENCE_STYLE, YAML_MAPPING_END_EVENT,
    YAML_MAPPING_START_EVENT, YAML_NO_EVENT, YAML_PLAIN_SCALAR_STYLE, YAML_SCALAR_EVENT,
    YAML_SEQUENCE_END_EVENT, YAML_SEQUENCE_START_EVENT, YAML_STREAM_END_EVENT, YAML_UTF8_ENCODING,
    yaml_event_delete, yaml_event_t, yaml_parser_delete, yaml_parser_initialize, yaml_parser_parse,
    yaml_parser_set_encoding, yaml_parser_set_input_string, yaml_parser_t,
};

/// Start or end of a value.
pub(super) struct Event {
    /// Bytes of the text.
    pub range: Range<usize>,
    /// Anchor that the value has, or that an alias refers to.
    pub anchor: Option<String>,
    pub tag: Option<String>,
    pub kind: EventKind,
}

pub(super) enum EventKind {
    Alias,
    Scalar {
        text: String,
        is_plain: bool,
    },
    CollectionStart {
        is_mapping: bool,
        is_flow: bool,
    },
    CollectionEnd,
    /// Start of the text, or either end of a document.
    Boundary,
    EndOfText,
}

/// Parser of one text.
pub(super) struct Parser<'a> {
    /// State on the heap. It points to itself, so it must not move.
    raw: *mut yaml_parser_t,
    text: PhantomData<&'a str>,
}

impl<'a> Parser<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        let raw = Box::into_raw(Box::<yaml_parser_t>::new_uninit()).cast();
        // SAFETY: the first call initialises the state, and the text outlives it.
        unsafe {
            assert!(yaml_parser_initialize(raw).ok, "it only allocates");
            yaml_parser_set_encoding(raw, YAML_UTF8_ENCODING);
            yaml_parser_set_input_string(raw, text.as_ptr(), text.len() as u64);
        }
        Self { raw, text: PhantomData }
    }

    /// Returns the next event, or `None` if the text is malformed.
    pub(super) fn next_event(&mut self) -> Option<Event> {
        let mut raw = MaybeUninit::uninit();
        // SAFETY: a successful call initialises the event, which is copied before it is deleted.
        unsafe {
            yaml_parser_parse(self.raw, raw.as_mut_ptr()).ok.then(|| {
                let event = copy_event(raw.assume_init_ref());
                yaml_event_delete(raw.as_mut_ptr());
                event
            })
        }
    }
}

impl Drop for Parser<'_> {
    fn drop(&mut self) {
        // SAFETY: `new` has allocated and initialised the state.
        unsafe {
            yaml_parser_delete(self.raw);
            drop(Box::from_raw(self.raw));
        }
    }
}

/// Copies an event.
///
/// # Safety
/// It must come from the parser, and must not have been deleted.
unsafe fn copy_event(raw: &yaml_event_t) -> Event {
    let none = std::ptr::null_mut();
    // SAFETY: the type selects the field of the union. A value has its length, and a name is null or ends with a zero.
    unsafe {
        let (anchor, tag, kind) = match raw.type_ {
            YAML_ALIAS_EVENT => (raw.data.alias.anchor, none, EventKind::Alias),
            YAML_SCALAR_EVENT => {
                let scalar = raw.data.scalar;
                let bytes = std::slice::from_raw_parts(scalar.value, scalar.length as usize);
                let text = String::from_utf8_lossy(bytes).into_owned();
                let is_plain = scalar.style == YAML_PLAIN_SCALAR_STYLE;
                (scalar.anchor, scalar.tag, EventKind::Scalar { text, is_plain })
            }
            YAML_SEQUENCE_START_EVENT => {
                let list = raw.data.sequence_start;
                let is_flow = list.style == YAML_FLOW_SEQUENCE_STYLE;
                (list.anchor, list.tag, EventKind::CollectionStart { is_mapping: false, is_flow })
            }
            YAML_MAPPING_START_EVENT => {
                let mapping = raw.data.mapping_start;
                let is_flow = mapping.style == YAML_FLOW_MAPPING_STYLE;
                (mapping.anchor, mapping.tag, EventKind::CollectionStart { is_mapping: true, is_flow })
            }
            YAML_SEQUENCE_END_EVENT | YAML_MAPPING_END_EVENT => (none, none, EventKind::CollectionEnd),
            YAML_STREAM_END_EVENT | YAML_NO_EVENT => (none, none, EventKind::EndOfText),
            _ => (none, none, EventKind::Boundary),
        };

        let name = |name: *mut u8| {
            (!name.is_null()).then(|| CStr::from_ptr(name.cast()).to_string_lossy().into_owned())
        };
        let range = raw.start_mark.index as usize..raw.end_mark.index as usize;
        Event { range, anchor: name(anchor), tag: name(tag), kind }
    }
}
