// Package groups declares the flags and help texts of chronik-server group. The operations are in
// actors/adminclient/groups.
//
// This package is not part of the supported API.
package groups
