package declarative

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// Ansible's module sends version 1, and fails on resource types above 6 and operations above 12.
func TestOldVersionsGetOnlyTheACLsThatTheyCanDecode(t *testing.T) {
	inCluster(t, 1, unchanged, func(t *testing.T, nodes []*testcluster.Node) {
		node := nodes[0]
		for version := int16(1); version <= 3; version++ {
			wantOfFirstUser, want := 5, []listedACL(nil)
			for kind := kmsg.ACLResourceTypeTopic; kind <= kmsg.ACLResourceTypeUser; kind++ {
				for operation := kmsg.ACLOperationAll; operation <= kmsg.ACLOperationDescribeTokens; operation++ {
					if allow(t, node, "User:ann", kind, operation); version == 3 || kind <= 6 && operation <= 12 {
						want = append(want, listedACL{kind, operation})
					}
				}
			}
			if version == 3 {
				wantOfFirstUser++
			}
			if got := listACLs(t, node, version, "User:admin", kmsg.ACLResourceTypeAny); len(got) != wantOfFirstUser {
				t.Errorf("version %d: got %v of the first user, want %d ACLs", version, got, wantOfFirstUser)
			}
			if got := listACLs(t, node, version, "User:admin", kmsg.ACLResourceTypeUser); len(got) != 1 {
				t.Errorf("version %d: got %v for a filter that names USER, want one ACL", version, got)
			}
			if got := listACLs(t, node, version, "User:ann", kmsg.ACLResourceTypeAny); !slices.Equal(got, want) {
				t.Errorf("version %d: got %v described, want %v", version, got, want)
			}
			if got := deleteACLs(t, node, version, "User:ann"); !slices.Equal(got, want) {
				t.Errorf("version %d: got %v as deleted, want %v", version, got, want)
			}
			if got := listACLs(t, node, 3, "User:ann", kmsg.ACLResourceTypeAny); got != nil {
				t.Errorf("version %d: got %v after the deletion, want none", version, got)
			}
		}
	})
}
