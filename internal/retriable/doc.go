// Package retriable decides whether a failed Kafka request may succeed when it is repeated. Any package may
// import it.
//
// It does not decide whether repeating is safe. After a timeout or a lost connection the request may have
// taken effect, so a caller repeats only reads and idempotent writes.
//
// This package is not part of the supported API.
package retriable
