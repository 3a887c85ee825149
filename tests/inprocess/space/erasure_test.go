package space

import (
	"bytes"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

func (n *node) holders(value []byte) (names []string) {
	n.must(sharedlogtest.EachFile(n.Disk, "/data", func(name string, data []byte) {
		if bytes.Contains(data, value) {
			names = append(names, name)
		}
	}))
	return names
}

func (c *cluster) put(key string, value []byte) {
	c.must(c.client.ProduceSync(c.ctx, &kgo.Record{Topic: "short", Key: []byte(key), Value: value}).FirstErr())
	c.ends["short"]++
}

// compactAway returns once compaction has removed the key "customer".
func compactAway(c *cluster) {
	for key, value := range map[string]string{
		"cleanup.policy": "compact", "segment.ms": "1000", "max.compaction.lag.ms": "1000",
	} {
		c.must(topics.Configure(c.ctx, c.client, "short", key, value))
	}
	c.put("customer", nil)
	c.within(2*time.Minute, "the value is compacted", func() bool {
		c.put("other", []byte("x"))
		reader := c.newClient(kgo.ConsumeTopics("short"))
		defer reader.Close()
		records := reader.PollRecords(c.ctx, 1).Records()
		return len(records) > 0 && records[0].Offset > 0
	})
}

func TestErasedRecordsLeaveTheDisk(t *testing.T) {
	const deadline = 10 * time.Second
	secret := []byte("private-value-of-a-customer")
	test := func(name string, remove func(*cluster)) {
		t.Run(name, func(t *testing.T) {
			soon := func(s *config.Storage) { s.EraseAfter = deadline }
			run(t, []int64{largeDisk}, soon, func(t *testing.T, c *cluster) {
				c.create("short", year)
				c.create("long", year)
				c.must(c.produce(60, large, "long"))
				c.put("customer", secret)
				if c.must(c.produce(120, large, "long")); len(c.nodes[0].holders(secret)) == 0 {
					t.Fatal("the value is not on the disk as it was sent")
				}
				remove(c)
				for range 10 {
					c.must(c.produce(3, large, "long"))
					time.Sleep(deadline / 10)
				}
				if names := c.nodes[0].holders(secret); len(names) > 0 {
					t.Errorf("the value is still in %v", names)
				}
				c.checkRecords("long", large)
			})
		})
	}
	test("compaction", compactAway)
	for name, remove := range deletions {
		test(name, remove)
	}
}
