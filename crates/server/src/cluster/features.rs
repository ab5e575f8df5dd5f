//! Tracks the cluster's finalized feature levels (Kafka's `FeatureControlManager`, KIP-584, KIP-1022).
//!
//! A finalized level is one that every node has agreed to use. Only an admin can raise it; upgrades are never
//! automatic.

use super::result::{ApiError, v0};
use super::{Controller, MetadataVersion, Outcome};
use crate::base::OrdMap;
use crate::wire::messages::api_versions_response::{FinalizedFeatureKey, SupportedFeatureKey};
use crate::wire::messages::update_features_request::FeatureUpdateKey;
use crate::wire::messages::{ApiVersionsRequest, ApiVersionsResponse, UpdateFeaturesRequest, UpdateFeaturesResponse};
use crate::wire::metadata_records::{
    BeginTransactionRecord, ConfigRecord, EndTransactionRecord, FeatureLevelRecord, MetadataRecord,
};
use crate::wire::share::SHARE_FEATURE;
use crate::wire::{ApiRange, ErrorCode, StrBytes, VersionedRecord, api_versions, str_bytes};
use std::sync::Arc;

/// `eligible.leader.replicas.version` (KIP-966).
pub const ELR_FEATURE: &str = "eligible.leader.replicas.version";

/// `transaction.version` (KIP-890).
pub const TRANSACTION_FEATURE: &str = "transaction.version";

/// `group.version`. Level 1 enables the consumer group protocol (KIP-848).
pub const GROUP_FEATURE: &str = "group.version";

/// `kraft.version`. At level 1, the metadata log records the quorum's voters (KIP-853).
pub const KRAFT_FEATURE: &str = "kraft.version";

/// The features that a Kafka 4.1 controller supports, as (name, minimum level, maximum level, level in a new cluster).
/// `share.version` follows Kafka 4.4.
const SUPPORTED_FEATURES: [(&str, i16, i16, i16); 6] = [
    (ELR_FEATURE, 0, 1, 1),
    (GROUP_FEATURE, 0, 1, 1),
    (KRAFT_FEATURE, 0, 1, 0),
    (MetadataVersion::FEATURE, MetadataVersion::MINIMUM.0, MetadataVersion::LATEST.0, MetadataVersion::LATEST.0),
    (SHARE_FEATURE, 0, 2, 2),
    (TRANSACTION_FEATURE, 0, 2, 2),
];

/// `FeatureUpdate.UpgradeType.UNSAFE_DOWNGRADE`.
const UNSAFE_DOWNGRADE: i8 = 3;

/// Validates a client's software name or version. It can contain letters, digits, `-`, and `.`, and must start and end
/// with a letter or digit.
fn is_valid_software_name(text: &StrBytes) -> bool {
    let bytes = text.as_bytes();
    let is_alphanumeric = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);
    is_alphanumeric(bytes.first())
        && is_alphanumeric(bytes.last())
        && bytes.iter().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'.'))
}

/// The finalized feature levels.
#[derive(Clone, Debug)]
pub struct FeatureControl {
    metadata_version: MetadataVersion,
    levels: OrdMap<Arc<str>, i16>,
}

impl Default for FeatureControl {
    fn default() -> Self {
        Self { metadata_version: MetadataVersion::MINIMUM, levels: OrdMap::new() }
    }
}

impl FeatureControl {
    pub fn metadata_version(&self) -> MetadataVersion {
        self.metadata_version
    }

    /// Returns a feature's level. Level 0 means disabled.
    pub fn level(&self, name: &str) -> i16 {
        if name == MetadataVersion::FEATURE {
            self.metadata_version.0
        } else {
            self.levels.get(name).copied().unwrap_or(0)
        }
    }

    /// Returns the levels in the metadata log: `metadata.version` first, then the rest in name order.
    pub fn finalized(&self) -> impl Iterator<Item = (&str, i16)> {
        let others = self.levels.iter().map(|(name, level)| (&**name, *level));
        std::iter::once((MetadataVersion::FEATURE, self.metadata_version.0)).chain(others)
    }

