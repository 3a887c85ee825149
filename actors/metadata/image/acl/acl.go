package acl

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// ResourceType is a kind of resources; the numbers are Kafka's.
type ResourceType = kmsg.ACLResourceType

// Operation is an operation on a resource; the numbers are Kafka's.
type Operation = kmsg.ACLOperation

// The operations that this broker authorizes.
const (
	Read            = kmsg.ACLOperationRead
	Write           = kmsg.ACLOperationWrite
	Create          = kmsg.ACLOperationCreate
	Delete          = kmsg.ACLOperationDelete
	Alter           = kmsg.ACLOperationAlter
	Describe        = kmsg.ACLOperationDescribe
	ClusterAction   = kmsg.ACLOperationClusterAction
	DescribeConfigs = kmsg.ACLOperationDescribeConfigs
	AlterConfigs    = kmsg.ACLOperationAlterConfigs
	IdempotentWrite = kmsg.ACLOperationIdempotentWrite
	CreateTokens    = kmsg.ACLOperationCreateTokens
	DescribeTokens  = kmsg.ACLOperationDescribeTokens
)

// Resource is an object of authorization, such as a topic or a group.
type Resource struct {
	Type ResourceType
	Name string
}

// Cluster is the resource for operations that concern no single topic, group or transactional id.
var Cluster = Resource{kmsg.ACLResourceTypeCluster, clusterName}

const clusterName = "kafka-cluster"

// Topic returns the resource of a topic.
func Topic(name string) Resource { return Resource{kmsg.ACLResourceTypeTopic, name} }

// Group returns the resource of a consumer group.
func Group(id string) Resource { return Resource{kmsg.ACLResourceTypeGroup, id} }

// TransactionalID returns the resource of a transactional id.
func TransactionalID(id string) Resource { return Resource{kmsg.ACLResourceTypeTransactionalId, id} }

// DelegationToken returns the resource of a delegation token.
func DelegationToken(id string) Resource { return Resource{kmsg.ACLResourceTypeDelegationToken, id} }

// User returns the resource of a principal for whom others make or see delegation tokens (KIP-373).
func User(principal string) Resource { return Resource{kmsg.ACLResourceTypeUser, principal} }

// Pattern selects the resources to which an ACL applies: the one with that name, or all with that prefix.
// The literal name "*" matches all resources of the type.
type Pattern struct {
	Resource
	Kind kmsg.ACLResourcePatternType // LITERAL or PREFIXED
}

// wildcard is any host, any resource of a type, and behind "User:" any user.
const wildcard = "*"

const everybody = UserPrefix + wildcard

// Entry allows or denies an operation to a principal that connects from a host.
type Entry struct {
	Principal  string // "User:alice", "User:*", "Group:payments"
	Host       string // an address, a CIDR range, "*"
	Operation  Operation
	Permission kmsg.ACLPermissionType // ALLOW or DENY
}

// Binding is one ACL.
type Binding struct {
	Pattern
	Entry
}

// Check returns INVALID_REQUEST, with the message of Kafka's controller, if the binding is malformed.
func (b Binding) Check() error {
	switch {
	case b.Type < kmsg.ACLResourceTypeTopic || b.Type > kmsg.ACLResourceTypeUser:
		return invalid("Invalid resourceType %s", b.Type)
	case b.Kind != kmsg.ACLResourcePatternTypeLiteral && b.Kind != kmsg.ACLResourcePatternTypePrefixed:
		return invalid("Invalid patternType %s", b.Kind)
	case b.Operation < kmsg.ACLOperationAll || b.Operation > kmsg.ACLOperationDescribeTokens:
		return invalid("Invalid operation %s", b.Operation)
	case b.Permission != kmsg.ACLPermissionTypeAllow && b.Permission != kmsg.ACLPermissionTypeDeny:
		return invalid("Invalid permissionType %s", b.Permission)
	case b.Name == "":
		return invalid("Resource name should not be empty")
	case b.Type == kmsg.ACLResourceTypeCluster && b.Name != clusterName:
		return invalid("The only valid name for the CLUSTER resource is %s", clusterName)
	case b.Host == "":
		return invalid("Host should not be empty")
	case !utf8.ValidString(b.Name) || !utf8.ValidString(b.Principal) || !utf8.ValidString(b.Host):
		return invalid("Resource, principal and host have to be UTF-8") // or they could not be stored
	}
	if kind, name, found := strings.Cut(b.Principal, ":"); !found || kind == "" || name == "" {
		return invalid("Could not parse principal from `%s`: it has to be of the form type:name", b.Principal)
	}
	return nil
}

func invalid(format string, args ...any) error {
	return protocol.Errorf(protocol.InvalidRequest, format, args...)
}

func (e Entry) compare(other Entry) int {
	return cmp.Or(strings.Compare(e.Principal, other.Principal), strings.Compare(e.Host, other.Host),
		cmp.Compare(e.Operation, other.Operation), cmp.Compare(e.Permission, other.Permission))
}
