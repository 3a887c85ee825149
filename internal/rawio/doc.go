// Package rawio makes the system calls of the data path in ways that let Go's monitor thread (sysmon) sleep.
//
// The runtime does not know whether an ordinary system call blocks. So such a call wakes the monitor thread,
// which takes the processor from it if it lasts, and then looks again every 20 µs for some milliseconds. A
// broker that fsyncs all the time would keep that thread busy for good. Here the caller says which kind of
// call it makes:
//
//	the call                             made by                       the runtime
//	never blocks, like that of a socket  Read, Writev and Wrap's Conn  is not told
//	blocks, like an fsync                Blocking                      passes the processor on at once
//
// On other systems than Linux, all calls are ordinary ones.
//
// This package is not part of the supported API.
package rawio
