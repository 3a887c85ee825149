package session

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/downgrade"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/admintag"
)

// downgradeTimeout bounds each wait for the oldest release. Without an answer there is no note.
const downgradeTimeout = 2 * time.Second

// downgradeWatch compares the oldest release to which the cluster may go back before and after a command. So
// no command has to know which of its changes rule out a release.
type downgradeWatch struct {
	connected atomic.Bool // A Kafka client has logged in.

	mu     sync.Mutex
	asked  bool
	before downgrade.Release // It is empty for Apache Kafka and for older versions.
	node   *nodeapi.Client   // It is nil unless the command uses the admin API.
}

// WatchDowngrade makes Run write a note if the command rules out going back to a release. The session must
// not have connected yet.
func (s *Session) WatchDowngrade() { s.downgrade = new(downgradeWatch) }

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (w *downgradeWatch) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if err == nil {
		w.connected.Store(true)
	}
}

// ping checks that the cluster answers a new client. The first question of a watch takes the place of the
// usual request, so that Apache Kafka gets no additional one. The watch may be nil.
func (w *downgradeWatch) ping(ctx context.Context, client *kgo.Client) (err error) {
	if w == nil {
		return client.Ping(ctx)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, seed := range client.SeedBrokers() {
		if w.asked {
			break
		}
		w.before, err = askOldest(ctx, seed)
		if w.asked = w.connected.Load(); err == nil && w.before == "" {
			return nil
		}
	}
	if !w.asked {
		return err
	}
	return client.Ping(ctx) // It discovers the nodes, and also works where DescribeCluster is unknown.
}

// useNode asks the node whose admin API the command is about to use.
func (w *downgradeWatch) useNode(ctx context.Context, node *nodeapi.Client) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.node = node; !w.asked {
		ctx, cancel := context.WithTimeout(ctx, downgradeTimeout)
		defer cancel()
		w.before = downgrade.Release(node.OldestRelease(ctx))
		w.asked = w.before != ""
	}
}

// noteDowngrade also runs after a failure or an interrupt, since the command may have done a part of its
// work. It asks all nodes, because each learns of the others' disks with a delay.
func (s *Session) noteDowngrade() {
	w := s.downgrade
	if w == nil || w.before == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context), downgradeTimeout)
	defer cancel()
	var brokers []*kgo.Broker
	if len(s.open) > 0 {
		brokers = s.open[0].DiscoveredBrokers()
	}
	answers := make([]downgrade.Release, len(brokers)+1)
	var asking sync.WaitGroup
	for i, broker := range brokers {
		asking.Go(func() { answers[i], _ = askOldest(ctx, broker) }) // The command's result stays as it is.
	}
	if w.node != nil {
		answers[len(brokers)] = downgrade.Release(w.node.OldestRelease(ctx))
	}
	asking.Wait()
	after := w.before
	for _, answer := range answers {
		if answer != "" && after.Before(answer) {
			after = answer
		}
	}
	if after != w.before {
		s.Note("Note: the cluster can no longer go back to %s, only to %s; cluster status says why.",
			w.before, after)
	}
}

func askOldest(ctx context.Context, broker *kgo.Broker) (oldest downgrade.Release, _ error) {
	request := kmsg.NewPtrDescribeClusterRequest()
	admintag.OldestReleaseTag.Set(&request.UnknownTags, nil)
	response, err := request.RequestWith(ctx, broker)
	if err == nil {
		admintag.OldestReleaseTag.Read(&response.UnknownTags, &oldest)
	}
	return oldest, err
}