    /// Builds an ApiVersions response with the listener's APIs, the supported features, and the features finalized as
    /// of `offset` in the metadata log.
    pub fn api_versions(
        &self,
        apis: &[ApiRange],
        version: i16,
        request: &ApiVersionsRequest,
        offset: i64,
    ) -> ApiVersionsResponse {
        let software = [&request.client_software_name, &request.client_software_version];
        if version >= 3 && !software.into_iter().all(is_valid_software_name) {
            return ApiVersionsResponse::default().with_error_code(ErrorCode::INVALID_REQUEST.0);
        }
        let response = ApiVersionsResponse::default().with_api_keys(api_versions(apis));
        if version < 3 {
            return response;
        }
        // Clients that use v3 treat a minimum level of 0 as an error (KAFKA-17492).
        let advertised = SUPPORTED_FEATURES.iter().filter(|(_, min, _, _)| version >= 4 || *min > 0);
        let supported = advertised.map(|(name, min, max, _)| {
            SupportedFeatureKey::default().with_name(str_bytes(name)).with_min_version(*min).with_max_version(*max)
        });
        let finalized = self.finalized().map(|(name, level)| {
            let key = FinalizedFeatureKey::default().with_name(str_bytes(name));
            key.with_min_version_level(level).with_max_version_level(level)
        });
        response
            .with_supported_features(supported.collect())
            .with_finalized_features_epoch(offset)
            .with_finalized_features(finalized.collect())
    }

    /// Returns `true` if partitions track eligible leader replicas.
    pub fn elr_enabled(&self) -> bool {
        self.level(ELR_FEATURE) >= 1
    }

    /// Returns the minimum and maximum levels of a feature that this controller supports.
    pub fn supported(name: &str) -> Option<(i16, i16)> {
        SUPPORTED_FEATURES.iter().find(|feature| feature.0 == name).map(|feature| (feature.1, feature.2))
    }

    pub fn replay(&mut self, record: &FeatureLevelRecord) {
        if &*record.name == MetadataVersion::FEATURE {
            self.metadata_version = MetadataVersion(record.feature_level);
        } else if record.feature_level == 0 {
            self.levels.remove(&*record.name);
        } else {
            self.levels.insert(record.name.as_str().into(), record.feature_level);
        }
    }

    /// Validates one feature update and returns its record, or `None` if there's nothing to write. `node_id` is the
    /// controller's ID.
    fn update(&self, update: &FeatureUpdateKey, node_id: i32) -> Result<Option<VersionedRecord>, ApiError> {
        let (name, level) = (&*update.feature, update.max_version_level);
        let invalid = |reason: String| {
            let message = format!("Invalid update version {level} for feature {name}. {reason}");
            ApiError::new(ErrorCode::INVALID_UPDATE_VERSION, message)
        };
        let controller = format!("Local controller {node_id}");
        let supported = Self::supported(name);
        let (min, max) = supported.ok_or_else(|| invalid(format!("{controller} does not support this feature.")))?;
        if !(min..=max).contains(&level) {
            return Err(invalid(format!("{controller} only supports versions {min}-{max}")));
        }
        if name == KRAFT_FEATURE && level < self.level(name) {
            return Err(invalid("Can't downgrade the version of this feature.".into()));
        }
        let may_downgrade = update.allow_downgrade || update.upgrade_type > 1;
        if level < self.level(name) && !may_downgrade {
            let reason = "Can't downgrade the version of this feature without setting the upgrade type to either safe or \
                       unsafe downgrade.";
            return Err(invalid(reason.into()));
        }
        if level > self.level(name) && update.upgrade_type > 1 {
            return Err(invalid("Can't downgrade to a newer version.".into()));
        }
        if name == MetadataVersion::FEATURE {
            self.check_metadata_version(MetadataVersion(level), update.upgrade_type == UNSAFE_DOWNGRADE)?;
        }
        // The quorum sets `kraft.version` itself, in a control record.
        let needs_record = name != KRAFT_FEATURE;
        Ok((needs_record && self.level(name) != level).then(|| feature_level_record(name, level)))
    }

    /// Rejects a downgrade if metadata written at the current level might not be readable at the lower one.
    fn check_metadata_version(&self, level: MetadataVersion, is_unsafe: bool) -> Result<(), ApiError> {
        let current = self.metadata_version;
        if level >= current || !current.changes_metadata(level) {
            return Ok(());
        }
        let reason = match is_unsafe {
            true => "Unsafe metadata downgrade is not supported in this version.",
            false => "Refusing to perform the requested downgrade because it might delete metadata information.",
        };
        let message = format!("Invalid metadata.version {}. {reason}", level.0);
        Err(ApiError::new(ErrorCode::INVALID_UPDATE_VERSION, message))
    }

