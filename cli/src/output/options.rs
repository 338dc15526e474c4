//! `-o` and the related options: output format, columns and sort order.
//!
//! Every command whose items are registered with `published!` has these options. They are read from the command line in
//! one place and passed to [`super::render`] as [`ViewOptions`].

use std::collections::BTreeSet;

use clap::builder::{EnumValueParser, PossibleValue, TypedValueParser};
use clap::{ArgMatches, Args, FromArgMatches, ValueEnum};
use kr_kafka::configs::topic_key;
use kr_text::nesting;

use super::condition::{self, Condition};
use super::metrics;
use crate::args::innermost;
use crate::declaration::Names;
use crate::error::CliError;

/// Maximum length of a JSONPath expression or a template. Long chains of operators are compiled recursively.
const EXPRESSION_MAX_BYTES: usize = 4096;

/// Maximum depth of brackets in JSONPath. The time of its parser is exponential in this number.
const PATH_MAX_DEPTH: usize = 12;

/// Heading of these options in the help text.
pub(crate) const HEADING: &str = "Output options";

/// `-o`: output format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Aligned columns for people
    #[default]
    Table,
    /// Table with more columns, never cut to the width of the terminal
    Wide,
    /// Names only, one per line
    Name,
    /// One document with a versioned `kind`
    Json,
    /// One item per line, without the enclosing document
    Jsonl,
    /// The document as YAML
    Yaml,
    /// Comma-separated values, one item per line, nested values as JSON
    Csv,
    /// Same as csv, separated by tabs
    Tsv,
    /// Result of a JSONPath expression on the document, one value per line
    #[value(skip)]
    JsonPath,
    /// Result of a Jinja template for each item
    #[value(skip)]
    Template,
    /// Metrics in Prometheus's text format
    #[value(skip)]
    Prometheus,
    /// Summary of the changes as a comment for a pull request
    #[value(skip)]
    Markdown,
}

/// Format that only some commands have.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ExtraFormat {
    format: Format,
    name: &'static str,
    help: &'static str,
    commands: &'static [&'static str],
}

const EXTRA_FORMATS: [ExtraFormat; 2] = [
    ExtraFormat {
        format: Format::Prometheus,
        name: "prometheus",
        help: "Metrics in the text format of Prometheus",
        commands: &metrics::COMMANDS,
    },
    ExtraFormat {
        format: Format::Markdown,
        name: "markdown",
        help: "Comment for a pull request",
        commands: &["apply", "diff"],
    },
];

impl ExtraFormat {
    /// Returns the extra format of a command, such as `group lag`.
    pub(crate) fn find(command: &str) -> Option<Self> {
        EXTRA_FORMATS.into_iter().find(|extra| extra.commands.contains(&command))
    }

    /// Adds the format to the option `-o`.
    pub(crate) fn add_to(self, output: clap::Arg) -> clap::Arg {
        let help = output.get_help().map(|help| format!("{help}, {}", self.name)).unwrap_or_default();
        output.value_parser(FormatArgParser { extra: Some(self) }).help(help)
    }
}

impl Format {
    /// Returns true if the format is meant for people rather than programs.
    pub fn is_for_people(self) -> bool {
        matches!(self, Self::Table | Self::Wide)
    }
}

/// Output format with its argument: `jsonpath=$.items[*].name`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FormatArg {
    /// Output format.
    pub format: Format,
    /// The JSONPath expression or template. Empty for other formats.
    pub text: String,
}

impl FormatArg {
    /// Describes the limit that the expression exceeds. The libraries that evaluate it do not check these.
    fn exceeded_limit(&self) -> Option<String> {
        if self.text.len() > EXPRESSION_MAX_BYTES {
            return Some(format!(
                "the expression of -o is too long: the limit is {EXPRESSION_MAX_BYTES} bytes"
            ));
        }
        let is_too_deep =
            self.format == Format::JsonPath && nesting::depth(&self.text, "[(", "])") > PATH_MAX_DEPTH;
        is_too_deep
            .then(|| format!("-o jsonpath is nested too deeply: the limit is {PATH_MAX_DEPTH} brackets"))
    }
}

