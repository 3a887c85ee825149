// Package disk runs the real server on a full disk, and on data directories that it has to refuse.
//
// The full disk is a small file system that the test mounts; the test is skipped if it lacks the permission.
// The node must reject produce requests early with a clear error, keep serving all other requests, and
// restart after a kill. Once space is free, it must accept records again without a restart.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package disk
