//! Stores ACLs and handles CreateAcls, DeleteAcls, and DescribeAcls (Kafka's `AclControlManager`).

use super::result::{ApiError, v0};
use super::{Controller, Outcome};
use crate::base::{OrdMap, Rng, Sort};
use crate::wire::acl::{Acl, AclFilter, AclOperation, AclPermission, AclResource, CLUSTER_NAME, PatternType};
use crate::wire::messages::create_acls_request::AclCreation;
use crate::wire::messages::create_acls_response::AclCreationResult;
use crate::wire::messages::delete_acls_request::DeleteAclsFilter;
use crate::wire::messages::delete_acls_response::{DeleteAclsFilterResult, DeleteAclsMatchingAcl};
use crate::wire::messages::describe_acls_response::{AclDescription, DescribeAclsResource};
use crate::wire::messages::{
    CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest, DeleteAclsResponse, DescribeAclsRequest,
    DescribeAclsResponse,
};
use crate::wire::metadata_records::{AccessControlEntryRecord, RemoveAccessControlEntryRecord};
use crate::wire::{ErrorCode, VersionedRecord};
use uuid::Uuid;

/// The cluster's ACLs, keyed by ID.
#[derive(Clone, Debug, Default)]
pub struct AclControl {
    acls: OrdMap<Uuid, Acl>,
}

impl AclControl {
    pub fn iter(&self) -> impl Iterator<Item = &Acl> {
        self.acls.values()
    }

    pub(super) fn replay(&mut self, record: &AccessControlEntryRecord) {
        let acl = Acl {
            resource: AclResource::of(record.resource_type),
            name: record.resource_name.clone(),
            pattern: PatternType::of(record.pattern_type),
            principal: record.principal.clone(),
            host: record.host.clone(),
            operation: AclOperation::of(record.operation),
            permission: AclPermission::of(record.permission_type),
        };
        self.acls.insert(record.id, acl);
    }

    pub(super) fn replay_remove(&mut self, record: &RemoveAccessControlEntryRecord) {
        self.acls.remove(&record.id).expect("a removal record refers to an existing ACL");
    }

    /// Returns the ACL records for a snapshot.
    pub(super) fn to_records(&self) -> impl Iterator<Item = VersionedRecord> {
        self.acls.iter().map(|(id, acl)| acl_record(*id, acl))
    }
}

fn acl_record(id: Uuid, acl: &Acl) -> VersionedRecord {
    v0(AccessControlEntryRecord {
        id,
        resource_type: acl.resource as i8,
        resource_name: acl.name.clone(),
        pattern_type: acl.pattern as i8,
        principal: acl.principal.clone(),
        host: acl.host.clone(),
        operation: acl.operation as i8,
        permission_type: acl.permission as i8,
    })
}

impl Controller {
    /// Handles CreateAcls. Creating an ACL that already exists succeeds without writing a record.
    pub fn create_acls(&self, request: &CreateAclsRequest, rng: &mut Rng) -> Outcome<CreateAclsResponse> {
        let mut added: Vec<Acl> = Vec::new();
        let mut records = Vec::new();
        let mut create = |creation: &AclCreation| {
            let acl = to_acl(creation);
            let result = AclCreationResult::default();
            if let Err(rejection) = validate_new_acl(&acl) {
                return result.with_error_code(rejection.error.0).with_error_message(rejection.wire_message());
            }
            if !added.contains(&acl) && !self.acls.iter().any(|existing| *existing == acl) {
                records.push(acl_record(rng.uuid(), &acl));
                added.push(acl);
            }
            result
        };
        let results = request.creations.iter().map(&mut create).collect();
        Outcome { records, response: CreateAclsResponse::default().with_results(results) }
    }

    /// Handles DeleteAcls by removing every ACL that matches a filter.
    pub fn delete_acls(&self, request: &DeleteAclsRequest) -> Outcome<DeleteAclsResponse> {
        let mut removed: Vec<Uuid> = Vec::new();
        let mut delete = |delete_filter: &DeleteAclsFilter| {
            let result = DeleteAclsFilterResult::default().with_error_message(None);
            let filter = to_filter(delete_filter);
            if let Err(rejection) = validate_filter(&filter) {
                return result.with_error_code(rejection.error.0).with_error_message(rejection.wire_message());
            }
            let matching: Vec<(&Uuid, &Acl)> = self.acls.acls.iter().filter(|(_, acl)| filter.matches(acl)).collect();
            for (id, _) in &matching {
                if !removed.contains(id) {
                    removed.push(**id);
                }
            }
            result.with_matching_acls(matching.into_iter().map(|(_, acl)| to_matching_acl(acl)).collect())
        };
        let results = request.filters.iter().map(&mut delete).collect();
        let records = removed.iter().map(|id| v0(RemoveAccessControlEntryRecord { id: *id })).collect();
        Outcome { records, response: DeleteAclsResponse::default().with_filter_results(results) }
    }

