// Package offsets holds the offsets that a group has committed, and those that open transactions are about to
// commit. It is pure and does not decide whether an offset may be committed or removed. Imported by
// actors/coordinator/groups/groupactor and coordinator.
//
// This package is not part of the supported API.
package offsets
