// Package serveronly connects the broker to the features whose libraries only chronik-server links: Kerberos,
// LDAP, encrypted buckets and Azure Blob Storage. A program that embeds the broker thereby stays small.
//
// The package that needs a feature declares a Slot for it. A package below cmd/extensions fills the slot
// when it is initialised, as a driver registers with database/sql, and cmd/chronik-server imports all of
// those.
//
// This package is not part of the supported API.
package serveronly
