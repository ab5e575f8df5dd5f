//! ACL operations: `describeAcls`, `createAcls`, and `deleteAcls`.

use super::{Admin, Call, Route, Step, Throwable, body, check_error, exception_for};
use crate::wire::acl::{Acl, AclFilter, AclOperation, AclPermission, AclResource, PatternType};
use crate::wire::messages::create_acls_request::AclCreation;
use crate::wire::messages::delete_acls_request::DeleteAclsFilter;
use crate::wire::messages::{CreateAclsRequest, DeleteAclsRequest, DescribeAclsRequest};

impl Admin<'_, '_> {
    /// Returns the ACLs that match `filter` (`describeAcls`).
    pub fn describe_acls(&mut self, filter: &AclFilter) -> Step<Vec<Acl>> {
        let request = DescribeAclsRequest::default()
            .with_resource_type_filter(filter.resource as i8)
            .with_resource_name_filter(filter.name.clone())
            .with_pattern_type_filter(filter.pattern as i8)
            .with_principal_filter(filter.principal.clone())
            .with_host_filter(filter.host.clone())
            .with_operation(filter.operation as i8)
            .with_permission_type(filter.permission as i8);
        let response = self.call(Call::new("describeAcls", Route::LeastLoaded, request))?;
        let response = body!(DescribeAcls, &response.body);
        check_error(response.error_code, response.error_message.as_ref())?;
        let mut acls = Vec::new();
        for resource in &response.resources {
            acls.extend(resource.acls.iter().map(|acl| Acl {
                resource: AclResource::of(resource.resource_type),
                name: resource.resource_name.clone(),
                pattern: PatternType::of(resource.pattern_type),
                principal: acl.principal.clone(),
                host: acl.host.clone(),
                operation: AclOperation::of(acl.operation),
                permission: AclPermission::of(acl.permission_type),
            }));
        }
        Ok(acls)
    }

    /// Creates ACLs (`createAcls(…).all()`). Fails with the error of the first ACL that couldn't be created.
    pub fn create_acls(&mut self, acls: &[Acl]) -> Step<()> {
        let creation = |acl: &Acl| {
            AclCreation::default()
                .with_resource_type(acl.resource as i8)
                .with_resource_name(acl.name.clone())
                .with_resource_pattern_type(acl.pattern as i8)
                .with_principal(acl.principal.clone())
                .with_host(acl.host.clone())
                .with_operation(acl.operation as i8)
                .with_permission_type(acl.permission as i8)
        };
        let request = CreateAclsRequest::default().with_creations(acls.iter().map(creation).collect());
        let response = self.call(Call::new("createAcls", Route::LeastLoaded, request))?;
        let mut results = body!(CreateAcls, &response.body).results.iter();
        fail_on_error(results.find_map(|result| exception_for(result.error_code, result.error_message.as_ref())))
    }

    /// Deletes the ACLs that match `filters` (`deleteAcls(…).all()`). Fails with the error of the first filter that
    /// failed.
    pub fn delete_acls(&mut self, filters: &[AclFilter]) -> Step<()> {
        let filter = |filter: &AclFilter| {
            DeleteAclsFilter::default()
                .with_resource_type_filter(filter.resource as i8)
                .with_resource_name_filter(filter.name.clone())
                .with_pattern_type_filter(filter.pattern as i8)
                .with_principal_filter(filter.principal.clone())
                .with_host_filter(filter.host.clone())
                .with_operation(filter.operation as i8)
                .with_permission_type(filter.permission as i8)
        };
        let request = DeleteAclsRequest::default().with_filters(filters.iter().map(filter).collect());
        let response = self.call(Call::new("deleteAcls", Route::LeastLoaded, request))?;
        let mut results = body!(DeleteAcls, &response.body).filter_results.iter();
        fail_on_error(results.find_map(|result| exception_for(result.error_code, result.error_message.as_ref())))
    }
}

fn fail_on_error(exception: Option<Throwable>) -> Step<()> {
    exception.map_or(Ok(()), |exception| Err(exception.into()))
}
