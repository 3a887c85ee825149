// Package logcheck is the checker that the simulation, the chaos, the power-loss and the process suites
// share. A record is promised once a producer has its acknowledgement, or a consumer has read it. These rules
// hold for promised records:
//
//  1. An offset has the same record on all replicas, and for all time.
//  2. What an intact majority holds survives.
//  3. Any other loss is reported before a leader serves.
//
// A test that damages no disk calls only Promise and Compare, so that every record has to survive. One that
// does calls Endanger for the offsets that no intact majority holds any more, Reported when the cluster names
// a loss, and Compare for each new leader.
//
// Compare also checks that the records of each writer are in order, and that none is stored twice. The
// package knows neither clients nor clocks, and any goroutine may use a Checker.
//
// Only tests import it. This package is not part of the supported API.
package logcheck
