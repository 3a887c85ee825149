package rights

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/protocol"
)

// right is an operation on a kind of resource.
type right struct {
	operation acl.Operation
	on        acl.ResourceType
	some      bool // on any resource of its kind; else on that of the scene
}

// clause are rights of which one is enough.
type clause []right

// needsOf reads "Read Group, Create Cluster or Create Topic": all that commas part, one of what "or" joins.
func needsOf(t *testing.T, text string) (needs []clause) {
	t.Helper()
	if text == "" {
		return nil
	}
	for part := range strings.SplitSeq(text, ", ") {
		var one clause
		for words := range strings.SplitSeq(part, " or ") {
			operation, resource, _ := strings.Cut(words, " ")
			resource, some := strings.CutPrefix(resource, "some ")
			does, err := kmsg.ParseACLOperation(operation)
			if err != nil {
				t.Fatalf("%q: %v", text, err)
			}
			on, err := kmsg.ParseACLResourceType(resource)
			if err != nil {
				t.Fatalf("%q: %v", text, err)
			}
			one = append(one, right{does, on, some})
		}
		needs = append(needs, one)
	}
	return needs
}

func (r right) String() string { return r.operation.String() + " " + r.on.String() }

func (c clause) String() string {
	names := make([]string, len(c))
	for i, one := range c {
		names[i] = one.String()
	}
	return strings.Join(names, " or ")
}

// refusal is what Kafka says where the last of the rights is missing, which is the narrowest.
func (c clause) refusal() string {
	return map[acl.ResourceType]protocol.Code{
		kmsg.ACLResourceTypeTopic:           protocol.TopicAuthorizationFailed,
		kmsg.ACLResourceTypeGroup:           protocol.GroupAuthorizationFailed,
		kmsg.ACLResourceTypeCluster:         protocol.ClusterAuthorizationFailed,
		kmsg.ACLResourceTypeTransactionalId: protocol.TransactionalIDAuthorizationFailed,
		kmsg.ACLResourceTypeUser:            protocol.DelegationTokenAuthorizationFailed,
	}[c[len(c)-1].on].String()
}

// choices are the smallest sets of rights that meet all needs: one for each right of each clause.
func choices(needs []clause) (sets [][]right) {
	base := make([]right, len(needs))
	for i, one := range needs {
		base[i] = one[0]
	}
	sets = append(sets, base)
	for i, one := range needs {
		for _, other := range one[1:] {
			set := append([]right(nil), base...)
			set[i] = other
			sets = append(sets, set)
		}
	}
	return sets
}

// binding is the ACL that gives or denies the client a right on what belongs to a scene.
func (r right) binding(prefix string, permission kmsg.ACLPermissionType) kmsg.CreateACLsRequestCreation {
	one := kmsg.NewCreateACLsRequestCreation()
	one.Principal, one.Host, one.PermissionType = clientPrincipal, "*", permission
	one.ResourceType, one.Operation = r.on, r.operation
	switch {
	case r.on == kmsg.ACLResourceTypeCluster:
		one.ResourceName = acl.Cluster.Name
	case prefix == "" || r.some && permission == kmsg.ACLPermissionTypeDeny:
		one.ResourceName = "*"
	default:
		one.ResourceName, one.ResourcePatternType = prefix, kmsg.ACLResourcePatternTypePrefixed
		if r.on == kmsg.ACLResourceTypeUser {
			one.ResourceName = "User:" + prefix
		}
	}
	return one
}

// everything is every right there is.
func everything() (all []right) {
	for on := kmsg.ACLResourceTypeTopic; on <= kmsg.ACLResourceTypeUser; on++ {
		all = append(all, right{kmsg.ACLOperationAll, on, true})
	}
	return all
}
