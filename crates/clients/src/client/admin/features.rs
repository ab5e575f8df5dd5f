//! Feature level operations (KIP-584): `describeFeatures` and `updateFeatures`.

use super::cluster::api_versions_request;
use super::{
    Admin, Call, Route, Step, Throwable, body, check_error, check_not_controller_error, exception_for, str_bytes,
};
use crate::base::SortedMap;
use crate::wire::RequestKind;
use crate::wire::messages::UpdateFeaturesRequest;
use crate::wire::messages::update_features_request::FeatureUpdateKey;

/// The supported and finalized feature levels.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FeatureMetadata {
    /// The minimum and maximum level of each supported feature.
    pub supported: SortedMap<String, (i16, i16)>,
    pub finalized: SortedMap<String, i16>,
    /// The metadata offset that these levels were read at, or `None` if the broker doesn't know it.
    pub epoch: Option<i64>,
}

/// The direction in which a feature level may change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpgradeType {
    Upgrade,
    /// Also allows a downgrade that loses no metadata.
    SafeDowngrade,
    /// Allows a downgrade even if metadata is lost.
    UnsafeDowngrade,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FeatureUpdate {
    pub feature: String,
    /// The target level. 0 disables the feature.
    pub level: i16,
    pub kind: UpgradeType,
}

impl Admin<'_, '_> {
    /// Reads the features from a broker's ApiVersions response (`describeFeatures`).
    pub fn describe_features(&mut self) -> Step<FeatureMetadata> {
        let response = self.call(Call::new("describeFeatures", Route::LeastLoaded, api_versions_request()))?;
        let response = body!(ApiVersions, &response.body);
        check_error(response.error_code, None)?;
        let supported = response.supported_features.iter();
        let finalized = response.finalized_features.iter();
        Ok(FeatureMetadata {
            supported: supported.map(|f| (f.name.to_string(), (f.min_version, f.max_version))).collect(),
            finalized: finalized.map(|f| (f.name.to_string(), f.max_version_level)).collect(),
            epoch: Some(response.finalized_features_epoch).filter(|epoch| *epoch >= 0),
        })
    }

    /// Updates feature levels (`updateFeatures`). Returns each update's error, if any, in the order of `updates`.
    pub fn update_features(&mut self, updates: &[FeatureUpdate], validate_only: bool) -> Step<Vec<Option<Throwable>>> {
        let key = |update: &FeatureUpdate| {
            let kind = match update.kind {
                UpgradeType::Upgrade => 1,
                UpgradeType::SafeDowngrade => 2,
                UpgradeType::UnsafeDowngrade => 3,
            };
            FeatureUpdateKey::default()
                .with_feature(str_bytes(&update.feature))
                .with_max_version_level(update.level)
                .with_upgrade_type(kind)
        };
        let request = UpdateFeaturesRequest::default()
            .with_feature_updates(updates.iter().map(key).collect())
            .with_validate_only(validate_only);
        let call = Call::new("updateFeatures", Route::Controller, request)
            .since(1)
            .set_request_timeout(|request, timeout_ms| match request {
                RequestKind::UpdateFeatures(request) => request.with_timeout_ms(timeout_ms).into(),
                other => other,
            })
            .checked(|response| check_not_controller_error([body!(UpdateFeatures, response).error_code]));
        let response = self.call(call)?;
        let response = body!(UpdateFeatures, &response.body);
        if let Some(exception) = exception_for(response.error_code, response.error_message.as_ref()) {
            return Ok(vec![Some(exception); updates.len()]);
        }
        let result = |update: &FeatureUpdate| match &response.results[..] {
            // Version 2 and later have only a top-level error code.
            [] => None,
            results => match results.iter().find(|result| *result.feature == *update.feature) {
                Some(result) => exception_for(result.error_code, result.error_message.as_ref()),
                None => {
                    let message =
                        format!("The controller response did not contain a result for feature {}", update.feature);
                    Some(Throwable::new("org.apache.kafka.common.errors.ApiException", message))
                }
            },
        };
        Ok(updates.iter().map(result).collect())
    }
}
