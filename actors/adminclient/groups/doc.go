// Package groups has the admin operations that list, describe and delete groups and reset their offsets, on
// any Kafka cluster. It handles classic, consumer (KIP-848), share (KIP-932) and streams (KIP-1071) groups,
// and reports lag both in records and as the age of the next unread record. The command line, the console and
// the operations on topics import the package.
//
// The lag of a group covers every partition of each topic that the group has offsets in, subscribes to or is
// assigned. It counts from the committed offset, or from the log start if there is none or the log start is
// larger. An unknown lag is never reported as 0. Package actors/ops/exporter applies the same rule to the
// metrics.
//
// This package is not part of the supported API.
package groups
