package format

import (
	"encoding/base64"
	"errors"
	"strings"
)

// topicIDEncoding is how Kafka writes a UUID: 22 letters of URL-safe base64.
var topicIDEncoding = base64.RawURLEncoding.Strict()

// TopicIDText returns a topic id as Kafka writes it.
func TopicIDText(id [16]byte) string { return topicIDEncoding.EncodeToString(id[:]) }

var errMetadataFile = errors.New("not a partition.metadata file of version 0")

// EncodeMetadata returns the content of Kafka's partition.metadata file, version 0.
func EncodeMetadata(topicID [16]byte) []byte {
	return []byte("version: 0\ntopic_id: " + TopicIDText(topicID) + "\n")
}

// ParseMetadata reads what EncodeMetadata or Kafka writes.
func ParseMetadata(text []byte) (topicID [16]byte, err error) {
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	if len(lines) != 2 || lines[0] != "version: 0" {
		return topicID, errMetadataFile
	}
	encoded, ok := strings.CutPrefix(lines[1], "topic_id: ")
	if !ok || len(encoded) != topicIDEncoding.EncodedLen(len(topicID)) {
		return topicID, errMetadataFile
	}
	decoded, err := topicIDEncoding.DecodeString(encoded)
	if err != nil || len(decoded) != len(topicID) {
		return topicID, errMetadataFile
	}
	copy(topicID[:], decoded)
	return topicID, nil
}
