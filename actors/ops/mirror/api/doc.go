// Package api has the requests and responses about mirrors, which the HTTP listener takes and gives as JSON.
// It has no behaviour. The packages of actors/ops/mirror, the HTTP listener, the console and the command
// line import it.
//
// This package is not part of the supported API.
package api
