package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

// enableFeatures gives a node the actors that are optional. The nodes share a disk, which has the bucket.
func enableFeatures(n *node, disk *vfs.Mem) {
	n.Disk, n.Config.DataDir, n.Config.Remote.URL = disk, fmt.Sprint("/data-", n.id), "/bucket"
	n.Pages = func(*console.Host) console.Pages { return noPages{http.NotFoundHandler()} }
	n.Config.Log.CompactionCheckInterval = time.Second
	n.sortsNow = true // Only a step that writes to several logs starts the sorter's children.
}

type noPages struct{ http.Handler }

func (noPages) Close() {}

// featureTime is how long the clients of useFeatures run.
const featureTime = 2 * time.Second

// useFeatures sends work, in the background, to the actors of a node that the timed operations do not reach.
// It ignores the results, since a fault is waiting for that work.
func (s *scenario) useFeatures(n *node) {
	running := n.Running()
	if running == nil {
		return
	}
	for _, use := range []func(context.Context){
		func(ctx context.Context) { useEmbedded(ctx, running) },
		func(ctx context.Context) {
			for ; ctx.Err() == nil; pause(ctx, sealPace) { // A write after the checkpoints keeps a file open.
				_ = sharedlogtest.Seal(ctx, running)
			}
		},
		func(ctx context.Context) { _ = n.get(ctx, "/metrics") },
		func(ctx context.Context) { s.moveReplica(ctx, n) },
		func(ctx context.Context) { s.joinGroup(ctx, kgo.ShareGroup("workers")) },
		func(ctx context.Context) {
			client := s.world.httpClient()
			defer client.CloseIdleConnections()
			writer := s.load.schemas.Writer(rand.New(rand.NewPCG(1, 0)))
			_ = writer.Step(ctx, client, "http://"+n.Config.Registry.Bind)
		},
		func(ctx context.Context) {
			if client, err := running.Client(); err == nil {
				defer client.Close()
				_, _ = kmsg.NewPtrInitProducerIDRequest().RequestWith(ctx, client.Broker(int(n.id)))
			}
		},
	} {
		s.inBackground(use)
	}
	for i := range partitions {
		s.inBackground(func(ctx context.Context) {
			s.joinGroup(ctx, kgo.ConsumerGroup(fmt.Sprint("members-", i)), kgo.ConsumeRegex(),
				kgo.Balancers(kgo.RangeBalancer()), kgo.ServerSideBalancer(), kgo.DisableAutoCommit())
		})
	}
	running.Broker().Child("console").Tell(console.Search{
		Who: console.Person{Principal: console.Nobody}, Query: search.Query{Topic: orders, Most: 1},
	})
}

func (s *scenario) inBackground(use func(context.Context)) {
	s.load.all.Go(func() {
		ctx, cancel := context.WithTimeout(s.load.ctx, featureTime)
		defer cancel()
		use(ctx)
	})
}

func (s *scenario) joinGroup(ctx context.Context, options ...kgo.Opt) {
	client := s.world.client(append(options, kgo.WithContext(ctx), kgo.ConsumeTopics(orders))...)
	defer client.Close()
	for ; ctx.Err() == nil; pause(ctx, fetchWait) {
		s.load.poll(ctx, client)
	}
}

// useEmbedded makes the requests of a program that embeds the node.
func useEmbedded(ctx context.Context, running *broker.Running) {
	system, root, key := running.System(), running.Broker(), []byte("key")
	for partition := range int32(partitions) {
		root.Tell(broker.Send{Topic: "table", Key: key, Partition: &partition})
		_, _ = kit.Ask[broker.Produced](ctx, system, root, func(replyTo kit.Address) any {
			records := []broker.Record{{Key: key}}
			return broker.Produce{Topic: "table", Partition: partition, Records: records, ReplyTo: replyTo}
		})
		_, _ = kit.Ask[broker.Fetched](ctx, system, root, func(replyTo kit.Address) any {
			return broker.Fetch{Topic: orders, Partition: partition, ReplyTo: replyTo}
		})
	}
	request := kmsg.NewPtrInitProducerIDRequest()
	request.SetVersion(4)
	_, _ = kit.Ask[broker.Responded](ctx, system, root, func(replyTo kit.Address) any {
		return broker.Request{Body: request, ReplyTo: replyTo}
	})
}

// moveReplica has a node with a further disk move a replica there.
func (s *scenario) moveReplica(ctx context.Context, n *node) {
	if n.Config.DataDirs == "" {
		return
	}
	admin := kadm.NewClient(s.world.client())
	defer admin.Close()
	dirs, _ := admin.DescribeBrokerLogDirs(ctx, n.id, nil)
	if sorted := dirs.Sorted(); len(sorted) == 2 && len(sorted[0].Topics) > 0 { // data_dir has the shorter name.
		all := sorted[0].Topics.Sorted()
		last := all[len(all)-1]
		_, _ = admin.AlterBrokerReplicaLogDirs(ctx, n.id,
			kadm.AlterReplicaLogDirsReq{sorted[1].Dir: {last.Topic: {last.Partition: {}}}})
	}
}
