// Package oidcmock is an OpenID provider in memory, which tests can make misbehave. It needs no socket, so it
// works in virtual time. The browser tests in tests/interop/console use a real provider instead.
//
// Imported by tests only. This package is not part of the supported API.
package oidcmock
