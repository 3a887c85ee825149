// Package tenants measures how much of its throughput a tenant keeps while its neighbour floods the same
// node. make bench-tenants runs the benchmark. It prints its figures beside the goal, and does not fail on
// them.
//
// This package is not part of the supported API.
package tenants
