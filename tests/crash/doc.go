// Package crash kills the real server under load and checks that no acknowledged record is lost. After each
// restart every acknowledged record has to be there: at its offset, with the same bytes, in the order of its
// producer, and exactly once if the producer is idempotent.
//
// tests/powerloss tests the loss of power, which also loses data that was written but not synced.
//
// The tests run side by side and kill the server 50 times under load and 8 times during compaction. With
// CHRONIK_SOAK=30m each goes on for at least that long.
package crash
