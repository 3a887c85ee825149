package acl

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
)

// Tenants returns the tenants whose members the set authorizes.
func (s Set) Tenants() tenants.Set { return treesOf(s).tenants }

// WithTenants returns the set with other tenants.
func (s Set) WithTenants(all tenants.Set) Set {
	next := treesOf(s)
	next.tenants = all
	s.trees, s.cache = &next, new(cache)
	return s
}

// OwnerOf returns the tenant that owns a resource, or nil.
func (s Set) OwnerOf(on Resource) *tenants.Tenant {
	if subject, isSubject := on.Subject(); isSubject {
		return s.Tenants().Owner(subject)
	}
	switch on.Type {
	case kmsg.ACLResourceTypeTopic:
		return s.Tenants().OfTopic(on.Name)
	case kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeTransactionalId:
		return s.Tenants().Owner(on.Name)
	}
	return nil
}

// TenantAllows reports whether a tenant lets the client of a question perform its operation on the tenant's
// resources. It does not look at ACLs.
func (s Set) TenantAllows(t *tenants.Tenant, q Question) bool {
	return s.cachedSubject(q).mayInTenant(t, q.Operation)
}

// memberOperations are what a member may do. An admin may do everything.
var memberOperations = []Operation{Read, Write, Create, Describe, DescribeConfigs}

func (who *subject) mayInTenant(t *tenants.Tenant, operation Operation) bool {
	return slices.ContainsFunc(t.Admins, who.is) ||
		slices.Contains(memberOperations, operation) && slices.ContainsFunc(t.Members, who.is)
}

// matchTenant adds what the owner of a resource says to its match. An owned resource is never open to all.
func (s Set) matchTenant(m match, who *subject, q query) match {
	if q.some {
		m.byTenant = slices.ContainsFunc(s.Tenants(), func(t *tenants.Tenant) bool {
			all := Pattern{Resource{q.on.Type, t.Prefix}, kmsg.ACLResourcePatternTypePrefixed}
			return who.mayInTenant(t, q.Operation) && !s.match(who, q.Operation, all).denied()
		})
	} else if owner := s.OwnerOf(q.on); owner != nil {
		m.ruled, m.byTenant = true, who.mayInTenant(owner, q.Operation)
	} else if len(s.Tenants()) > 0 && reachesAllTenants(q.on) {
		m.ruled = true
	}
	return m
}

// reachesAllTenants reports whether a resource leads to what tenants own, and so must not be open to all
// either. The cluster has the ACLs and the deletion of any topic, the system topics have everybody's offsets
// and schemas, and a delegation token logs in as its owner.
func reachesAllTenants(on Resource) bool {
	switch on.Type {
	case kmsg.ACLResourceTypeTopic:
		return systemtopics.Has(on.Name)
	case kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeTransactionalId:
		return false
	}
	return true
}

// CheckTenantPrincipal returns why a principal cannot be a member or an admin of a tenant.
func CheckTenantPrincipal(principal string) error {
	if group, isGroup := strings.CutPrefix(principal, GroupPrefix); isGroup {
		return Member{Group: group, Principal: UserPrefix + "any"}.Check()
	}
	if (Member{Group: "any", Principal: principal}).Check() != nil {
		return invalid("%.100q cannot belong to a tenant, which takes User:NAME and Group:NAME", principal)
	}
	return nil
}
