package manual

import (
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

func TestClients(t *testing.T) {
	t.Parallel()
	for _, language := range []string{"Java", "Python", "Node.js", "Go"} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			b := startBroker(t, freeAddress(t))
			b.follow(b.recipe("clients.md", "Create the topic"))
			section := b.recipe("clients.md", language)
			last := len(section.commands) - 1
			consume := section.commands[last]
			if !consume.interrupted || len(consume.output) == 0 {
				t.Fatalf("the last command, %q, is no consumer that prints records until Ctrl-C", consume.line)
			}
			section.commands = section.commands[:last]
			b.follow(section)

			admin := kadm.NewClient(b.client())
			consumer := b.start(consume.line)
			b.await("the consumer's commit", func() bool {
				return consumer.ended() || committedInAnnsPartition(b, admin) == int64(len(consume.output))
			})
			if consumer.ended() {
				t.Fatalf("the consumer has ended by itself: %v\n%s", consumer.err, consumer.report())
			}
			consumer.signal(syscall.SIGINT)
			b.await("the consumer's end", consumer.ended)
			b.expect(consume, readFile(consumer.stdout))

			groups, err := admin.DescribeGroups(b.context(), "bar")
			if err != nil || groups["bar"].State != "Empty" {
				t.Errorf("the consumer has not left its group: %+v, %v", groups, err)
			}
		})
	}
}

// committedInAnnsPartition returns the group's offset in the partition that Java's partitioner chooses for the
// key ann. The producers of all languages have to choose it.
func committedInAnnsPartition(b *broker, admin *kadm.Client) int64 {
	offsets, _ := admin.FetchOffsets(b.context(), "bar") // After an error the caller asks again.
	offset, _ := offsets.Lookup("drinks", 2)
	return offset.At
}
