// Package embedding tests the client actors of actors/broker as an application uses them: each node runs in
// its own protoactor system, on an in-memory network and disk, in virtual time.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package embedding
