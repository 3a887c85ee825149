// Package access declares the flags and help texts of chronik-server user, acl, role, tenant and quota.
// The operations are in internal/adminclient/access.
//
// A new password comes from a file, a prompt or standard input. It is never an argument, which every user of
// the machine could read.
//
// This package is not part of the supported API.
package access
