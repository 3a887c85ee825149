// Package declarative checks what tools such as Terraform, Ansible and Strimzi rely on: a topic's own configs
// are those that were set, a change can be read back at any node, and old clients can list the ACLs. The
// tests run in virtual time. Nothing imports this package.
//
// This package is not part of the supported API.
package declarative
