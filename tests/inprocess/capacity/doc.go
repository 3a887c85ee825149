// Package capacity fills each store of state that clients can grow. It compares the bytes that count towards
// limits.state_memory with the heap, and checks that a full node refuses more. The node runs in virtual time,
// and on a real disk, so that its files are not in the heap.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package capacity
