// Package batch reads, validates and builds Kafka record batches of format v2, the unit that producers send,
// logs store and consumers receive. A Batch is a view of the bytes in which it arrived. Getters read single
// header fields, the base offset and the leader epoch are written in place, and records are decompressed only
// on demand.
//
//	 0  base offset           int64    stamped by the leader
//	 8  length                int32    of the rest
//	12  leader epoch          int32    stamped by the leader
//	16  magic                 int8     2
//	17  CRC-32C               uint32   of everything from 21 to the end
//	21  attributes            int16    bits 0-2 codec, 3 log append time, 4 transactional,
//	                                  5 control, 6 delete horizon
//	23  last offset delta     int32
//	27  base timestamp        int64    milliseconds
//	35  max timestamp         int64
//	43  producer id           int64    -1: none
//	51  producer epoch        int16
//	53  base sequence         int32
//	57  record count          int32
//	61  records               compressed as one block if the codec says so
//
// A record is
//
//	length varint | attributes int8 | timestamp delta varlong | offset delta varint |
//	key length varint, -1 null | key | value length varint, -1 null | value |
//	header count varint | { key length varint | key | value length varint, -1 null | value } ... |
//
// # Memory
//
// Everything that looks inside a batch uses one reader (stream.go). It decompresses through a small window,
// and holds a larger record only for a caller that needs its contents. All readers of a process take their
// memory from one budget (memory.go), so neither one batch nor many can exhaust a node.
//
// # What it does not do
//
// The package has no partition state, so the partition checks the order of sequence numbers. Messages of
// formats v0 and v1, which other clusters may still hold, can only be converted (ToV2). The package imports
// protocol, internal/liveness and the compression libraries, and any package above protocol may import it.
//
// This package is not part of the supported API.
package batch
