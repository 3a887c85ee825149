// Package ldap is the LDAP client of chronik-server, and fills login.LDAP. It finds a user's entry, checks
// the password with a simple bind, and reads the groups. Failover, limits and the cache are in actors/login.
//
// Each request has a TLS connection of its own, so that no bind outlasts it and no firewall drops an idle
// one. Referrals and aliases are not followed.
//
// Only cmd/chronik-server imports it. This package is not part of the supported API.
package ldap
