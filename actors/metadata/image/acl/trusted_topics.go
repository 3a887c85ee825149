package acl

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
)

// ChangesTrustedTopic reports whether an operation on a resource changes a system topic, whose records the
// product takes for its own. Such a change bypasses other permissions, so it needs an ACL with the topic's
// literal name, or else ALTER on the cluster beside the usual permission. A client with ALTER on the cluster
// could create that ACL anyway. Creating a name that has dots for underscores counts, since the collision
// would keep the real topic from being created.
func ChangesTrustedTopic(operation Operation, on Resource) bool {
	switch operation {
	case Read, Describe, DescribeConfigs:
		return false
	case Create:
		on.Name = strings.ReplaceAll(on.Name, ".", "_")
	}
	return on.Type == kmsg.ACLResourceTypeTopic && systemtopics.Has(on.Name)
}

// mayChangeTrustedTopic reports whether a client that the ACLs allow to change a trusted topic also has the
// additional permission. rule is the narrowest ALLOW, or nil if the topic has no ACL.
func (s Set) mayChangeTrustedTopic(q Question, rule *Binding, unruled bool) bool {
	if rule != nil && rule.Kind == kmsg.ACLResourcePatternTypeLiteral && rule.Name != wildcard {
		return true
	}
	q.Operation = Alter
	return s.Allows(q, Cluster, unruled)
}
