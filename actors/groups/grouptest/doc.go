// Package grouptest has what surrounds the state machine of a group, for its tests: topics, the log, and the
// lines of scripts.
//
// Only tests import it.
package grouptest