/// Parses the value of `-o`.
#[derive(Clone, Debug)]
struct FormatArgParser {
    /// Format that the command has besides the common ones.
    extra: Option<ExtraFormat>,
}

impl TypedValueParser for FormatArgParser {
    type Value = FormatArg;

    fn parse_ref(
        &self,
        command: &clap::Command,
        arg: Option<&clap::Arg>,
        value: &std::ffi::OsStr,
    ) -> Result<FormatArg, clap::Error> {
        if let Some(ExtraFormat { format, name, commands, .. }) =
            EXTRA_FORMATS.into_iter().find(|extra| value == extra.name)
        {
            if self.extra.is_some_and(|extra| extra.format == format) {
                return Ok(FormatArg { format, text: String::new() });
            }
            let why = format!("-o {name} works only with these commands: {}\n", commands.join(", "));
            return Err(clap::Error::raw(clap::error::ErrorKind::InvalidValue, why).with_cmd(command));
        }

        let with_text = match value.to_str().and_then(|value| value.split_once('=')) {
            Some((_, "")) => None,
            Some(("jsonpath", text)) => Some(FormatArg { format: Format::JsonPath, text: text.to_owned() }),
            Some(("template", text)) => Some(FormatArg { format: Format::Template, text: text.to_owned() }),
            _ => None,
        };
        if let Some(parsed) = with_text {
            if let Some(why) = parsed.exceeded_limit() {
                return Err(
                    clap::Error::raw(clap::error::ErrorKind::ValueValidation, why + "\n").with_cmd(command)
                );
            }
            return Ok(parsed);
        }

        // Plain formats, and clap's own error for everything else.
        let format = EnumValueParser::<Format>::new().parse_ref(command, arg, value)?;
        Ok(FormatArg { format, text: String::new() })
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        let with_text = [
            PossibleValue::new("jsonpath=").help("Result of an RFC 9535 expression, one value per line"),
            PossibleValue::new("template=").help("Result of a template such as `{{name}}` for each item"),
        ];
        let plain = Format::value_variants().iter().filter_map(ValueEnum::to_possible_value);
        let extra = self.extra.map(|extra| PossibleValue::new(extra.name).help(extra.help));
        Some(Box::new(plain.chain(with_text).chain(extra)))
    }
}

/// Sort order of the output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SortOrder {
    /// Heading of a column, or name of a field of the items.
    pub column: String,
    /// True to sort in descending order.
    pub is_descending: bool,
}

fn parse_sort(text: &str) -> Result<SortOrder, String> {
    if text.starts_with('-') {
        return Err("write COLUMN, or COLUMN:desc for descending order".to_owned());
    }

    let (column, is_descending) = match text.rsplit_once(':') {
        Some((column, "desc")) => (column, true),
        Some((column, "asc")) => (column, false),
        Some((_, order)) => return Err(format!("`{order}` is neither asc nor desc")),
        None => (text, false),
    };
    if column.is_empty() {
        return Err("specify a column".to_owned());
    }
    Ok(SortOrder { column: column.to_owned(), is_descending })
}

