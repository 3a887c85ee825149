// Package wire connects network namespaces with links that a test can delay, make lossy or cut, separately in
// each direction. A host is a namespace with one TUN device. A switch in the test process reads the packets
// from each device and forwards, delays or drops them. The kernel's netem could do the same, but many kernels
// that run the tests are built without it.
//
// The package needs root (CAP_SYS_ADMIN and CAP_NET_ADMIN) and /dev/net/tun. It runs no external command and
// changes nothing outside its namespaces, which disappear when the process exits for any reason.
//
// Host 0 is for the test itself: Dial opens its connections. Only tests below tests/ import it.
//
// This package is not part of the supported API.
package wire
