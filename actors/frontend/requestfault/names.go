package requestfault

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// Names are compared without their letter case, underscores and hyphens, since Kafka writes one name in
// several ways: LIST_OFFSETS and ListOffsets.

func normalize(name string) string {
	return strings.ToLower(strings.NewReplacer("_", "", "-", "").Replace(name))
}

// ParseAction returns the action with a name such as drop-response.
func ParseAction(text string) (Action, error) {
	for _, action := range actions {
		if normalize(string(action)) == normalize(text) {
			return action, nil
		}
	}
	return "", fmt.Errorf("the action %q is none of %v", text, actions)
}

// ParseKey returns the API with a name such as Produce, or with a number.
func ParseKey(text string) (kmsg.Key, error) {
	if number, err := strconv.ParseInt(text, 10, 16); err == nil {
		return kmsg.Key(number), nil
	}
	if normalize(text) == "alterpartitionreassignments" { // kmsg has another name for it.
		return kmsg.AlterPartitionAssignments, nil
	}
	for key := range kmsg.Key(kmsg.MaxKey + 1) {
		if key.Request() != nil && normalize(key.Name()) == normalize(text) {
			return key, nil
		}
	}
	return 0, fmt.Errorf("%q is neither the name nor the key of a Kafka API, such as Produce or 0", text)
}

// ParseCode returns the error code with a name such as NOT_LEADER_OR_FOLLOWER, or with a number. A number
// need not be a code that Kafka has.
func ParseCode(text string) (protocol.Code, error) {
	if number, err := strconv.ParseInt(strings.TrimPrefix(text, "CODE_"), 10, 16); err == nil {
		return protocol.Code(number), nil
	}
	if normalize(text) == "notleaderforpartition" { // librdkafka and franz-go keep this former name.
		return protocol.NotLeaderOrFollower, nil
	}
	for code := protocol.UnknownServerError; code <= protocol.ControllerIDNotRegistered; code++ {
		if normalize(code.String()) == normalize(text) {
			return code, nil
		}
	}
	return 0, fmt.Errorf("%q is neither the name nor the number of a Kafka error code, such as "+
		"REQUEST_TIMED_OUT or 7", text)
}
