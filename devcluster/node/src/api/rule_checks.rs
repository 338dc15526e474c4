//! Checks selectors and fault rules against the table of APIs, so that a rule that can never fire is refused.

use kr_wire::error_code::ErrorCode;
use kr_wire::items::ResourceKinds;
use kr_wire::time::Mono;

use super::row::{Row, Subjects};
use super::table;
use crate::fault_rules::errors::placement;
use crate::fault_rules::{ErrorName, FaultAction, FaultRule, FaultRules, RuleError, RuleStatus};
use crate::selection::{Api, Selector, SelectorError, Source};

/// Returns the errors that a rule can inject into an API, ordered by name.
pub fn injectable_errors(api: Api) -> Vec<ErrorCode> {
    let mut codes: Vec<ErrorCode> = ErrorCode::all().filter(|code| can_return(api, *code)).collect();
    codes.sort_by_key(|code| code.name());
    codes
}

fn can_return(api: Api, code: ErrorCode) -> bool {
    table::find(api.key()).is_some_and(|row| placement(row.errors, code).is_some())
}

impl Selector {
    /// Checks that requests of each API in the selector can match.
    ///
    /// # Errors
    /// Fails with the first API whose requests never match.
    pub fn check(&self) -> Result<(), SelectorError> {
        if !self.registry_requests.is_empty() && self.needs_node() {
            return Err(SelectorError::NotOfRegistry);
        }
        self.apis.iter().try_for_each(|api| self.check_api(*api))
    }

    /// Checks that requests of an API can match the other conditions.
    fn check_api(&self, api: Api) -> Result<(), SelectorError> {
        let row = table::find(api.key());
        let named = match row.map(|row| row.options.subjects) {
            Some(Subjects::Login) => return Err(SelectorError::Login(api)),
            Some(Subjects::Named | Subjects::WithSession(_)) => ResourceKinds::of(api.0),
            Some(Subjects::Listed(_)) => ResourceKinds { partitions: true, ..ResourceKinds::of(api.0) },
            Some(Subjects::Ignored) | None => ResourceKinds::default(),
        };
        if row.is_some_and(Row::is_between_nodes) && !self.from.contains(&Source::Node) {
            return Err(SelectorError::BetweenNodes(api));
        }
        let resources = [
            ("topic", self.topics.is_empty() || named.topics),
            ("partition", self.partitions.is_empty() || named.partitions),
            ("group", self.groups.is_empty() || named.groups),
            ("transactional id", self.transactional_ids.is_empty() || named.transactional_ids),
        ];
        match resources.into_iter().find(|(_, can_match)| !can_match) {
            Some((resource, _)) => Err(SelectorError::NotNamed { api, resource }),
            None => Ok(()),
        }
    }
}

impl FaultRule {
    /// Checks that the rule can fire for each of its APIs. Without APIs, an error applies to all that can return it.
    ///
    /// # Errors
    /// Fails if an API never matches the selector or cannot return the error.
    pub fn check(&self) -> Result<(), RuleError> {
        self.selector.check()?;
        let code = match (self.action, self.selector.registry_requests.is_empty()) {
            (FaultAction::Error(ErrorName(code)), true) => code,
            (FaultAction::RegistryError(code), true) => return Err(RuleError::OnlyForRegistry(code)),
            (FaultAction::Error(_) | FaultAction::Throttle { .. }, false) => {
                return Err(RuleError::NotForRegistry(self.action));
            }
            _ => return Ok(()),
        };
        let has_error = |api: &Api| can_return(*api, code);
        if let Some(api) = self.selector.apis.iter().find(|api| !has_error(api)) {
            return Err(RuleError::NotReturned { api: *api, code });
        }
        let can_fire = Api::all().filter(has_error).any(|api| self.selector.check_api(api).is_ok());
        if can_fire { Ok(()) } else { Err(RuleError::NeverReturned(code)) }
    }
}

impl FaultRules {
    /// Adds a rule. It applies to all requests that arrive from now on.
    ///
    /// # Errors
    /// Fails like [`FaultRule::check`], or if there are too many active rules.
    pub fn add(&self, rule: FaultRule, now: Mono) -> Result<RuleStatus, RuleError> {
        rule.check()?;
        self.insert(rule, now)
    }
}

impl RuleError {
    /// Returns advice for the user.
    pub fn hint(&self) -> Option<String> {
        let list = |names: Vec<&str>| (!names.is_empty()).then(|| names.join(", "));
        Some(match self {
            Self::Selector(error) => error.hint()?,
            Self::NotReturned { api, .. } => {
                match list(injectable_errors(*api).iter().map(|c| c.name()).collect()) {
                    Some(errors) => format!("{api} can return {errors}"),
                    None => {
                        format!("no errors can be injected into {api}; use --delay, --silence or --close")
                    }
                }
            }
            Self::NeverReturned(code) => {
                let apis = Api::all().filter(|api| can_return(*api, *code));
                match list(apis.map(Api::name).collect()) {
                    Some(apis) => format!("it is an error of {apis}"),
                    None => "add --api to see the errors that an API can return".to_owned(),
                }
            }
            Self::NotForRegistry(_) => {
                "use an HTTP status or one of its codes, such as --error 429 or --error 50001".to_owned()
            }
            Self::OnlyForRegistry(_) => {
                "for an error of the schema registry, add --schema-registry".to_owned()
            }
            Self::NoRegistry => "run `kr dev down`, then `kr dev up --schema-registry`".to_owned(),
            Self::TooMany(_) => "remove some with `kr dev fault remove`".to_owned(),
            Self::Unknown(_) => "list the rules with `kr dev fault list`".to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::api::ApiKey;

    use super::*;

    fn error_rule(apis: &[ApiKey], code: ErrorCode) -> FaultRule {
        let selector = Selector { apis: apis.iter().copied().map(Api).collect(), ..Selector::default() };
        FaultRule::new(selector, FaultAction::Error(ErrorName(code)))
    }

    #[test]
    fn error_that_an_api_cannot_return_is_refused_with_those_it_can() {
        let error = error_rule(&[ApiKey::OffsetCommit, ApiKey::Produce], ErrorCode::NOT_COORDINATOR).check();
        let error = error.expect_err("Produce has no coordinator");
        assert_eq!(error.to_string(), "Produce cannot return NOT_COORDINATOR");
        assert!(
            error.hint().is_some_and(|hint| hint.contains("NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER"))
        );
        assert!(error_rule(&[ApiKey::Produce], ErrorCode::NONE).check().is_err());
    }

    #[test]
    fn error_without_api_needs_one_selected_api_that_returns_it() {
        let mut rule = error_rule(&[], ErrorCode::MESSAGE_TOO_LARGE);
        assert_eq!(rule.check(), Ok(()));
        rule.selector.groups.push("billing".to_owned());
        assert_eq!(rule.check(), Err(RuleError::NeverReturned(ErrorCode::MESSAGE_TOO_LARGE)));
    }

    #[test]
    fn selector_that_cannot_match_an_api_is_refused() {
        let check = |api: ApiKey| {
            let selector = Selector {
                apis: vec![api.into()],
                groups: vec!["billing".to_owned()],
                ..Selector::default()
            };
            selector.check().map_err(|error| error.to_string())
        };
        assert_eq!(check(ApiKey::OffsetCommit), Ok(()));
        assert_eq!(check(ApiKey::Fetch), Err("Fetch requests name no group".to_owned()));
        assert_eq!(check(ApiKey::Vote), Err("only nodes send Vote requests".to_owned()));
    }
}
