package admintag

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// validateDeletionTag is a tagged field of a DeleteTopics request without topics. It has names, separated by
// commas, for which the response says what their deletion would meet. A broker that ignores the tag deletes
// nothing, and answers without results.
const validateDeletionTag = tag + 9

// ValidateDeletion returns a request that only validates the deletion of topics.
func ValidateDeletion(names []string) *kmsg.DeleteTopicsRequest {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.UnknownTags.Set(validateDeletionTag, []byte(strings.Join(names, ",")))
	return request
}

// ValidatedDeletion returns up to limit+1 topics of a request from ValidateDeletion, and nil for any other.
func ValidatedDeletion(request *kmsg.DeleteTopicsRequest, limit int) (names []string) {
	request.UnknownTags.Each(func(number uint32, value []byte) {
		if number == validateDeletionTag {
			names = strings.SplitN(string(value), ",", limit+1)
		}
	})
	return names
}

// SizesTag on a partition of a ListOffsets request adds Sizes to its answer, if it has tiered storage.
const SizesTag JSONTag = tag + 16

// Sizes are the bytes of a partition with tiered storage.
type Sizes struct {
	Remote int64 `json:"remote"` // in the bucket
	Total  int64 `json:"total"`  // on the leader's disk or in the bucket; a segment that both have counts once
}