// Output options of commands that list, describe or change something. clap would use a doc comment as the description of
// the command.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct ViewArgs {
    /// Output format: table, wide, name, json, jsonl, yaml, csv, tsv, jsonpath=EXPR, template=TEXT
    #[arg(short = 'o', long = "output", alias = "format", value_name = "FORMAT", default_value = "table")]
    #[arg(value_parser = FormatArgParser { extra: None }, hide_possible_values = true, help_heading = HEADING)]
    output: FormatArg,
    /// Only show these columns, in this order; table headings and field names both work
    #[arg(long, value_name = "NAMES", value_delimiter = ',', help_heading = HEADING)]
    #[arg(add = Names::Fields)]
    columns: Vec<String>,
    /// Sort by a column or field; COLUMN:desc sorts in descending order
    #[arg(long, value_name = "COLUMN", value_parser = parse_sort, allow_hyphen_values = true, help_heading = HEADING)]
    #[arg(add = Names::Fields)]
    sort_by: Option<SortOrder>,
    /// Omit the header row
    #[arg(long, help_heading = HEADING)]
    no_headers: bool,
    /// Print the JSON Schema of the `-o json` document and exit
    #[arg(long, help_heading = HEADING)]
    output_schema: bool,
}

/// Output options of the command line. [`crate::context::Context::show`] applies them.
#[derive(Clone, Debug, Default)]
pub struct ViewOptions {
    /// Output format.
    pub format: Format,
    /// The JSONPath expression or template of the format.
    pub text: String,
    /// Requested columns. Empty for all.
    pub columns: Vec<String>,
    /// Requested sort order. Without it, the items keep the order in which the command returns them.
    pub sort: Option<SortOrder>,
    /// True to omit the line with the column headings.
    pub no_headers: bool,
    /// Condition that the items of a list must meet.
    pub condition: Option<Condition>,
}

impl ViewOptions {
    /// Reads the output options from the command line of the innermost subcommand. A command without `-o` has the
    /// defaults.
    ///
    /// Returns a usage error for an invalid condition, and for options that cancel each other.
    pub fn of(matches: &ArgMatches) -> Result<Self, CliError> {
        let (command, leaf) = innermost(matches);
        // Commands that print records have a different `-o` with its own type. Release builds of clap do not tell if an
        // option with a certain name exists, so the type is checked.
        if !matches!(leaf.try_get_one::<FormatArg>("output"), Ok(Some(_))) {
            return Ok(Self::default());
        }
        let Ok(args) = ViewArgs::from_arg_matches(leaf) else { return Ok(Self::default()) };

        let ViewArgs { output, columns, sort_by, no_headers, .. } = args;
        let text = leaf.try_get_one::<String>(condition::ID).ok().flatten();
        let condition = text.map(|text| Condition::parse(text, &command)).transpose()?;
        let view =
            Self { format: output.format, text: output.text, columns, sort: sort_by, no_headers, condition };
        view.check()?;
        Ok(view)
    }

    /// Returns a usage error if the options cancel each other.
    fn check(&self) -> Result<(), CliError> {
        if self.format == Format::Name && !self.columns.is_empty() {
            return Err(CliError::usage("--columns does not work with -o name, which prints only names")
                .hint("for columns without a header, use -o tsv --no-headers"));
        }

        let extra = EXTRA_FORMATS.iter().find(|extra| extra.format == self.format);
        if let Some(ExtraFormat { name, .. }) = extra
            && (self.arranges_table() || self.no_headers || self.condition.is_some())
        {
            return Err(CliError::usage(format!(
                "-o {name} does not work with --columns, --sort-by, --no-headers or --where"
            )));
        }
        Ok(())
    }

    /// Returns true if `--columns` or `--sort-by` is given.
    pub(crate) fn arranges_table(&self) -> bool {
        !self.columns.is_empty() || self.sort.is_some()
    }

    /// Returns true if an output option has one of these names. A command then reads the data of that field, which otherwise
    /// needs an option.
    pub fn asks_for(&self, names: &[&str]) -> bool {
        let fields = self.condition.iter().flat_map(|condition| &condition.fields).map(String::as_str);
        let in_expression = self.text.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        let in_columns = self.column_names().map(|name| name.split('.').next().unwrap_or(name));
        fields.chain(in_expression).chain(in_columns).any(|asked| names.contains(&normal(asked).as_str()))
    }

