package records

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alecthomas/kong"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

// slowLines is an input with one line a second.
type slowLines struct{}

func (slowLines) Read(into []byte) (int, error) {
	time.Sleep(time.Second)
	return copy(into, "line\n"), nil
}

func TestCommandsEndWhenTheirLoginIsRevoked(t *testing.T) {
	for _, line := range [][]string{{"read", "orders", "-f"}, {"read", "orders", "-f", "-g", "g"}, {"write", "orders"}} {
		synctest.Test(t, func(t *testing.T) {
			const address = "node-1:9094"
			b := chroniktest.Start(t, chroniktest.Topics(1, "orders"), chroniktest.Configure(func(c *config.Config) {
				c.Access.FirstUser, c.Access.DisconnectRevoked = "ann:secret", true
				c.Listeners = []config.Listener{{Name: "safe", Bind: address, SASL: []string{config.ScramSHA256}}}
			}))
			parsed, err := kong.Must(&struct {
				Read  Read  `cmd:""`
				Write Write `cmd:""`
			}{}).Parse(line)
			if err != nil {
				t.Fatal(err)
			}
			ctx, admin, start := bounded(t), kadm.NewClient(b.Client(t)), time.Now()
			time.AfterFunc(10*time.Second, func() {
				if _, err := admin.AlterUserSCRAMs(ctx, []kadm.DeleteSCRAM{{User: "ann", Mechanism: kadm.ScramSha256}}, nil); err != nil {
					t.Error(err)
				}
			})
			login := kgo.SASL(scram.Auth{User: "ann", Pass: "secret"}.AsSha256Mechanism())
			err = session.Run(session.World{
				Context: ctx, Stdin: slowLines{}, Stdout: io.Discard, Stderr: io.Discard,
				Connect: func(more ...kgo.Opt) (*kgo.Client, error) {
					return b.Client(t, append(more, kgo.SeedBrokers(address), login)...), nil
				},
			}, new(session.Flags), func(s *session.Session) error { return parsed.Run(s) })
			if took := time.Since(start); !errors.Is(err, kerr.SaslAuthenticationFailed) || took < 10*time.Second || took > time.Minute {
				t.Errorf("%v: got %v after %s, want a failed authentication", line, err, took)
			}
			time.Sleep(2 * time.Second) // The last read of the input returns.
		})
	}
}
