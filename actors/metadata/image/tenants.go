package image

import (
	"iter"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
)

// TenantBroker is the broker id under whose dynamic configs each tenant is stored as JSON, under its name.
const TenantBroker = PolicyBroker - 4

// Tenants returns the tenants of a cluster.
func Tenants(i *Image) tenants.Set { return i.acls.Tenants() }

// StoredTenants returns the configs of TenantBroker.
func StoredTenants(i *Image) Configs { return i.brokerConfigs[TenantBroker] }

// TopicsOf iterates over the topics of a tenant.
func TopicsOf(i *Image, t *tenants.Tenant) iter.Seq[*Topic] {
	return func(yield func(*Topic) bool) {
		for _, prefix := range t.TopicPrefixes() {
			for topic := range i.TopicsFrom(prefix) {
				if !strings.HasPrefix(topic.Name, prefix) {
					break
				}
				if !yield(topic) {
					return
				}
			}
		}
	}
}

// CountTopics returns the usage of a tenant as far as the metadata has it: its topics and their partitions.
func CountTopics(i *Image, t *tenants.Tenant) (usage tenants.Usage) {
	for topic := range TopicsOf(i, t) {
		usage.Topics++
		usage.Partitions += len(topic.Partitions)
	}
	return usage
}

// alterTenants gives the ACLs the tenants that result from a change of the configs of TenantBroker.
func (i *Image) alterTenants(set map[string]string, remove []string) error {
	all := Tenants(i)
	for _, name := range remove {
		all = all.Without(name)
	}
	for name, value := range set {
		tenant, err := tenants.Parse(value)
		if err != nil {
			return conflict("tenant %s: %v", name, err)
		}
		all = all.With(&tenant)
	}
	i.acls = i.acls.WithTenants(all)
	return nil
}

// TenantRecord names the entry of MirroredAccess that has the digests of a tenant as a mirror has copied it.
// With another prefix it is another tenant, since it covers other topics.
func TenantRecord(mirror string, t *tenants.Tenant) string {
	return mirror + "/login/" + t.Name + ":" + t.Prefix
}

// IsCopiedBy reports whether a tenant is as a mirror has copied it. Any change in this cluster ends that.
func IsCopiedBy(i *Image, mirror string, t *tenants.Tenant) bool {
	digests := MirroredAccess(i)[TenantRecord(mirror, t)]
	return digests != "" && strings.Contains(digests, t.Digest())
}

// MirrorOfTenant returns the name of the mirror that keeps a tenant as its source has it, or "".
func MirrorOfTenant(i *Image, t *tenants.Tenant) string {
	for _, mirror := range Mirrors(i) {
		if !mirror.Ended && IsCopiedBy(i, mirror.Name, t) {
			return mirror.Name
		}
	}
	return ""
}

// CopiesFor reports whether a topic with this copy state follows the mirror that has copied its tenant. The
// source enforces the limits of such a topic, so this cluster refuses the mirror nothing.
func (c *Copy) CopiesFor(i *Image, t *tenants.Tenant) bool {
	return c.Follows() && IsCopiedBy(i, c.Mirror, t)
}
