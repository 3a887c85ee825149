package coordinatorkit

import "unicode/utf16"

// PartitionOf returns the partition of an internal topic that owns a group id or transactional id. As in
// Kafka, this is the absolute value of the key's Java hash code modulo the partition count, where
// math.MinInt32 counts as 0.
func PartitionOf(key string, partitions int32) int32 {
	hash := javaHash(key)
	if hash == -1<<31 {
		return 0
	}
	return max(hash, -hash) % partitions
}

// javaHash is String.hashCode of Java, which goes over UTF-16 units.
func javaHash(text string) int32 {
	var hash int32
	for _, r := range text {
		if r < 0x10000 {
			hash = 31*hash + int32(r)
			continue
		}
		high, low := utf16.EncodeRune(r)
		hash = 31*(31*hash+int32(high)) + int32(low)
	}
	return hash
}
