// Package tlsfiles lists the certificate files that a configuration uses, and what each is checked against.
//
// A starting node and config check both take the files from here, so that they come to the same result. The
// package reads no file. It is imported by actors/broker, internal/adminclient and cmd.
//
// This package is not part of the supported API.
package tlsfiles
