// Package ldap tests logins through a real OpenLDAP server, with the Java client, kcat, franz-go, the
// commands, the console, the admin API and the schema registry. Each test has its own slapd and its own node.
//
// It runs only when CHRONIK_SLAPD names the program slapd. run.sh installs all that is needed, and is what
// make ldap runs:
//
//	tests/interop/ldap/run.sh -run Frozen
//
// This package is not part of the supported API.
package ldap
