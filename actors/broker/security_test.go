package broker

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/broker/internal/changes"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// TestFirstUserComesWithAFoundingThatWasCutOff after the directory had noted it and before there was a cluster.
func TestFirstUserComesWithAFoundingThatWasCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, network := vfs.NewMem(), memnet.New()
		var cut *vfs.Mem // as power loss leaves the disk right before the metadata log begins
		start := func(disk *vfs.Mem, trace func(kit.Address, any)) *Running {
			return embedded(t, memoryDisk(), network, "here", func(o *Options) {
				o.FS, o.Trace, o.Config.Storage.WALFileBytes = disk, trace, 1<<20
				o.Config.Bind.Kafka, o.Config.Advertise.Kafka = "", ""
				o.Config.Access.FirstUser = "admin:change me"
				o.Config.Listeners = []config.Listener{{Name: "safe", Bind: "here:9094", SASL: []string{config.ScramSHA256}}}
			})
		}
		stopNode(t, start(disk, func(_ kit.Address, message any) {
			if _, begins := message.(raftactor.Start); begins && cut == nil {
				cut = disk.DurableClone()
			}
		}))
		node := start(cut, nil)
		defer stopNode(t, node)
		login := scram.Auth{User: "admin", Pass: "change me"}.AsSha256Mechanism()
		client, err := kgo.NewClient(kgo.SeedBrokers("here:9094"), kgo.SASL(login), kgo.Dialer(network.DialContext))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		ctx := bounded(t)
		if err := client.Ping(ctx); err != nil {
			t.Errorf("the first user cannot log in: %v", err)
		}
	})
}

// TestFirstUserWhoComesTooLateIsNamed: the log says it, since the password would look wrong to everybody.
func TestFirstUserWhoComesTooLateIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, network, late := memoryDisk(), memnet.New(), "no such user"
		for i, first := range []string{"ann:first secret", "ann:other secret", "bob:third secret"} {
			var log bytes.Buffer
			stopNode(t, embedded(t, d, network, "here", func(o *Options) {
				o.Log, o.Config.Access.FirstUser = zerolog.New(zerolog.SyncWriter(&log)), first
			}))
			if got := log.String(); strings.Contains(got, late) != (i == 2) || strings.Contains(got, "secret\"") {
				t.Errorf("%s: got %s", first, got)
			}
		}
	})
}

// TestChangesByHTTPAreRecorded with who asked: they can remove a node. The node stops while the events
// still wait for a log that is slow.
func TestChangesByHTTPAreRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		var log bytes.Buffer
		slow := slowAudit{Writer: zerolog.SyncWriter(&log), until: make(chan struct{})}
		node := embedded(t, memoryDisk(), network, "here", func(o *Options) {
			o.Log, o.Config.Bind.Metrics = zerolog.New(slow), "here:10001"
			o.Config.Admin.APIKey = "the key"
		})
		client := &http.Client{Transport: &http.Transport{DialContext: network.DialContext}}
		for _, key := range []string{"the key", "another"} {
			request, err := http.NewRequestWithContext(bounded(t), http.MethodPost, "http://here:10001/admin/remove-node",
				strings.NewReader(`{"node_id": 7}`))
			if err != nil {
				t.Fatal(err)
			}
			request.Header.Set(admin.APIKeyHeader, key)
			response, err := client.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			_ = response.Body.Close()
		}
		client.CloseIdleConnections()
		go func() {
			defer close(slow.until)
			for t.Context().Err() == nil && hasPart(node, nameRaft) { // the last one to stop before the audit
				time.Sleep(time.Millisecond)
			}
		}()
		stopNode(t, node)
		got := log.String()
		for _, want := range []string{`"action":"RemoveNode","resources":["BROKER:7"]`, `"audit":"refusal"`} {
			if !strings.Contains(got, want) || strings.Contains(got, "the key") || strings.Contains(got, "another") {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	})
}

// slowAudit is a log that takes no line of the audit until it is told to.
type slowAudit struct {
	io.Writer
	until chan struct{}
}

func (s slowAudit) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(`"audit":`)) {
		<-s.until
	}
	return s.Writer.Write(line)
}

func hasPart(node *Running, name string) bool {
	return slices.ContainsFunc(node.System().Tree(), func(root kit.Node) bool {
		return slices.ContainsFunc(root.Children, func(part kit.Node) bool { return part.Name == name })
	})
}

// TestAStartWithoutACertificateLeavesNothing that keeps the node from being started again, and says which file
// is missing.
func TestAStartWithoutACertificateLeavesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, network, files := memoryDisk(), memnet.New(), t.TempDir()
		cert, key := authority.New(t, "authority").Issue(authority.Wish{Hosts: []string{"here"}}).Write(t, files, "server")
		settings := func(o *Options) {
			o.Config.Bind.Metrics, o.Config.Admin.TLS.Cert, o.Config.Admin.TLS.Key = "here:10001", cert, key
			o.Config.Listeners = []config.Listener{
				{Name: "inside", Bind: "here:9094", TLS: config.ListenerTLS{Cert: cert, Key: key}},
				{Name: "outside", Bind: "here:9095", TLS: config.ListenerTLS{Cert: cert, Key: files + "/late.key"}},
			}
		}
		o := optionsFor(d, network, "here")
		settings(&o)
		_, err := Start(bounded(t), o)
		if err == nil || !strings.Contains(err.Error(), "listener outside") || !strings.Contains(err.Error(), "late.key") {
			t.Errorf("got %v, want to hear which file is missing", err)
		}
		text, err := os.ReadFile(key)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(files+"/late.key", text, 0o600); err != nil {
			t.Fatal(err)
		}
		stopNode(t, embedded(t, d, network, "here", settings))
	})
}

