package access_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/protocol/job"
	"github.com/chronik-go/chronik/tests/harness/commandline"
)

func TestATenantGetsTrueAdviceFromTopicAndQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const closed = "node-1:9094"
		b := chroniktest.Start(t, chroniktest.Configure(func(c *config.Config) {
			c.Access.ACLs, c.Access.SuperUsers, c.Access.FirstUser = true, "User:ann", "ann:secret"
			c.Listeners = []config.Listener{{Name: "closed", Bind: closed, SASL: []string{config.ScramSHA256}}}
		}))
		ann := scram.Auth{User: "ann", Pass: "secret"}.AsSha256Mechanism()
		admin, member := []kgo.Opt{kgo.SeedBrokers(closed), kgo.SASL(ann)}, []kgo.Opt(nil)
		says := func(login []kgo.Opt, line, want, unwanted string) {
			t.Helper()
			var out strings.Builder
			err := commandline.Run(session.World{
				Context: t.Context(), Stdout: &out, Stderr: &out,
				Connect: func(more ...kgo.Opt) (*kgo.Client, error) {
					return b.Client(t, append(more, login...)...), nil
				},
			}, strings.Fields(line))
			if got := fmt.Sprint(&out, err); !strings.Contains(got, want) || strings.Contains(got, unwanted) {
				t.Errorf("%s: got %q, want %q without %q", line, got, want, unwanted)
			}
			time.Sleep(2 * time.Second)
		}
		const create = "queue create a-jobs --group a-workers --partitions 1"
		says(admin, "tenant set a --prefix a- --partitions 1 --member ANONYMOUS -y", "added", "error")
		says(admin, create, "does not fit beside its dead-letter topic dlq.a-jobs; make room", "not complete")
		says(admin, "tenant set a --partitions 2", "partitions 2", "error")
		says(admin, create, "a-jobs is a queue", "does not fit")
		says(member, "topic list", "a-jobs", "AUTHORIZATION_FAILED")
		says(member, "topic show a-jobs", "a-jobs", "AUTHORIZATION_FAILED")

		letter := &kgo.Record{Topic: "dlq.a-jobs", Value: []byte("job"), Headers: []kgo.RecordHeader{
			{Key: job.LetterTopic, Value: []byte("a-jobs")}, {Key: job.LetterGroup, Value: []byte("a-workers")},
			{Key: job.LetterPartition, Value: []byte("0")},
		}}
		if err := b.Client(t, admin...).ProduceSync(t.Context(), letter).FirstErr(); err != nil {
			t.Fatal(err)
		}
		says(member, "queue replay a-jobs", "the letters stay in dlq.a-jobs", "twice")
		says(admin, "tenant set a --admin ANONYMOUS -y", "added as admin", "error")
		says(member, "queue replay a-jobs", "1 job sent back", "stay")
	})
}
