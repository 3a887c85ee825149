// Package metadatapb is the stored form of the cluster metadata: protobuf behind a version byte. Messages
// that brokers exchange about the metadata have the same form.
//
//	entry of the metadata log   | version 1 | protobuf Command ... |
//
//	snapshot file               | "CHRKMETA" | version u32 | length u64 | crc32c u32 | protobuf Snapshot ... |
//	                              8 bytes      big endian    of what follows the header, which has 24 bytes
//
//	to another broker           | version 1 | protobuf request, response or bootstrap status ... |
//
// An unknown version, kind of command or field is a decoding error. A replica that skipped what it does not
// understand would diverge from the others unnoticed.
//
// Some protobuf messages have other names than the Go code uses. Question and Outcome are a forwarded
// request and its response; forward.proto also has the bootstrap status. A Succession is the forced
// reconfiguration of an unclean recovery, and its heirs are the seed replicas. Founders are initial voters.
//
// The package does not interpret commands; actors/metadata/image does. It is imported by actors/metadata
// and the packages below it.
//
// This package is not part of the supported API.
package metadatapb

//go:generate sh generate.sh
