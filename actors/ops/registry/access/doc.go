// Package access applies the broker's logins, ACLs and audit log to the REST API of the schema registry.
//
// A subject is the ACL resource acl.Subject, and the registry as a whole is the cluster. Credentials are
// checked by admin.Authenticator on every request, so a revoked password or ACL ends access at once.
//
// The package does not know which route needs which action; package rest does. It is imported by
// actors/broker.
//
// This package is not part of the supported API.
package access
