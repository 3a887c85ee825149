// Package jobs is the load on a work queue, without a client. It makes the jobs, runs the workers, checks
// that each job arrives once, not early and in order, and measures the time. Only tests/bench/load and
// tests/bench/nats import it, so that both systems get the same jobs and the same checks.
//
// This package is not part of the supported API.
package jobs
