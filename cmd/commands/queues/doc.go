// Package queues has the command queue, whose operations are in internal/adminclient/queues.
//
// This package is not part of the supported API.
package queues
