package access

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/groups"
)

type groupCommands struct {
	List groups.List `cmd:""`
	Show groups.Show `cmd:""`
}

func TestADenialOnATopicCountsOnlyForGroupsThatItsUserMayRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const closed = "node-1:9094"
		topic := chroniktest.Topics(1, "orders")
		b := chroniktest.Start(t, topic, chroniktest.Configure(func(c *config.Config) {
			enforcing(c)
			c.Access.FirstUser = "eve:secret"
			c.Listeners = []config.Listener{{Name: "closed", Bind: closed, SASL: []string{config.ScramSHA256}}}
		}))
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		must := func(errs ...error) {
			t.Helper()
			if err := errors.Join(errs...); err != nil {
				t.Fatal(err)
			}
		}
		admin, sameID, orders := b.Client(t), kgo.ClientID("chronik"), kgo.ConsumeTopics("orders")
		says := terminal{t, admin}.says
		says("acl deny eve read orders -y", "!error")
		says("acl deny eve group foreign -y", "!error")
		must(admin.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr())
		for _, group := range []string{"foreign", "own"} {
			member := b.Client(t, sameID, orders, kgo.ConsumerGroup(group))
			must(member.PollFetches(ctx).Err(), member.CommitUncommittedOffsets(ctx))
			member.Close()
		}
		must(admin.ProduceSync(ctx, &kgo.Record{Topic: "orders"}).FirstErr())

		login := kgo.SASL(scram.Auth{User: "eve", Pass: "secret"}.AsSha256Mechanism())
		eve := b.Client(t, sameID, orders, kgo.SeedBrokers(closed), login)
		if err := eve.PollFetches(ctx).Err(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
			t.Fatalf("got %v, want a denial", err)
		}
		eve.Close()
		says("group show own", "deny READ on topic orders to User:eve")
		says("group show foreign", "orders", "!User:eve", "!error")
		says("group list foreign", "foreign", "!denied ACL")
		says("group list", "denied ACL")
	})
}
