//! File formats of exports.

kr_text::named_enum! {
    /// File format of an export.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum ExportFormat {
        /// Scalable picture.
        Svg = "svg",
        /// Web page.
        Html = "html",
        /// Plain text.
        Text = "txt",
        /// Rows of the list as CSV (RFC 4180).
        Csv = "csv",
        /// Rows of the list as JSON objects.
        Json = "json",
    }

    /// Returns the file extension.
    pub fn ending;
}

impl ExportFormat {
    /// Returns the format of a file extension.
    pub fn of(ending: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|form| form.ending() == ending)
    }

    /// Returns the key in the menu.
    pub fn key(self) -> char {
        match self {
            Self::Svg => 's',
            Self::Html => 'h',
            Self::Text => 't',
            Self::Csv => 'c',
            Self::Json => 'j',
        }
    }

    /// Description for the menu.
    pub fn about(self) -> &'static str {
        match self {
            Self::Svg => "the screen as a picture",
            Self::Html => "the screen as a page for a browser",
            Self::Text => "the screen as text",
            Self::Csv => "all rows of the list, all columns",
            Self::Json => "the same as JSON",
        }
    }

    /// Returns true if the format contains the rows of a list.
    pub(crate) fn is_list(self) -> bool {
        matches!(self, Self::Csv | Self::Json)
    }
}
