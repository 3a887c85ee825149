package topics

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// offsetsTimeout is how long offsets may take before the topics are checked for an unfinished restore.
const offsetsTimeout = 2 * time.Second

// listOffsets asks for the ends and starts of topics. A topic that is being restored refuses that like one
// whose leader is changing, and the client would ask again for half a minute. So after a slow answer it looks
// for such topics, and leaves them out.
func (l *sample) listOffsets(ctx context.Context, client *kadm.Client, names []string) (err error) {
	prompt, cancel := context.WithTimeout(ctx, offsetsTimeout)
	defer cancel()
	if l.ends, err = client.ListEndOffsets(prompt, names...); prompt.Err() != nil {
		l.ends, l.restoring = nil, restoringAmong(ctx, client, names)
		if names = slices.DeleteFunc(names, func(name string) bool { return l.restoring[name] }); len(names) == 0 {
			return nil
		}
		l.ends, err = client.ListEndOffsets(ctx, names...)
	}
	if !l.usable(err) {
		return err
	}
	if l.starts, err = client.ListStartOffsets(ctx, names...); !l.usable(err) {
		return err
	}
	return nil
}

func restoringAmong(ctx context.Context, client *kadm.Client, names []string) map[string]bool {
	described, _ := client.DescribeTopicConfigs(ctx, names...) // a topic that is not described is waited for
	restoring := map[string]bool{}
	for _, topic := range described {
		restoring[topic.Name] = slices.ContainsFunc(topic.Configs, func(c kadm.Config) bool {
			return c.Key == kafkaconfig.RestorePending
		})
	}
	return restoring
}
