// Package relay is a proxy of package internal/chaos/relay that ends with its test. A test can point it to
// another server, as an operator does with a name or a load balancer, and let it delay the bytes as a long
// line does.
//
// Only tests below tests/ import it. This package is not part of the supported API.
package relay