    /// Returns the first records in a new cluster's metadata log, matching what `kafka-storage.sh format` and the first
    /// active controller produce in Kafka 4.1. They form one transaction that sets the feature levels and a
    /// cluster-wide `min.insync.replicas`, which eligible leader replicas require.
    pub fn bootstrap(min_insync_replicas: i32) -> Vec<VersionedRecord> {
        let begin = BeginTransactionRecord { name: Some(str_bytes("Bootstrap records")) };
        let mut records = vec![v0(begin), feature_level_record(MetadataVersion::FEATURE, MetadataVersion::LATEST.0)];
        let others = SUPPORTED_FEATURES.iter().filter(|feature| feature.0 != MetadataVersion::FEATURE && feature.3 > 0);
        records.extend(others.map(|feature| feature_level_record(feature.0, feature.3)));
        records.push(v0(ConfigRecord {
            resource_type: super::ResourceType::Broker as i8,
            resource_name: str_bytes(""),
            name: str_bytes("min.insync.replicas"),
            value: Some(str_bytes(&min_insync_replicas.to_string())),
        }));
        records.push(v0(MetadataRecord::EndTransaction(EndTransactionRecord {})));
        records
    }
}

impl Controller {
    /// Handles UpdateFeatures. The updates are atomic.
    pub fn update_features(&self, request: &UpdateFeaturesRequest) -> Outcome<UpdateFeaturesResponse> {
        let updates = request.feature_updates.iter();
        let records = updates.map(|update| self.features.update(update, self.settings.node_id));
        let records: Result<Vec<Option<VersionedRecord>>, ApiError> = records.collect();
        match records {
            Ok(records) => {
                let records = if request.validate_only { Vec::new() } else { records.into_iter().flatten().collect() };
                Outcome { records, response: UpdateFeaturesResponse::default().with_error_message(None) }
            }
            Err(rejection) => Outcome::unchanged(update_features_error_response(
                rejection.error,
                &rejection.message.unwrap_or_default(),
            )),
        }
    }
}

/// Builds the UpdateFeatures response for a request in which one update failed.
pub fn update_features_error_response(error: ErrorCode, message: &str) -> UpdateFeaturesResponse {
    let message = format!("The update failed for all features since the following feature had an error: {message}");
    UpdateFeaturesResponse::default().with_error_code(error.0).with_error_message(Some(str_bytes(&message)))
}

fn feature_level_record(name: &str, level: i16) -> VersionedRecord {
    v0(FeatureLevelRecord { name: str_bytes(name), feature_level: level })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_cluster_has_the_kafka_4_1_feature_levels() {
        let mut features = FeatureControl::default();
        for record in FeatureControl::bootstrap(1) {
            if let MetadataRecord::FeatureLevel(record) = record.record {
                features.replay(&record);
            }
        }
        assert_eq!(features.metadata_version(), MetadataVersion::LATEST);
        assert!(features.elr_enabled());
        let levels = [ELR_FEATURE, GROUP_FEATURE, TRANSACTION_FEATURE].map(|name| features.level(name));
        assert_eq!(levels, [1, 1, 2]);
    }

    /// The expected errors come from a real Kafka 4.1.1 cluster.
    #[test]
    fn rejects_an_unsupported_level_with_kafkas_message() {
        let mut features = FeatureControl::default();
        features.replay(&FeatureLevelRecord { name: str_bytes("group.version"), feature_level: 1 });
        let rejection_message = |name: &str, level| {
            let update = FeatureUpdateKey::default().with_feature(str_bytes(name)).with_max_version_level(level);
            let rejection = features.update(&update.with_upgrade_type(1), 101).unwrap_err();
            rejection.message.unwrap()
        };
        let prefix = |name: &str, level: i16| format!("Invalid update version {level} for feature {name}.");
        let range = "Local controller 101 only supports versions 7-27";
        assert_eq!(rejection_message("metadata.version", 99), format!("{} {range}", prefix("metadata.version", 99)));
        let unknown = "Local controller 101 does not support this feature.";
        assert_eq!(rejection_message("nosuch", 1), format!("{} {unknown}", prefix("nosuch", 1)));
        let downgrade = "Can't downgrade the version of this feature without setting the upgrade type to either safe or \
                    unsafe downgrade.";
        assert_eq!(rejection_message("group.version", 0), format!("{} {downgrade}", prefix("group.version", 0)));
    }
}