// TestTheStatusTellsWhenCertificatesEnd, so that nobody has to look for it among the metrics.
func TestTheStatusTellsWhenCertificatesEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		end := time.Now().Add(40 * time.Hour).Truncate(time.Second)
		wish := authority.Wish{Hosts: []string{"here"}, Begin: time.Now().Add(-time.Hour), End: end}
		cert, key := authority.New(t, "authority").Issue(wish).Write(t, t.TempDir(), "server")
		n := startNodeOn(t, memoryDisk(), memnet.New(), func(o *Options) {
			o.Config.Listeners = []config.Listener{{
				Name: "outside", Bind: "127.0.0.1:0", TLS: config.ListenerTLS{Cert: cert, Key: key},
			}}
		})
		defer n.stop()
		got := n.status(bounded(t)).Certificates
		if len(got) != 1 || got[0].Listener != "outside" || !got[0].Ends.Equal(end) {
			t.Errorf("got %+v, want that of the listener outside, until %v", got, end)
		}
	})
}

// TestFirstUserGetsInAndNobodyElse by each mechanism, over TLS, also after a restart with another first user.
func TestFirstUserGetsInAndNobodyElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, network, signer := memoryDisk(), memnet.New(), authority.New(t, "authority")
		cert, key := signer.Issue(authority.Wish{Hosts: []string{"here"}}).Write(t, t.TempDir(), "server")
		start := func(first string) *Running {
			return embedded(t, d, network, "here", func(o *Options) {
				o.Config.Bind.Kafka, o.Config.Advertise.Kafka = "", ""
				o.Config.Access.ACLs, o.Config.Access.FirstUser = true, first
				o.Config.Listeners = []config.Listener{{
					Name: "outside", Bind: "here:9094", TLS: config.ListenerTLS{Cert: cert, Key: key},
					SASL: []string{config.Plain, config.ScramSHA256, config.ScramSHA512},
				}}
			})
		}
		enter := func(mechanism sasl.Mechanism) error {
			client, err := kgo.NewClient(kgo.SeedBrokers("here:9094"), kgo.SASL(mechanism), kgo.AllowAutoTopicCreation(),
				kgo.Dialer(func(ctx context.Context, network_, address string) (net.Conn, error) {
					plain, err := network.DialContext(ctx, network_, address)
					if err != nil {
						return nil, err
					}
					return tls.Client(plain, &tls.Config{RootCAs: signer.Pool(), ServerName: "here"}), nil
				}))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			ctx := bounded(t)
			if err := client.Ping(ctx); err != nil { // a producer would try again and again
				return err
			}
			return client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("one")}).FirstErr()
		}
		for _, first := range []string{"admin:change me", "admin:another"} {
			node := start(first)
			for _, mechanism := range []sasl.Mechanism{
				plain.Auth{User: "admin", Pass: "change me"}.AsMechanism(),
				scram.Auth{User: "admin", Pass: "change me"}.AsSha256Mechanism(),
				scram.Auth{User: "admin", Pass: "change me"}.AsSha512Mechanism(),
			} {
				if err := enter(mechanism); err != nil {
					t.Errorf("%s: %v", mechanism.Name(), err)
				}
			}
			for _, user := range []plain.Auth{{User: "admin", Pass: "another"}, {User: "ann", Pass: "change me"}} {
				if err := enter(user.AsMechanism()); err == nil {
					t.Errorf("%s got in with %q", user.User, user.Pass)
				}
			}
			stopNode(t, node)
		}
	})
}

// TestAChangeThatGoesOnIsOneEvent however often a command asks for it.
func TestAChangeThatGoesOnIsOneEvent(t *testing.T) {
	system := kit.NewSystem(kit.SystemConfig{})
	defer system.Shutdown()
	got := make(chan any, 10)
	note := changes.Auditor(audit.NewRecorder(kit.AddressFor("audit", func(message any) { got <- message })), system.Now)
	for range 3 {
		note(admin.Caller{Host: "10.0.0.7"}, admin.RemoveNode{ID: 7}.Action().Audit, fmt.Errorf("%w: wait", admin.ErrUnderWay))
	}
	note(admin.Caller{Host: "10.0.0.7"}, admin.RemoveNode{ID: 7}.Action().Audit, nil)
	if len(got) != 2 {
		t.Errorf("got %d events, want the beginning and the end", len(got))
	}
}

// TestAListenerThatWasRepairedStillAsksWhoComes in, and knows its users.
func TestAListenerThatWasRepairedStillAsksWhoComes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, saboteur := memnet.New(), newSaboteur()
		node := embedded(t, memoryDisk(), network, "here", func(o *Options) {
			o.Trace, o.Config.Access.FirstUser = saboteur.trace, "admin:change me"
			o.Config.Listeners = []config.Listener{{Name: "safe", Bind: "here:9094", SASL: []string{config.ScramSHA256}}}
		})
		defer stopNode(t, node)
		enter := func(within time.Duration, options ...kgo.Opt) error {
			client, err := kgo.NewClient(append(options, kgo.SeedBrokers("here:9094"), kgo.Dialer(network.DialContext))...)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			ctx, cancel := context.WithTimeout(t.Context(), within)
			defer cancel()
			return client.Ping(ctx)
		}
		saboteur.arm(func(path string) bool { return path == "broker/listener-safe" })
		node.Broker().Child("listener-safe").Tell("anything")
		receive(t, saboteur.hit)
		login := kgo.SASL(scram.Auth{User: "admin", Pass: "change me"}.AsSha256Mechanism())
		eventually(bounded(t), t, "the listener is back", func() bool { return enter(patience, login) == nil })
		if err := enter(time.Second); err == nil {
			t.Error("a client came in without a login")
		}
	})
}
