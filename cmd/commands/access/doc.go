// Package access manages who may use a cluster: users with passwords (SCRAM), permissions (ACLs) and quotas.
//
//	users.go, password.go   user list, set, delete
//	purpose.go              what people mean by "read orders", and the ACLs that it takes
//	rule.go, lines.go       one ACL, in Kafka's terms and in words
//	acls.go, remove.go      acl list, allow, deny, remove
//	explain.go, roles.go    acl explain; role list, add, remove
//	tagged.go               how these two travel in Kafka's requests
//	principal.go            users and groups as they are typed
//	quotas.go, entity.go    quota list, set, delete
//
// A new password is never taken from the command line, where everybody on the machine can read it, and goes
// to the cluster only salted and hashed.
package access
