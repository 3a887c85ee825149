// Package idle gives a benchmark's helper process idle scheduling priority, so that it runs only when no
// other process is runnable. In production that load would come from other machines, so it must not add to
// the server's measured latency. Tests do not use the package, because such a process starves on a busy
// machine.
//
// Only benchmarks below tests/ import it. This package is not part of the supported API.
package idle
