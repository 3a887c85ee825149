// Package crash kills the real server under load and checks that no acknowledged record is lost. After each
// restart every acknowledged record has to be there: at its offset, with the same bytes, in the order of its
// producer, and exactly once if the producer is idempotent.
//
// Package tests/seeded/powerloss covers power loss, which also discards data that was written but not
// fsynced.
//
// The tests run in parallel, and kill the server 50 times under load and 8 times during compaction. With
// CHRONIK_SOAK=30m, each test continues for at least 30 minutes.
//
// This package is not part of the supported API.
package crash
