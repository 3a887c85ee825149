package backup

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/topics"
	described "github.com/chronik-go/chronik/internal/adminclient/topics"
	"github.com/chronik-go/chronik/internal/show"
)

func TestTheSizeOfATieredTopicIncludesTheBucket(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 3)
		c.create("cold", 1, tiered, "local.retention.ms=1", "segment.ms=1")
		c.create("warm", 1, tiered)
		c.create("plain", 1)
		c.write("plain", 0, 0, 10)
		c.upload("warm", 0, 0, 10)
		c.upload("cold", 0, 0, 100)
		time.Sleep(time.Minute)
		listed := map[string]described.Summary{}
		all := *result[[]described.Summary](c, &topics.List{By: "size"})
		for _, topic := range all {
			listed[topic.Name] = topic
		}
		cold, warm, plain := listed["cold"], listed["warm"], listed["plain"]
		if *cold.Bytes >= *cold.RemoteBytes || *cold.TotalBytes != *cold.RemoteBytes || all[0].Name != "cold" {
			t.Errorf("cold has %d bytes, %d in the bucket and %d in all", *cold.Bytes, *cold.RemoteBytes, *cold.TotalBytes)
		}
		if *warm.RemoteBytes == 0 || *warm.TotalBytes != *warm.Bytes {
			t.Errorf("warm has %d bytes, %d in the bucket and %d in all", *warm.Bytes, *warm.RemoteBytes, *warm.TotalBytes)
		}
		if plain.RemoteBytes != nil || *plain.TotalBytes != *plain.Bytes {
			t.Errorf("got %+v without tiered storage", plain)
		}
		text, err := c.run(&topics.Show{Topics: []string{"cold"}}, false, nil)
		c.must(err)
		says(t, text, show.Bytes(*cold.RemoteBytes)+" in the bucket")
	})
}