    /// Returns the topic configs that `--where`, `--columns` and `--sort-by` name.
    pub fn named_configs(&self) -> BTreeSet<&str> {
        let in_condition = self.condition.iter().flat_map(|condition| &condition.configs).map(String::as_str);
        in_condition.chain(self.column_names().filter(|name| topic_key(name).is_some())).collect()
    }

    fn column_names(&self) -> impl Iterator<Item = &str> {
        self.columns.iter().chain(self.sort.as_ref().map(|sort| &sort.column)).map(String::as_str)
    }

    /// Returns true if the output contains this field, which tables for people show next to their columns.
    pub fn holds(&self, field: &str) -> bool {
        match self.format {
            Format::Name => false,
            Format::JsonPath | Format::Template => self.text.contains(field),
            _ => self.columns.is_empty() || self.columns.iter().any(|column| normal(column) == field),
        }
    }
}

/// Normalises a name for comparison: `START TIME`, `start-time` and `start_time` are equal.
pub(super) fn normal(name: &str) -> String {
    name.trim().to_lowercase().replace([' ', '-'], "_")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view(args: &[&str]) -> Result<ViewOptions, clap::Error> {
        let args = [&["probe"], args].concat();
        ViewArgs::augment_args(clap::Command::new("probe"))
            .try_get_matches_from(args)
            .map(|matches| ViewOptions::of(&matches).unwrap())
    }

    #[test]
    fn formats_with_an_argument_keep_it() {
        let view = view(&["-o", "jsonpath=$.items[?@.lag == 1]"]).unwrap();
        assert_eq!((view.format, view.text.as_str()), (Format::JsonPath, "$.items[?@.lag == 1]"));
        let view = self::view(&["-o", "template={{name}}={{id}}"]).unwrap();
        assert_eq!((view.format, view.text.as_str()), (Format::Template, "{{name}}={{id}}"));
        assert_eq!(self::view(&[]).unwrap().format, Format::default());
    }

    #[test]
    fn unknown_formats_are_rejected_with_a_suggestion() {
        for wrong in ["jsn", "jsonpath=", "template", "xml=1"] {
            assert!(view(&["-o", wrong]).is_err(), "{wrong}");
        }
        assert!(view(&["-o", "yml"]).unwrap_err().to_string().contains("'yaml'"));
    }

    #[test]
    fn output_contains_a_field_unless_format_or_columns_omit_it() {
        let holds = |args: &[&str]| view(args).unwrap().holds("password");
        for args in [
            &[][..],
            &["-o", "json"],
            &["-o", "csv", "--columns", "name,PASSWORD"],
            &["-o", "jsonpath=$.items[0].password"],
        ] {
            assert!(holds(args), "{args:?}");
        }
        for args in [&["-o", "name"][..], &["-o", "csv", "--columns", "name"], &["-o", "template={{name}}"]] {
            assert!(!holds(args), "{args:?}");
        }
    }

    #[test]
    fn columns_and_sort_order_are_parsed() {
        let view = view(&["--columns", "NAME,lag", "--sort-by", "lag:desc", "--no-headers"]).unwrap();
        let sort = Some(SortOrder { column: "lag".to_owned(), is_descending: true });
        let columns = vec!["NAME".to_owned(), "lag".to_owned()];
        assert_eq!(
            (view.format, view.columns, view.sort, view.no_headers),
            (Format::Table, columns, sort, true)
        );
        assert!(self::view(&["--sort-by", "lag:down"]).is_err());
    }

    #[test]
    fn long_and_deeply_nested_expressions_are_rejected_before_the_command_runs() {
        let nested = |depth| format!("jsonpath=${}.a{}", "[?@".repeat(depth), "]".repeat(depth));
        assert!(view(&["-o", &nested(PATH_MAX_DEPTH)]).is_ok());
        for wrong in [nested(PATH_MAX_DEPTH + 1), format!("template={{{{1{}}}}}", "+1".repeat(50_000))] {
            assert!(view(&["-o", &wrong]).unwrap_err().to_string().contains("the limit is"));
        }
    }
}
