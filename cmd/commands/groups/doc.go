// Package groups declares the flags and help texts of chronik-server group. The operations are in
// internal/adminclient/groups.
//
// This package is not part of the supported API.
package groups
