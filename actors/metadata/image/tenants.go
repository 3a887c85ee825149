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

// CopiesFor reports whether a topic with this copy state follows the mirror that has copied its tenant.
func (c *Copy) CopiesFor(t *tenants.Tenant) bool { return c.Follows() && c.Mirror == t.Mirror }
