//! Stores SCRAM credentials and handles AlterUserScramCredentials and DescribeUserScramCredentials (Kafka's
//! `ScramControlManager`, KIP-554).

use super::result::{ApiError, v0};
use super::{Controller, Outcome};
use crate::base::{OrdMap, SortedMap};
use crate::wire::messages::alter_user_scram_credentials_request::{ScramCredentialDeletion, ScramCredentialUpsertion};
use crate::wire::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use crate::wire::messages::describe_user_scram_credentials_response::{
    CredentialInfo, DescribeUserScramCredentialsResult,
};
use crate::wire::messages::{
    AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse, DescribeUserScramCredentialsRequest,
    DescribeUserScramCredentialsResponse,
};
use crate::wire::metadata_records::{RemoveUserScramCredentialRecord, UserScramCredentialRecord};
use crate::wire::sasl::scram::{Credential, MAX_ITERATIONS, MIN_ITERATIONS, Scram};
use crate::wire::{ErrorCode, StrBytes, VersionedRecord, str_bytes};

/// The credentials, keyed by user and mechanism code.
#[derive(Clone, Debug, Default)]
pub(super) struct ScramCredentials {
    by_user: OrdMap<(StrBytes, i8), Credential>,
}

impl ScramCredentials {
    pub(super) fn replay(&mut self, record: &UserScramCredentialRecord) {
        let UserScramCredentialRecord { name, mechanism, salt, stored_key, server_key, iterations } = record.clone();
        self.by_user.insert((name, mechanism), Credential { salt, iterations, stored_key, server_key });
    }

    pub(super) fn replay_remove(&mut self, record: &RemoveUserScramCredentialRecord) {
        self.by_user
            .remove(&(record.name.clone(), record.mechanism))
            .expect("a removal record refers to an existing credential");
    }

    /// Returns the credential records for a snapshot.
    pub(super) fn to_records(&self) -> impl Iterator<Item = VersionedRecord> {
        self.by_user
            .iter()
            .map(|((name, mechanism), credential)| credential_record(name, *mechanism, credential.clone()))
    }
}

fn credential_record(name: &StrBytes, mechanism: i8, credential: Credential) -> VersionedRecord {
    let Credential { salt, iterations, stored_key, server_key } = credential;
    v0(UserScramCredentialRecord { name: name.clone(), mechanism, salt, stored_key, server_key, iterations })
}

impl Controller {
    pub fn scram_credential(&self, user: &str, scram: Scram) -> Option<&Credential> {
        self.credentials.by_user.get(&(str_bytes(user), scram as i8))
    }

    /// Handles AlterUserScramCredentials. A request can change at most one credential per user.
    pub fn alter_scram_credentials(
        &self,
        request: &AlterUserScramCredentialsRequest,
    ) -> Outcome<AlterUserScramCredentialsResponse> {
        let deletions = request.deletions.iter().map(|deletion| (&deletion.name, self.delete_credential(deletion)));
        let upsertions = request.upsertions.iter().map(|upsertion| (&upsertion.name, upsert_credential(upsertion)));
        let mut changes = SortedMap::new();
        for (user, change) in deletions.chain(upsertions) {
            let duplicate_message = "A user credential cannot be altered twice in the same request";
            match changes.get(user) {
                None => changes.insert(user.clone(), change),
                Some(Ok(_)) => {
                    changes.insert(user.clone(), Err(ApiError::new(ErrorCode::DUPLICATE_RESOURCE, duplicate_message)))
                }
                Some(Err(_)) => continue,
            };
        }
        let mut outcome = Outcome::unchanged(AlterUserScramCredentialsResponse::default());
        for (user, change) in changes {
            let error = change.map(|record| outcome.records.push(record)).err().unwrap_or(ErrorCode::NONE.into());
            let result = AlterUserScramCredentialsResult::default().with_user(user);
            outcome
                .response
                .results
                .push(result.with_error_code(error.error.0).with_error_message(error.wire_message()));
        }
        outcome
    }

    fn delete_credential(&self, deletion: &ScramCredentialDeletion) -> Result<VersionedRecord, ApiError> {
        if self
            .scram_credential(&deletion.name, validate_user_and_mechanism(&deletion.name, deletion.mechanism)?)
            .is_none()
        {
            let message = "Attempt to delete a user credential that does not exist";
            return Err(ApiError::new(ErrorCode::RESOURCE_NOT_FOUND, message));
        }
        Ok(v0(RemoveUserScramCredentialRecord { name: deletion.name.clone(), mechanism: deletion.mechanism }))
    }

    /// Handles DescribeUserScramCredentials. If the request doesn't name any users, it describes all of them.
    pub fn describe_scram_credentials(
        &self,
        request: &DescribeUserScramCredentialsRequest,
    ) -> DescribeUserScramCredentialsResponse {
        let mut request_counts: SortedMap<&StrBytes, usize> = SortedMap::new();
        for user in request.users.iter().flatten() {
            *request_counts.entry(&user.name).or_default() += 1;
        }
        if request_counts.is_empty() {
            request_counts = self.credentials.by_user.keys().map(|(user, _)| (user, 1)).collect();
        }
        let describe = |(user, count): (&StrBytes, usize)| {
            let info = |scram: Scram| {
                let iterations = self.scram_credential(user, scram)?.iterations;
                Some(CredentialInfo::default().with_mechanism(scram as i8).with_iterations(iterations))
            };
            let infos: Vec<CredentialInfo> = Scram::ALL.into_iter().filter_map(info).collect();
            let result = DescribeUserScramCredentialsResult::default().with_user(user.clone());
            let (error, reason) = if count > 1 {
                let reason = "Cannot describe SCRAM credentials for the same user twice in a single request";
                (ErrorCode::DUPLICATE_RESOURCE, reason)
            } else if infos.is_empty() {
                (ErrorCode::RESOURCE_NOT_FOUND, "Attempt to describe a user credential that does not exist")
            } else {
                return result.with_credential_infos(infos);
            };
            result.with_error_code(error.0).with_error_message(Some(str_bytes(&format!("{reason}: {user}"))))
        };
        DescribeUserScramCredentialsResponse::default().with_results(request_counts.into_iter().map(describe).collect())
    }
}

fn upsert_credential(upsertion: &ScramCredentialUpsertion) -> Result<VersionedRecord, ApiError> {
    let scram = validate_user_and_mechanism(&upsertion.name, upsertion.mechanism)?;
    match upsertion.iterations {
        ..MIN_ITERATIONS => Err(ApiError::new(ErrorCode::UNACCEPTABLE_CREDENTIAL, "Too few iterations")),
        MIN_ITERATIONS..=MAX_ITERATIONS => {
            let credential = scram.credential(&upsertion.salted_password, upsertion.salt.clone(), upsertion.iterations);
            Ok(credential_record(&upsertion.name, upsertion.mechanism, credential))
        }
        _ => Err(ApiError::new(ErrorCode::UNACCEPTABLE_CREDENTIAL, "Too many iterations")),
    }
}

fn validate_user_and_mechanism(user: &str, mechanism: i8) -> Result<Scram, ApiError> {
    if user.is_empty() {
        return Err(ApiError::new(ErrorCode::UNACCEPTABLE_CREDENTIAL, "Username must not be empty"));
    }
    Scram::of(mechanism).ok_or_else(|| ApiError::new(ErrorCode::UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism"))
}
