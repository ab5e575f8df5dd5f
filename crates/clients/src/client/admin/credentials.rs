//! SCRAM credential operations: `describeUserScramCredentials` and `alterUserScramCredentials`.

use super::{Admin, Call, Route, Step, Throwable, body, check_error, str_bytes};
use crate::wire::ErrorCode;
use crate::wire::messages::alter_user_scram_credentials_request::{ScramCredentialDeletion, ScramCredentialUpsertion};
use crate::wire::messages::describe_user_scram_credentials_request::UserName;
use crate::wire::messages::{AlterUserScramCredentialsRequest, DescribeUserScramCredentialsRequest};
use crate::wire::sasl::scram::{Scram, derived};

/// A user name, with the mechanism and iteration count of each credential.
pub type UserCredentials = (String, Vec<(Scram, i32)>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NewCredential<'a> {
    pub scram: Scram,
    pub iterations: i32,
    /// The plaintext password, which never leaves the client.
    pub password: &'a str,
}

impl Admin<'_, '_> {
    /// Describes the credentials of `users`, or of all users if it's empty (`describeUserScramCredentials`). Users
    /// without credentials are left out.
    pub fn describe_scram_credentials(&mut self, users: &[String]) -> Step<Vec<UserCredentials>> {
        let users = users.iter().map(|user| UserName::default().with_name(str_bytes(user)));
        let request = DescribeUserScramCredentialsRequest::default().with_users(Some(users.collect()));
        let response = self.call(Call::new("describeUserScramCredentials", Route::LeastLoaded, request))?;
        let response = body!(DescribeUserScramCredentials, &response.body);
        check_error(response.error_code, response.error_message.as_ref())?;
        let found = response.results.iter().filter(|result| result.error_code == 0).map(|result| {
            let infos = result.credential_infos.iter();
            let infos = infos.filter_map(|info| Some((Scram::of(info.mechanism)?, info.iterations)));
            (result.user.to_string(), infos.collect())
        });
        Ok(found.collect())
    }

    /// Deletes and sets a user's credentials (`alterUserScramCredentials(…).all()`).
    pub fn alter_scram_credentials(
        &mut self,
        user: &str,
        deletions: &[Scram],
        upsertions: &[NewCredential<'_>],
    ) -> Step<()> {
        if upsertions.iter().any(|credential| credential.password.is_empty()) {
            return Err(Throwable::of(ErrorCode::UNACCEPTABLE_CREDENTIAL, Some("Password must not be empty")).into());
        }
        let deletion =
            |scram: &Scram| ScramCredentialDeletion::default().with_name(str_bytes(user)).with_mechanism(*scram as i8);
        let upsertion = |credential: &NewCredential<'_>| {
            let salt = derived(user.as_bytes());
            ScramCredentialUpsertion::default()
                .with_name(str_bytes(user))
                .with_mechanism(credential.scram as i8)
                .with_iterations(credential.iterations)
                .with_salted_password(
                    credential.scram.salted(credential.password, salt.as_bytes(), credential.iterations).into(),
                )
                .with_salt(salt.into())
        };
        let request = AlterUserScramCredentialsRequest::default()
            .with_deletions(deletions.iter().map(deletion).collect())
            .with_upsertions(upsertions.iter().map(upsertion).collect());
        let response = self.call(Call::new("alterUserScramCredentials", Route::Controller, request))?;
        let mut results = body!(AlterUserScramCredentials, &response.body).results.iter();
        Ok(results.try_for_each(|result| check_error(result.error_code, result.error_message.as_ref()))?)
    }
}
