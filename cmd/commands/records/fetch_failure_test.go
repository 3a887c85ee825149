package records

import (
	"bytes"
	"io"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// A plain read sends its own Fetch requests, and a member of a group uses the consumer of franz-go. The error
// code is in the partitions in version 6, at the top level in version 13, and in both in version 12.
func TestReadSurvivesAFailedFetchActor(t *testing.T) {
	for _, version := range []int16{6, 12, 13} {
		synctest.Test(t, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatalf("version %d: %v", version, err)
				}
			}
			ctx, settings, network, faults := bounded(t), config.Default(), memnet.New(), new(kit.Faults)
			settings.DataDir, settings.Bind.Kafka, settings.Bind.Metrics = "/data", "127.0.0.1:0", config.Off
			settings.Storage.ReserveBytes, settings.Storage.WALFileBytes = 0, 1<<20
			node, err := broker.Start(ctx, broker.Options{Config: settings, FS: vfs.NewMem(), Network: network, Faults: faults})
			must(err)
			defer func() { must(node.Stop(ctx)) }()
			versions := kversion.Stable()
			versions.SetMaxKeyVersion(kmsg.Fetch.Int16(), version)
			connect := func(more ...kgo.Opt) (*kgo.Client, error) {
				client, err := kgo.NewClient(append(more,
					kgo.SeedBrokers(node.Addr()), kgo.Dialer(network.DialContext), kgo.MaxVersions(versions))...)
				if err == nil {
					t.Cleanup(client.Close)
				}
				return client, err
			}
			client, err := connect()
			must(err)
			must(topics.Create(ctx, client, "orders", 1, nil))
			must(client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("first")}).FirstErr())

			for _, read := range []Read{{From: "start"}, {From: "start", Group: "readers"}} {
				id, err := faults.Add(kit.Fault{Path: "broker/listener-*/conn-*/fetch-*", Message: "fetch.Read"})
				must(err)
				var out bytes.Buffer
				read.Topics, read.Format = []string{"orders"}, new("%s")
				world := session.World{Context: ctx, Stdout: &out, Stderr: io.Discard, Connect: connect}
				must(read.Run(session.New(world, &read.Flags)))
				if panics := faults.List()[0].Strikes; panics != 1 || out.String() != "first" {
					t.Errorf("version %d, group %q: got %q after %d panics, want the record after one",
						version, read.Group, &out, panics)
				}
				faults.Remove(id)
			}
		})
	}
}
