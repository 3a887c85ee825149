// Package relay is a TCP proxy on loopback. A test can point it to another server, as an operator does with a
// name or a load balancer, and let it delay the bytes as a long line does. Unlike package wire it needs no
// privileges, and the delay does not limit the rate, because no TCP window spans it.
//
// Only tests below tests/ import it. This package is not part of the supported API.
package relay
