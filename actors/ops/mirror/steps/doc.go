// Package steps lets the actors of mirrors write work of many requests as a list of steps. A step starts its
// requests and returns; their responses come back to the actor as a kafkaclient.Continuation, which it calls.
// So a step never blocks, every wait has a deadline, and the work runs in the deterministic simulation.
//
// It is imported by the packages of actors/ops/mirror. This package is not part of the supported API.
package steps
