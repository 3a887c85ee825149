// Package linktest compares the calls between nodes with the bytes that released versions exchange. Only
// tests import it.
//
// This package is not part of the supported API.
package linktest
