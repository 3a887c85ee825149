package upgrade

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

const (
	// storageKind is the folder of the recordings whose nodes have two disks with two shards each.
	storageKind = "storage"
	// salvagedLast is the end of a node that has not started since its salvage.
	salvagedLast = "salvaged"

	// spread has a partition on every shard, and node 1 is copying moving to its second disk.
	spread, moving   = "spread", "moving"
	spreadPartitions = 4
	diskMoveRate     = "replica.alter.log.dirs.io.max.bytes.per.second"
	// erasedBefore is the log start of the topic of erasedRecord. It lies inside a batch.
	erasedBefore = 4
)

var (
	erasedRecord  = marker{"erased", "This record is erased."}
	damagedRecord = marker{"salvaged", "This record gets damaged."}
)

func (r recorder) writeStorage(t *testing.T) {
	f := r.newFiller(t, r.nodes)
	must(t, f.run(t.Context(), f.addSpread, f.addErasable, f.addDamageable))
	stopAll(t, f.cluster)
	must(t, f.command("storage sort")) // The other nodes erase records that are only in the shared log.
	if r.end != salvagedLast {
		must(t, f.salvage())
	}
	f.restart("CHRONIK_STORAGE_ERASE_AFTER=4s")
	must(t, f.run(t.Context(), f.erase))
	f.restart()
	must(t, f.run(t.Context(), f.writeSpread, f.beginMove))
	described := settledDescription(f.cluster, f.endpoint, false)
	now, files := r.endNodes(t, f.cluster), t.TempDir()
	if r.end == salvagedLast {
		must(t, f.salvage())
	}
	must(t, copyRelocatable(f.dir, files))
	if r.end == salvagedLast {
		f.restart()
		described = settledDescription(f.cluster, f.endpoint, false)
	}
	r.save(t, files, now+described)
}

func (f *filler) addSpread() error {
	return errors.Join(f.create(spread, spreadPartitions, 3, kept()), f.writeSpread())
}

func (f *filler) writeSpread() error { return f.write(f.client, spread, spreadPartitions, 10, 20) }

// addErasable writes whole batches that will be erased, and one of which the second record will stay.
func (f *filler) addErasable() error {
	name, value := erasedRecord.topic, []byte(strings.Repeat(erasedRecord.value, 500))
	client, err := f.endpoint.connect(kgo.ManualFlushing())
	if err != nil {
		return err
	}
	defer client.Close()
	err = f.create(name, 1, 3, kept())
	for offset := range erasedBefore {
		client.Produce(f.ctx, &kgo.Record{Topic: name, Value: value}, nil)
		if offset == erasedBefore-1 {
			client.Produce(f.ctx, &kgo.Record{Topic: name, Value: []byte("This record outlives its batch.")}, nil)
		}
		err = errors.Join(err, client.Flush(f.ctx))
	}
	return errors.Join(err, f.write(f.client, name, 1, 10, 5))
}

func (f *filler) erase() error {
	f.cluster.AwaitInSync(node.Deadline, erasedRecord.topic)
	if checkErased(f.dir) == nil {
		return errors.New("no file has the records that are to be erased")
	}
	err := f.until("a trim", func() error {
		_, err := topics.DeleteRecords(f.ctx, f.client, erasedRecord.topic, 0, erasedBefore)
		return err
	})
	return errors.Join(err, f.until("erasure", func() error { return checkErased(f.dir) }))
}

// addDamageable gives node 1 the only copy of damagedRecord, with five records on either side.
func (f *filler) addDamageable() error {
	f.cluster.CreateAssigned(damagedRecord.topic, [][]int32{{1}})
	return errors.Join(f.mark(damagedRecord), f.write(f.client, damagedRecord.topic, 1, 10, 5))
}

// salvage damages a record of the stopped node 1, and gives it up.
func (f *filler) salvage() error {
	segments := onShards(f.cluster.Node(1).Data+"*", "topics", damagedRecord.topic+"-0", firstSegment)
	if len(segments) != 1 {
		return fmt.Errorf("got the segments %q, want one", segments)
	}
	return errors.Join(replaceIn(segments[0], damagedRecord.value, strings.ToUpper(damagedRecord.value)),
		f.command("storage salvage --yes"))
}

// beginMove returns when the second disk has the first part of a copy that takes many minutes.
func (f *filler) beginMove() error {
	data := f.cluster.Node(1).Data
	err := errors.Join(f.create(moving, 1, 3, kept()), f.pad(moving, 30))
	f.cluster.AwaitInSync(node.Deadline, moving)
	err = errors.Join(err, f.command("disk move 1 "+moving+"-0 "+data),
		f.configure(kmsg.ConfigResourceTypeBroker, "1", diskMoveRate, "1024"))
	if err != nil {
		return err
	}
	f.restart() // The node applies the rate for certain.
	f.cluster.AwaitInSync(node.Deadline, moving)
	return f.until("a move under way", func() error {
		_, err := kadm.NewClient(f.client).AlterBrokerReplicaLogDirs(f.ctx, 1,
			kadm.AlterReplicaLogDirsReq{data + secondDisk: {moving: {0: {}}}})
		return errors.Join(err, checkPlaces(f.ctx, f.client, data, data+secondDisk), checkPartialCopy(data))
	})
}

// checkPlaces fails unless node 1 has its replica of moving, and the future one, on the given disks.
func checkPlaces(ctx context.Context, client *kgo.Client, present, future string) error {
	dirs, err := kadm.NewClient(client).DescribeBrokerLogDirs(ctx, 1, kadm.TopicsSet{moving: {0: {}}})
	got := map[bool]string{}
	dirs.EachPartition(func(p kadm.DescribedLogDirPartition) { got[p.IsFuture] = p.Dir })
	if err == nil && (got[false] != present || got[true] != future) {
		err = fmt.Errorf("the replica is in %q and moves to %q, want %q and %q", got[false], got[true], present, future)
	}
	return err
}
