package embedding

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
)

func TestBlockedChildStallsOnlyItsPartition(t *testing.T) {
	for blocked := range int32(4) { // the rebalance revokes two of these partitions, and leaves two
		synctest.Test(t, func(t *testing.T) { blockChild(t, blocked) })
	}
}

func blockChild(t *testing.T, blocked int32) {
	const backlog = 80 // records of 100 kB
	server := startCluster(t, 1)[0]
	server.createTopic("orders", 4)
	server.sendAll(slices.Repeat([]broker.Send{{Topic: "orders", Partition: &blocked, Value: make([]byte, 100_000)}}, backlog)...)
	var counts [4]atomic.Int64
	var begun atomic.Bool
	handle := func(c actor.Context, batch broker.Batch) {
		if batch.Partition.Index == blocked && !begun.Swap(true) {
			time.Sleep(61 * time.Second)
		}
		counts[batch.Partition.Index].Add(int64(len(batch.Records)))
		c.Respond(batch.Done())
	}
	p, wire := connectRemote(server, broker.RemoteOptions{})
	p.group(billing, handle)
	eventually(t, "the child blocks", begun.Load)
	for second := range int64(60) {
		allowedLag := int64(0)
		if second == 5 {
			server.group(billing, handle)
		} else if second > 5 && second < 20 {
			allowedLag = 5 // the new owner learns of a released partition with its next heartbeat
		}
		for i := range int32(3) {
			must(t, server.sendAll(broker.Send{Topic: "orders", Partition: new((blocked + 1 + i) % 4)})[0].Err)
		}
		time.Sleep(time.Second)
		for i := range int32(4) {
			if n := counts[i].Load(); i != blocked && n < second+1-allowedLag || i == blocked && n > 0 {
				t.Fatalf("partition %d has finished %d records after %d s, while %d blocks", i, n, second+1, blocked)
			}
		}
	}
	if n := wire.bytesRead.Load(); n > 3<<20+500_000 {
		t.Errorf("fetched %d bytes, want at most the batch and two fetches, and the small records", n)
	}
	if n := len(describeBilling(t, server.client()).Members); n != 2 || p.log.Has("removed this member") {
		t.Errorf("the member was removed from the group, which has %d members", n)
	}
	awaitMembers(server, 2)
	if time.Sleep(10 * time.Second); counts[blocked].Load() != backlog || committedByBilling(server) != backlog+180 {
		t.Errorf("the blocked partition has finished %d records, and the group has committed %d",
			counts[blocked].Load(), committedByBilling(server))
	}
}
