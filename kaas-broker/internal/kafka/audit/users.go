package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kaas-rs/kaas/kaas-auth"
)

// User names a user as a resource.
func User(name string) string { return "USER:" + name }

func (c changes) createACLs(request *kmsg.CreateACLsRequest, response *kmsg.CreateACLsResponse) {
	c.operation = "CreateAcls"
	for i := range min(len(request.Creations), len(response.Results)) {
		c.addACL(request.Creations[i], response.Results[i].ErrorCode)
	}
}

func (c changes) deleteACLs(request *kmsg.DeleteACLsRequest, response *kmsg.DeleteACLsResponse) {
	c.operation = "DeleteAcls"
	for i := range min(len(request.Filters), len(response.Results)) {
		filter, result := request.Filters[i], response.Results[i]
		if result.ErrorCode != 0 && len(result.MatchingACLs) == 0 {
			c.add(filter.ResourceType.String()+":"+*cmp.Or(filter.ResourceName, new("*")), "", result.ErrorCode)
		}
		for _, acl := range result.MatchingACLs {
			c.addACL(kmsg.CreateACLsRequestCreation{
				ResourceType: acl.ResourceType, ResourceName: acl.ResourceName, ResourcePatternType: acl.ResourcePatternType,
				Principal: acl.Principal, Host: acl.Host, Operation: acl.Operation, PermissionType: acl.PermissionType,
			}, cmp.Or(result.ErrorCode, acl.ErrorCode))
		}
	}
}

func (c changes) addACL(acl kmsg.CreateACLsRequestCreation, code int16) {
	c.add(acl.ResourceType.String()+":"+acl.ResourceName, aclDetails(acl.PermissionType, acl.Operation, acl.ResourcePatternType, acl.Host, acl.Principal), code)
}

// DeclaredACL is Declared for an ACL that was created or deleted.
func (l *Log) DeclaredACL(by, operation string, r auth.Rule) {
	l.Declared(by, operation, r.Resource.String()+":"+r.Name, aclDetails(r.Permission, r.Operation, r.Pattern, r.Host, r.Principal), nil)
}

func aclDetails(permission, operation, pattern fmt.Stringer, host, principal string) string {
	return fmt.Sprintf("%s %s; pattern=%s; host=%s; principal=%s", permission, operation, pattern, host, principal)
}

func (c changes) alterCredentials(request *kmsg.AlterUserSCRAMCredentialsRequest, response *kmsg.AlterUserSCRAMCredentialsResponse) {
	c.operation = "AlterUserScramCredentials"
	mechanisms := map[int8]string{1: "SCRAM-SHA-256", 2: "SCRAM-SHA-512"}
	wanted := map[string][]string{}
	for _, d := range request.Deletions {
		wanted[d.Name] = append(wanted[d.Name], "delete "+mechanisms[d.Mechanism])
	}
	for _, u := range request.Upsertions {
		wanted[u.Name] = append(wanted[u.Name], "set "+mechanisms[u.Mechanism])
	}
	for _, result := range response.Results {
		c.add(User(result.User), strings.Join(wanted[result.User], "; "), result.ErrorCode)
	}
}

func (c changes) alterQuotas(request *kmsg.AlterClientQuotasRequest, response *kmsg.AlterClientQuotasResponse) {
	if request.ValidateOnly {
		return
	}
	wanted := map[string]string{}
	for _, e := range request.Entries {
		details := make([]string, len(e.Ops))
		for i, op := range e.Ops {
			if details[i] = op.Key + "=" + strconv.FormatFloat(op.Value, 'f', -1, 64); op.Remove {
				details[i] = "delete " + op.Key
			}
		}
		wanted[quotaEntity(e.Entity)] = strings.Join(details, "; ")
	}
	for _, e := range response.Entries {
		entity := quotaEntity(e.Entity)
		c.add(entity, wanted[entity], e.ErrorCode)
	}
}

func quotaEntity[P kmsg.AlterClientQuotasRequestEntryEntity | kmsg.AlterClientQuotasResponseEntryEntity](entity []P) string {
	parts := make([]string, len(entity))
	for i := range entity {
		part := kmsg.AlterClientQuotasRequestEntryEntity(entity[i])
		parts[i] = part.Type + "=" + *cmp.Or(part.Name, new("<default>"))
	}
	slices.Sort(parts)
	return "QUOTA:" + strings.Join(parts, ",")
}
