// Package schedule turns a seed into a sequence of faults, and shortens a sequence that makes a test fail. It
// decides when a fault comes and which one; package chroniktest and the command chaos carry the faults out.
//
// Each choice is a hash of the seed, the number of the step and a label. So a step chooses the same when
// other steps are left out, which Shrink relies on, and a new kind of fault changes no schedule that excludes
// it. The labels are therefore a released interface: another label gives every seed another meaning.
//
// The package waits only on channels and timers, so it works in virtual time too. It is not part of the
// supported API.
package schedule
