// Package tenants checks that a cluster holds tenants to their limits, with real clients in virtual time.
// Package rights checks who may use a tenant's names. Nothing imports this package.
//
// This package is not part of the supported API.
package tenants
