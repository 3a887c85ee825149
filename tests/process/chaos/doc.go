// Package chaos tests the commands dev and chaos as a user runs them. The program under test is the test
// binary itself, so the suite needs only Go. tests/interop/chaos has programs in other languages.
//
// This package is not part of the supported API.
package chaos
