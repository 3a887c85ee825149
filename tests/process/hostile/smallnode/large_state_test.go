package smallnode

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// A program takes a new group id for each run, and reads a topic with many partitions.
func TestGroupsOfWideTopicsFitInMemory(t *testing.T) {
	const container, partitions, refusals = 256 << 20, 1000, 200
	topics := []string{floodTopic}
	for kind, join := range map[string]func(s *clients.Socket, group string) (int, int, error){
		"consumer": func(s *clients.Socket, group string) (int, int, error) {
			return ask(s, &kmsg.ConsumerGroupHeartbeatRequest{
				Version: 1, Group: group, MemberID: group, RebalanceTimeoutMillis: 60_000, SubscribedTopicNames: topics,
				Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
			}, func(r *kmsg.ConsumerGroupHeartbeatResponse) (int, int, error) {
				accepted, refused, err := tally(protocol.GroupMaxSizeReached, r.ErrorCode)
				return accepted, refused, checkMessage(refused, r.ErrorMessage, err)
			})
		},
		"share": func(s *clients.Socket, group string) (int, int, error) {
			return ask(s, &kmsg.ShareGroupHeartbeatRequest{
				Version: 1, GroupID: group, MemberID: group, SubscribedTopicNames: topics,
			}, func(r *kmsg.ShareGroupHeartbeatResponse) (int, int, error) {
				accepted, refused, err := tally(protocol.GroupMaxSizeReached, r.ErrorCode)
				return accepted, refused, checkMessage(refused, r.ErrorMessage, err)
			})
		},
	} {
		t.Run(kind, func(t *testing.T) {
			v, _ := startSmall(t, t.TempDir(), fmt.Sprint("CHRONIK_MEMORY_LIMIT=", container/10*6),
				"CHRONIK_GROUPS_INITIAL_REBALANCE_DELAY=0s", "GOGC=")
			v.createTopic(floodTopic, partitions, "1048588")
			v.createTopic(othersTopic, 1, "1048588")
			v.useAsNewClient("early")
			s, groups := v.dial(), 0
			defer func() { _ = s.Close() }() // The node stops next.
			for number, refused := 0, 0; refused < refusals && v.statusBytes("RssAnon:") <= container; number++ {
				more, fewer, err := join(s, fmt.Sprint("report-", number))
				must(t, err)
				if groups, refused = groups+more, refused+fewer; more == 0 {
					time.Sleep(20 * time.Millisecond) // The node catches up, and may take further groups.
				}
			}
			used := v.statusBytes("RssAnon:")
			if t.Logf("%d groups take %d MiB", groups, used>>20); groups == 0 || used == 0 || used > container {
				t.Errorf("want some groups on a running node within %d MiB", container>>20)
			}
			v.useAsNewClient("early")
		})
	}
}
