package security

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// userACLVersion is the version of DescribeAcls and DeleteAcls that came with the resource type USER and the
// operations CREATE_TOKENS and DESCRIBE_TOKENS (KIP-373).
const userACLVersion = 3

// canDecode reports whether the client that has sent a filter in a request of this version knows all values
// of an ACL that the filter matches. Older clients fail on the whole response otherwise. Kafka sends such
// ACLs all the same, but there only somebody who uses them has any, and here the first user has one.
func canDecode(version int16, filter acl.Filter, binding acl.Binding) bool {
	isNew := binding.Type == kmsg.ACLResourceTypeUser || binding.Operation >= acl.CreateTokens
	namesNew := filter.Type == kmsg.ACLResourceTypeUser || filter.Operation >= acl.CreateTokens
	return !isNew || namesNew || version >= userACLVersion
}
