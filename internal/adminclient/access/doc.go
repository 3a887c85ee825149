// Package access has the admin operations for SCRAM users, ACLs, roles, tenants and client quotas. A Purpose
// translates an intent such as "ann may read orders" into the ACLs that it needs. Roles and Explain are
// extensions of Chronik, carried in tagged fields of Kafka's ACL requests.
//
// A new password is sent to the cluster only salted and hashed (KIP-554). The command line and the console
// import the package.
//
// This package is not part of the supported API.
package access
