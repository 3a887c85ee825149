// Package acl authorizes requests by access control lists, with the rules of Kafka (KIP-11, KIP-290).
//
// An ACL is a Binding: a Pattern of resources, and an Entry that allows or denies an operation to a principal
// on a host. As in Kafka's StandardAuthorizer, an ACL applies to a request if it matches in all of these:
//
//	patterns    the name itself, "*", and every prefix of the name that is PREFIXED
//	principals  that of the client, "User:*", and "Group:NAME" for its stored and its claimed groups
//	hosts       the address of the client in any spelling, CIDR ranges with it (KIP-1276), and "*"
//	operations  the requested one, and ALL; READ, WRITE, DELETE and ALTER include DESCRIBE, and ALTER_CONFIGS
//	            includes DESCRIBE_CONFIGS
//
// One DENY outweighs every ALLOW. If neither applies, access is denied. Only for a resource that has no ACL
// at all, the broker's configuration decides.
//
// A tenant counts as ALLOWs for its members and admins on all its resources: see tenants.go.
//
// A stored ACL that fails Binding.CheckUsable matches no client, as in Kafka, but its resource has an ACL.
// Applying such a DENY to all hosts instead would let an upgrade lock out every client and administrator.
//
// A subject of the schema registry is a topic resource whose name begins with SubjectPrefix.
//
// A Set indexes its ACLs by resource, principal and host, and caches its decisions.
//
// The package does not authenticate clients: actors/frontend/conn supplies principals and hosts as strings.
// Any package above storage may import it.
//
// This package is not part of the supported API.
package acl
