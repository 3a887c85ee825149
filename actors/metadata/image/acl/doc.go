// Package acl checks permissions by access control lists, with the rules of Kafka (KIP-11, KIP-290).
//
// An ACL is a Binding: a Pattern of resources, and an Entry that allows or denies an operation to a principal
// on a host. As in Kafka's StandardAuthorizer, these apply to a question:
//
//	patterns    the name itself, "*", and every prefix of the name that is PREFIXED
//	principals  that of the client, "User:*", and "Group:NAME" for its stored and its claimed groups
//	hosts       the address of the client in any spelling, CIDR ranges with it (KIP-1276), and "*"
//	operations  the one asked for, and ALL; READ, WRITE, DELETE and ALTER include DESCRIBE, and ALTER_CONFIGS
//	            includes DESCRIBE_CONFIGS
//
// One DENY outweighs every ALLOW. Without either the answer is no, except for a resource that has no ACL at
// all: there the broker's configuration decides.
//
// A stored ACL that fails Binding.CheckUsable matches no client, as in Kafka, but its resource has an ACL.
// Applying such a DENY to all hosts instead would let an upgrade lock out every client and administrator.
//
// A Set indexes its ACLs by resource, principal and host, and caches its decisions.
//
// It does not authenticate clients: principals and hosts are strings that actors/conn supplies. Any package
// above storage may import it.
package acl
