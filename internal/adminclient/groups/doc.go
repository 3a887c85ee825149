// Package groups has the admin operations that list, describe and delete groups and reset their offsets, on
// any Kafka cluster. It handles classic, consumer (KIP-848), share (KIP-932) and streams (KIP-1071) groups,
// and reports lag both in offsets and as the age of the next unread record. The command line, the console and
// the operations on topics import the package.
//
// The lag of a group covers every partition of each topic that the group has offsets in, subscribes to or is
// assigned. It counts from the committed offset, or from the log start if there is none or the log start is
// larger. An unknown lag is never reported as 0. Package actors/ops/exporter applies the same rule to the
// metrics. Transaction markers and aborted records count as offsets, but have no age.
//
// # Why a group does not advance
//
// observations.go collects evidence with the user's own permissions: open transactions through the Kafka
// protocol, and the rest through the queries of package internal/evidence. The files diagnosis*.go are pure,
// and turn it into the reasons that the command line and the console show. A missing answer never counts as
// evidence, and is listed in Group.Unchecked.
//
// A Fetch request names no group, so fetches are attributed to members by client id and host. Consumers of
// different groups that share both can be mistaken for each other.
//
// This package is not part of the supported API.
package groups
