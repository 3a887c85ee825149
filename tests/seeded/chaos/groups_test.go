package chaos

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	shared     = "shared" // the topic that groups read
	mostShared = 12       // partitions that it grows to
	programs   = 4        // in each group
)

// protocols are the ways to be a member. A group has members of the first or of the last sort beside those of the
// KIP-848 protocol: the balancers of one group have to go together.
var protocols = map[string][]kgo.Opt{
	"eager":       {kgo.Balancers(kgo.RangeBalancer())},
	"cooperative": {kgo.Balancers(kgo.CooperativeStickyBalancer())},
	"newer":       {kgo.Balancers(kgo.RangeBalancer()), kgo.ServerSideBalancer()},
}

// groupWorkload is a cluster with groups that share a topic.
type groupWorkload struct {
	world        *world
	ledger       *ledger
	owners       *owners
	settleTime   atomic.Bool // members stay, once they have their last protocol
	memberStarts atomic.Int64
	// lastError is that of the last poll that failed. Polls do fail while coordinators crash.
	lastError atomic.Pointer[error]

	mu   sync.Mutex
	ends map[int32]int64 // of the partitions
}

// write adds records to all partitions.
func (s *groupWorkload) write(ctx context.Context) {
	client := s.world.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic(shared))
	defer client.Close()
	for i := 0; ctx.Err() == nil; i++ {
		s.mu.Lock()
		partition := int32(i % len(s.ends))
		s.mu.Unlock()
		record := &kgo.Record{Partition: partition, Value: []byte("x")}
		if client.ProduceSync(ctx, record).FirstErr() == nil {
			s.mu.Lock()
			s.ends[partition] = record.Offset + 1
			s.mu.Unlock()
		}
		pause(ctx, 25*time.Millisecond)
	}
}

// work has one program of a group start again and again, with one protocol or the other, as a static member or not.
// When it is calm, half of the programs have each protocol, so that each commits whatever chance has chosen before.
func (s *groupWorkload) work(ctx context.Context, group string, number int) {
	choice := []string{group, "newer"}
	last := choice[number*len(choice)/programs]
	for incarnation := 1; ctx.Err() == nil; incarnation++ {
		protocol := last
		if !s.settleTime.Load() {
			protocol = choice[rand.IntN(len(choice))]
		}
		options := slices.Concat(protocols[protocol], []kgo.Opt{
			kgo.ConsumerGroup(group), kgo.ConsumeTopics(shared), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
			kgo.SessionTimeout(3 * time.Second), kgo.HeartbeatInterval(100 * time.Millisecond),
		})
		if number%2 == 0 { // it does not leave when it ends, but comes back
			options = append(options, kgo.InstanceID(fmt.Sprintf("%s-%d", group, number)))
		}
		s.memberStarts.Add(1)
		name := fmt.Sprintf("%s-%d.%d %s", group, number, incarnation, protocol)
		s.live(ctx, group, protocol, name, protocol == last, options)
	}
}

// live runs a member from its start to its end. What it polls belongs to it until it allows a rebalance.
// A member that stays does so once it is calm.
func (s *groupWorkload) live(ctx context.Context, group, protocol, name string, stays bool, options []kgo.Opt) {
	var mu sync.Mutex
	has, given := map[int32]ownership{}, 0
	assigned := func(_ context.Context, _ *kgo.Client, all map[string][]int32) {
		mu.Lock()
		defer mu.Unlock()
		for _, p := range all[shared] {
			given++
			has[p] = ownership{name, given}
		}
	}
	revoked := func(_ context.Context, _ *kgo.Client, all map[string][]int32) {
		mu.Lock()
		defer mu.Unlock()
		for _, p := range all[shared] {
			delete(has, p)
		}
	}
	client := s.world.client(slices.Concat(options, []kgo.Opt{
		kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(), kgo.OnPartitionsAssigned(assigned),
		kgo.OnPartitionsRevoked(revoked), kgo.OnPartitionsLost(revoked),
	})...)
	defer client.CloseAllowingRebalance()
	for end := time.Now().Add(time.Duration(300+rand.IntN(3000)) * time.Millisecond); ctx.Err() == nil; {
		if time.Now().After(end) && !(stays && s.settleTime.Load()) {
			return
		}
		polling, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		fetches := client.PollRecords(polling, 100)
		for _, failed := range fetches.Errors() {
			if isDataLoss(failed.Err) {
				s.ledger.violation("%s, partition %d: %v", name, failed.Partition, failed.Err)
			} else if polling.Err() == nil {
				s.lastError.Store(&failed.Err)
			}
		}
		cancel()
		mu.Lock()
		mine := maps.Clone(has)
		mu.Unlock()
		s.commit(ctx, client, group, protocol, fetches.Records(), mine)
		client.AllowRebalance()
	}
}

