// Package certs rotates the TLS certificates of a running node under load, and checks that no client is
// affected. The flag -exchanges sets the number of rotations.
//
// This package is not part of the supported API.
package certs