    /// Handles DescribeAcls, grouping the results by resource.
    pub fn describe_acls(&self, request: &DescribeAclsRequest) -> DescribeAclsResponse {
        let filter = AclFilter {
            resource: AclResource::of(request.resource_type_filter),
            name: request.resource_name_filter.clone(),
            pattern: PatternType::of(request.pattern_type_filter),
            principal: request.principal_filter.clone(),
            host: request.host_filter.clone(),
            operation: AclOperation::of(request.operation),
            permission: AclPermission::of(request.permission_type),
        };
        let mut found: Vec<&Acl> = self.acls.iter().filter(|acl| filter.matches(acl)).collect();
        found.order();
        let mut resources: Vec<DescribeAclsResource> = Vec::new();
        for acl in found {
            let (kind, pattern) = (acl.resource as i8, acl.pattern as i8);
            let is_same = |last: &&mut DescribeAclsResource| {
                last.resource_type == kind && last.resource_name == acl.name && last.pattern_type == pattern
            };
            let description = AclDescription::default()
                .with_principal(acl.principal.clone())
                .with_host(acl.host.clone())
                .with_operation(acl.operation as i8)
                .with_permission_type(acl.permission as i8);
            match resources.last_mut().filter(is_same) {
                Some(resource) => resource.acls.push(description),
                None => resources.push(
                    DescribeAclsResource::default()
                        .with_resource_type(kind)
                        .with_resource_name(acl.name.clone())
                        .with_pattern_type(pattern)
                        .with_acls(vec![description]),
                ),
            }
        }
        DescribeAclsResponse::default().with_resources(resources)
    }
}

fn to_acl(creation: &AclCreation) -> Acl {
    Acl {
        resource: AclResource::of(creation.resource_type),
        name: creation.resource_name.clone(),
        pattern: PatternType::of(creation.resource_pattern_type),
        principal: creation.principal.clone(),
        host: creation.host.clone(),
        operation: AclOperation::of(creation.operation),
        permission: AclPermission::of(creation.permission_type),
    }
}

fn to_filter(filter: &DeleteAclsFilter) -> AclFilter {
    AclFilter {
        resource: AclResource::of(filter.resource_type_filter),
        name: filter.resource_name_filter.clone(),
        pattern: PatternType::of(filter.pattern_type_filter),
        principal: filter.principal_filter.clone(),
        host: filter.host_filter.clone(),
        operation: AclOperation::of(filter.operation),
        permission: AclPermission::of(filter.permission_type),
    }
}

fn to_matching_acl(acl: &Acl) -> DeleteAclsMatchingAcl {
    DeleteAclsMatchingAcl::default()
        .with_error_message(None)
        .with_resource_type(acl.resource as i8)
        .with_resource_name(acl.name.clone())
        .with_pattern_type(acl.pattern as i8)
        .with_principal(acl.principal.clone())
        .with_host(acl.host.clone())
        .with_operation(acl.operation as i8)
        .with_permission_type(acl.permission as i8)
}

fn validate_new_acl(acl: &Acl) -> Result<(), ApiError> {
    let invalid = |message: String| Err(ApiError::new(ErrorCode::INVALID_REQUEST, message));
    let Acl { resource, pattern, operation, permission, .. } = acl;
    match acl {
        _ if *resource == AclResource::Cluster && &*acl.name != CLUSTER_NAME => {
            invalid(format!("The only valid name for the CLUSTER resource is {CLUSTER_NAME}"))
        }
        _ if acl.name.is_empty() => invalid("Invalid empty resource name".into()),
        Acl { resource: AclResource::Unknown | AclResource::Any, .. } => {
            invalid(format!("Invalid resourceType {}", resource.name()))
        }
        Acl { pattern: PatternType::Unknown | PatternType::Any | PatternType::Match, .. } => {
            invalid(format!("Invalid patternType {}", pattern.name()))
        }
        Acl { operation: AclOperation::Unknown | AclOperation::Any, .. } => {
            invalid(format!("Invalid operation {}", operation.name()))
        }
        Acl { permission: AclPermission::Unknown | AclPermission::Any, .. } => {
            invalid(format!("Invalid permissionType {}", permission.name()))
        }
        _ if !acl.principal.contains(':') => invalid(format!(
            "Could not parse principal from `{}` (no colon is present separating the principal type from the principal name)",
            &*acl.principal
        )),
        _ => Ok(()),
    }
}

fn validate_filter(filter: &AclFilter) -> Result<(), ApiError> {
    let invalid = |message: &str| Err(ApiError::new(ErrorCode::INVALID_REQUEST, message));
    if filter.resource == AclResource::Unknown || filter.pattern == PatternType::Unknown {
        invalid("Unknown patternFilter.")
    } else if filter.operation == AclOperation::Unknown || filter.permission == AclPermission::Unknown {
        invalid("Unknown entryFilter.")
    } else {
        Ok(())
    }
}