func (s *groupWorkload) commit(
	ctx context.Context, client *kgo.Client, group, protocol string, records []*kgo.Record, mine map[int32]ownership,
) {
	if len(records) == 0 {
		return
	}
	sent := time.Now()
	committing, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if client.CommitRecords(committing, records...) != nil {
		return // it is not a member any more, or the coordinator has moved
	}
	ends := map[int32]int64{}
	for _, record := range records {
		ends[record.Partition] = record.Offset + 1
	}
	for partition, offset := range ends {
		if by, has := mine[partition]; has {
			s.owners.took(group, partition, protocol, by, sent, offset)
		}
	}
}

// disturb moves and crashes coordinators, restarts nodes, and changes what administrators may change, one
// of these in each turn.
func (s *groupWorkload) disturb(ctx context.Context, turns int) {
	client := s.world.client()
	defer client.Close()
	for turn := range turns {
		coordinator := fmt.Sprintf("broker/groups/coordinator-%d", rand.IntN(internal))
		n := s.world.nodes[rand.IntN(len(s.world.nodes))]
		switch turn % 6 {
		case 0, 3:
			s.world.handOver(ctx, client, "__consumer_offsets", rand.Int32N(internal))
		case 1:
			s.world.holder(coordinator).crash(coordinator)
		case 2:
			s.grow(ctx, client)
			configure(ctx, client, shared, "segment.bytes", fmt.Sprint(1<<20+rand.IntN(1<<20)))
		case 4:
			n.crash("broker/groups")
		case 5:
			n.cut()
			n.start()
		}
		pause(ctx, 300*time.Millisecond)
	}
}

// grow gives the topic one more partition.
func (s *groupWorkload) grow(ctx context.Context, client *kgo.Client) {
	s.mu.Lock()
	count := int32(len(s.ends)) + 1
	s.mu.Unlock()
	if count > mostShared {
		return
	}
	request := kmsg.NewPtrCreatePartitionsRequest()
	topic := kmsg.NewCreatePartitionsRequestTopic()
	topic.Topic, topic.Count = shared, count
	request.Topics, request.TimeoutMillis = append(request.Topics, topic), 10_000
	if _, err := request.RequestWith(ctx, client); err != nil {
		return // it may have that many by now: the next attempt is refused, and writing tells
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ends[count-1] = 0
}

// configure sets a config of a topic.
func configure(ctx context.Context, client *kgo.Client, topic, name, value string) {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeTopic, topic
	config := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	config.Name, config.Value = name, kmsg.StringPtr(value)
	resource.Configs = append(resource.Configs, config)
	request.Resources = append(request.Resources, resource)
	_, _ = request.RequestWith(ctx, client) // whether it was taken makes no difference here
}

// TestPartitionsOfGroupsHaveOneOwner has members come and go with either protocol while their coordinators crash and
// move, nodes are restarted, and the topic grows. No partition has two owners at a time, no offset goes back, and in
// the end everything is read.
func TestPartitionsOfGroupsHaveOneOwner(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		turns := 50
		if testing.Short() {
			turns = 20
		}
		s := &groupWorkload{world: newWorld(t, 3), ledger: newLedger(), ends: map[int32]int64{}}
		s.owners = newOwners(s.ledger)
		client := s.world.client()
		defer client.Close()
		if err := createTopicOf(t.Context(), client, shared, partitions, "delete"); err != nil {
			t.Fatal(err)
		}
		for p := range int32(partitions) {
			s.ends[p] = 0
		}
		working, finish := context.WithCancel(t.Context())
		var work sync.WaitGroup
		defer work.Wait()
		defer finish()
		for _, group := range []string{"eager", "cooperative"} {
			for number := range programs {
				work.Go(func() { s.work(working, group, number) })
			}
		}
		work.Go(func() { s.write(working) })
		s.disturb(working, turns)
		s.settleTime.Store(true)
		s.awaitEnd()
		finish()
		work.Wait()
		t.Logf("%d lives of members on %d partitions, commits by protocol: %v", s.memberStarts.Load(), len(s.ends), s.owners.ways)
		s.ledger.report(t)
	})
}

// awaitEnd waits until both groups have read what is there now, and members of each protocol have committed. More
// comes meanwhile: a commit whose answer was lost is not repeated without it.
func (s *groupWorkload) awaitEnd() {
	s.mu.Lock()
	ends := maps.Clone(s.ends)
	s.mu.Unlock()
	look := time.NewTicker(20 * time.Millisecond)
	defer look.Stop()
	for begun := time.Now(); ; <-look.C {
		behind := cmp.Or(s.owners.behind("eager", ends), s.owners.behind("cooperative", ends), s.owners.unused())
		if behind == "" {
			return
		}
		if time.Since(begun) > stepTimeout {
			if last := s.lastError.Load(); last != nil {
				behind += fmt.Sprintf("; the last error of a poll was: %v", *last)
			}
			s.ledger.violation("nobody reads on after %v: %s", stepTimeout, behind)
			return
		}
	}
}
