package catalog

import (
	"encoding/json"
	"iter"
	"strings"
)

// Association ties a subject to a resource such as a topic. Confluent's serializers ask for it to choose
// their subject. The registry serves those that Confluent's registry has written, and writes none.
type Association struct {
	Subject           string `json:"subject"`
	GUID              string `json:"guid,omitempty"`
	ResourceName      string `json:"resourceName"`
	ResourceNamespace string `json:"resourceNamespace"`
	ResourceID        string `json:"resourceId,omitempty"`
	ResourceType      string `json:"resourceType"`
	Type              string `json:"associationType"`
	Lifecycle         string `json:"lifecycle,omitempty"`
	Frozen            bool   `json:"frozen"`
	Created           int64  `json:"createTs,omitempty"`
	Updated           int64  `json:"updateTs,omitempty"`
}

// Associations yields the associations of the resources with a name, or all if the name is empty.
func (c *Catalog) Associations(resourceName string) iter.Seq[Association] {
	return func(yield func(Association) bool) {
		for _, a := range c.associations.from(resourceName) {
			if resourceName != "" && a.ResourceName != resourceName || !yield(a) {
				return
			}
		}
	}
}

// applyAssociation never fails, because the record holds no ID. One that cannot be read is not served.
func (b *Builder) applyAssociation(k key, r Record) {
	var a Association
	if json.Unmarshal(r.Key, &a) != nil {
		return
	}
	row := strings.Join([]string{a.ResourceName, a.ResourceNamespace, a.ResourceType, a.Type, k.subject}, "\x00")
	name := a.ResourceName
	if len(r.Value) == 0 || json.Unmarshal(r.Value, &a) != nil {
		b.state.associations.remove(row)
		return
	}
	a.Subject, a.ResourceName, a.Updated = k.subject, name, max(0, r.Timestamp)
	b.state.associations.set(row, a)
}
