// Package groups has the admin operations that list, describe and delete groups and reset their offsets, on
// any Kafka cluster. It handles classic groups, consumer groups (KIP-848) and share groups (KIP-932), and
// reports lag both in records and as the age of the next unread record. The command line and the console
// import the package.
//
// This package is not part of the supported API.
package groups
