// Package namerule has the rules with which Kafka maps the name in a credential to a user: patterns and
// replacements that behave as Java's do, and the syntax of sasl.kerberos.principal.to.local.rules. Package
// certs has the syntax for certificates.
//
// This package is not part of the supported API.
package namerule
