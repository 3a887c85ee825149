package common

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// The operations on a resource (KIP-430), as bits numbered by operation.
const (
	read            = 1 << acl.Read
	write           = 1 << acl.Write
	create          = 1 << acl.Create
	remove          = 1 << acl.Delete
	alter           = 1 << acl.Alter
	describe        = 1 << acl.Describe
	clusterAction   = 1 << acl.ClusterAction
	describeConfig  = 1 << acl.DescribeConfigs
	alterConfig     = 1 << acl.AlterConfigs
	idempotentWrite = 1 << acl.IdempotentWrite
)

// The operations that apply to each type of resource.
const (
	GroupOperations   = read | remove | describe | describeConfig | alterConfig
	TopicOperations   = read | write | create | remove | alter | describe | describeConfig | alterConfig
	ClusterOperations = create | alter | describe | clusterAction | describeConfig | alterConfig |
		idempotentWrite
)

// AuthorizedClusterOperations returns the bit set of the operations that client may perform on the cluster.
// The set is empty if the client may not describe the cluster.
func AuthorizedClusterOperations(env *request.Env, client request.Client) int32 {
	if !env.May(client, acl.Describe, acl.Cluster) {
		return 0
	}
	return env.Operations(client, ClusterOperations, acl.Cluster)
}

// AuthorizeRead returns None if client may read a topic, and the authorization error otherwise. If the topic
// does not exist, topic is nil and name is checked instead.
func AuthorizeRead(env *request.Env, client request.Client, topic *image.Topic, name string) protocol.Code {
	if topic != nil {
		name = topic.Name
	}
	if name == "" {
		return protocol.None // an unknown id
	}
	return env.Refusal(client, acl.Read, acl.Topic(name))
}
