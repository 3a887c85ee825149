// Package records reads and writes the records of the topic __consumer_offsets. The format is Kafka's own, so
// tools that read the topic work.
//
//	key      | version int16 0 or 1 | group | topic | partition |   value: an offset, versions 0 to 4
//	         | version int16 2      | group |                       value: a classic group and its members
//	         | version int16 3      | group |                       value: epoch of a consumer group
//	         | version int16 4      | group |                       value: the topics that it reads
//	         | version int16 5      | group | member |              value: metadata of a member
//	         | version int16 6      | group |                       value: epoch of the target assignment
//	         | version int16 7      | group | member |              value: target assignment of a member
//	         | version int16 8      | group | member |              value: current assignment of a member
//	         | version int16 16     | group | expression |          value: topics that it matches
//	value    null: a tombstone
//
// Kinds 3 to 8 and 16 belong to consumer groups (KIP-848). Share groups (share.go) use 10 to 15, and streams
// groups (streams.go) use 17 and 19 to 23. All their values are flexible (KIP-482) and have version 0.
//
// Keys of other versions are ignored. The package is pure and does not know what the records are used for.
// Imported by the packages below actors/coordinator/groups.
//
// This package is not part of the supported API.
package records
