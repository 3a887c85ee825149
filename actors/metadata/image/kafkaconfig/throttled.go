package kafkaconfig

import (
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Throttled reports whether LeaderThrottled or FollowerThrottled of a topic names a replica.
func Throttled(topic *image.Topic, name string, partition, broker int32) bool {
	value := topic.Configs[name]
	if value == "" {
		return false
	}
	replica := strconv.Itoa(int(partition)) + ":" + strconv.Itoa(int(broker))
	return slices.ContainsFunc(Elements(value), func(one string) bool { return one == "*" || one == replica })
}
