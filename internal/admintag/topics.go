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
