// Package protocol implements the Kafka wire protocol: frames, request and response headers, the table of
// supported API versions, and Kafka's error codes. CodeOf is the one function that maps Go errors to these
// codes. The message types come from franz-go's kmsg, which is generated from Kafka's definitions. This
// package adds what kmsg leaves to its caller, above all the validation of untrusted input.
//
// # Frames
//
//	request   | length int32 | header | body |
//	response  | length int32 | header | body |
//
// FrameSize checks a length before memory is allocated, and ParseRequest checks a whole frame before it is
// decoded. That is necessary because kmsg allocates arrays by their declared count, limited only by the bytes
// left, so three megabytes could claim 100 MB of structures, and because it loops over as many tagged fields
// as a frame declares, up to four billion. The check walks along the request's schema and allocates nothing.
//
// # What it does not do
//
// The package uses no socket, actor, clock or logger, and has no mutable state. Record batches are in package
// batch. Any package may import protocol, and protocol imports no other package of Chronik.
//
// Only the error codes and the errors that docs/use/embedding.md lists are part of the supported API.
package protocol
