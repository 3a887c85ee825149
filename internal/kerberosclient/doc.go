// Package kerberosclient lets the commands and the mirrors log in with Kerberos, without linking its library:
// cmd/extensions/kerberos fills the Slot.
//
// This package is not part of the supported API.
package kerberosclient
