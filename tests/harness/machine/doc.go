// Package machine boots User-Mode Linux and runs the calling test binary in it as the only program.
//
// Some tests need a resource that only root can create, such as a cgroup. Inside the guest the test is root,
// and its changes disappear with the guest. The host grants no privileges: the kernel is Debian's
// user-mode-linux, which runs as an unprivileged process. If the kernel is not installed, it is downloaded
// once into chronik/ in the user's cache directory.
//
// The test binary runs as the guest's init process. It sees its own files, a disk at /tmp and the loopback
// interface, but no other network. The guest has one CPU, and system calls take fifty times as long as on the
// host. TestMain must call Main with m.Run when Inside reports true.
//
// Only tests below tests/ import it. This package is not part of the supported API.
package machine
