//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	storedTopic = "stored"
	storedSize  = "records stored"
	// coldPartitions is how many partitions a round reads, each by itself and with an empty page cache.
	coldPartitions = 10
	// fillStepMiB is what one run of the load program produces well within its deadline.
	fillStepMiB = 4 << 10
)

// storedScenarios measure a node that holds -stored-mib of records, none of them in the page cache.
func storedScenarios() []scenario {
	size := metric{figure: storedSize, unit: "GiB"}
	starts := &storedNodes{partitions: 100, nodes: map[string]*system{}}
	reads := &storedNodes{partitions: 1000, nodes: map[string]*system{}}
	aged := &storedNodes{partitions: 1000, aged: true, nodes: map[string]*system{}}
	readMetrics := []metric{
		{figure: "throughput", unit: "MiB/s", higherIsBetter: true}, {figure: "batch size", unit: "KiB"}, size,
	}
	all := []scenario{
		{
			name: "start-stored", about: "start after a shutdown until 100 partitions list all their records",
			metrics: []metric{{figure: "time", unit: "ms"}, {figure: "peak RSS", unit: "MiB"}, size},
			fixture: starts.create, run: starts.restart,
		},
		{
			name: "consume-cold-p1000", about: "one partition among 1,000 from the disk, soon after a flood",
			metrics: readMetrics, fixture: reads.create, run: reads.readCold,
		},
		{
			name: "consume-cold-aged-p1000", about: "the same after the records have outlived storage.sort_after",
			metrics: readMetrics, fixture: aged.create, run: aged.readCold,
		},
	}
	for i := range all {
		all[i].extraTime = func(b *bench) time.Duration { return time.Duration(b.storedMiB) * time.Second / 20 }
		all[i].needs = func(_ context.Context, b *bench) error {
			bytes := int64(b.storedMiB+b.storedMiB/16+1024) * mib
			if b.programs.before != "" {
				bytes *= 2 // That build stores its own records.
			}
			return checkFreeSpace(b.data, bytes)
		}
	}
	return all
}

// storedNodes holds a filled node for each system.
type storedNodes struct {
	partitions int
	aged       bool // the node sorts all that it ever will before it is measured
	nodes      map[string]*system
}

func (n *storedNodes) create(ctx context.Context, b *bench, s *system) (cleanupFunc, error) {
	var env []string
	if n.aged {
		env = []string{fmt.Sprint("CHRONIK_STORAGE_SORT_AFTER=", b.sortAfter)}
	}
	node, err := b.startNew(ctx, s.name, 1, env...)
	if err != nil {
		return nil, err
	}
	err = node.createTopic(ctx, storedTopic, n.partitions)
	for left := b.storedMiB; left > 0 && err == nil; left -= fillStepMiB {
		err = runClient(ctx, nil, node.client, "produce", "-broker", node.seeds(), "-topic", storedTopic,
			"-mib", min(left, fillStepMiB), "-record", base.record, "-spread")
	}
	if err == nil && n.aged {
		_, err = b.sorting(node).await(ctx, node)
	}
	if err = errors.Join(err, b.settle(node)); err != nil {
		return nil, errors.Join(b.withLogs(node, err), node.destroy())
	}
	n.nodes[s.name] = node
	return func(context.Context) error { return node.destroy() }, nil
}

func (n *storedNodes) restart(ctx context.Context, b *bench, s *system) (figures, error) {
	node := n.nodes[s.name]
	if err := errors.Join(node.nodes[0].stop(), node.evict()); err != nil {
		return nil, b.withLogs(node, err)
	}
	begun := time.Now()
	if err := node.nodes[0].start(); err != nil {
		return nil, err
	}
	records := int64(b.storedMiB) * mib / int64(base.record)
	if err := node.awaitRecords(ctx, storedTopic, n.partitions, records); err != nil {
		return nil, b.withLogs(node, err)
	}
	took := millisecondsSince(begun)
	used, err := usageOf(node.nodes)
	got := figures{"time": took, "peak RSS": float64(used.peak) / mib, storedSize: float64(b.storedMiB) / 1024}
	return got, errors.Join(err, b.settle(node))
}

func (n *storedNodes) readCold(ctx context.Context, b *bench, s *system) (figures, error) {
	node := n.nodes[s.name]
	defer b.profileCPU(ctx, node)()
	rate, batchKiB, err := b.readAlone(node, n.partitions)
	if err != nil {
		return nil, b.withLogs(node, err)
	}
	return figures{"throughput": rate, "batch size": batchKiB, storedSize: float64(b.storedMiB) / 1024}, nil
}

// readAlone reads coldPartitions of storedTopic, each alone and from the disk, and returns their MiB/s. It
// fetches over an open connection, because a partition is read sooner than a client starts. Each round takes
// other partitions, of which the broker has cached nothing.
func (b *bench) readAlone(s *system, partitions int) (rate, batchKiB float64, err error) {
	conn, err := dialRaw(s.addrs[0])
	if err != nil {
		return 0, 0, err
	}
	defer conn.Close()
	var read fetched
	var took time.Duration
	for i := range coldPartitions {
		if err := s.evict(); err != nil {
			return 0, 0, err
		}
		begun := time.Now()
		partition := (i*partitions/coldPartitions + 37*b.round) % partitions
		if err := read.addPartition(conn, int32(partition)); err != nil {
			return 0, 0, fmt.Errorf("fetch partition %d: %w", partition, err)
		}
		took += time.Since(begun)
	}
	return read.bytes / mib / took.Seconds(), read.bytes / 1024 / read.batches, nil
}

// fetched counts the whole batches of fetch responses.
type fetched struct{ bytes, batches float64 }

// addPartition reads all of a partition of storedTopic, with the clients' default of 1 MiB for a fetch.
func (f *fetched) addPartition(conn rawConn, partition int32) error {
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.PartitionMaxBytes = partition, mib
	for {
		r := kmsg.NewPtrFetchRequest()
		r.Version, r.MinBytes, r.MaxWaitMillis = 11, 1, 10_000
		r.Topics = []kmsg.FetchRequestTopic{{Topic: storedTopic, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
		response := r.ResponseKind().(*kmsg.FetchResponse)
		if err := errors.Join(conn.roundTrip(r, response), kerr.ErrorForCode(response.ErrorCode)); err != nil {
			return err
		}
		got, from := response.Topics[0].Partitions[0], p.FetchOffset
		var batch kmsg.RecordBatch
		for rest := got.RecordBatches; batch.ReadFrom(rest) == nil; {
			size := 12 + batch.Length // The length leaves out the base offset and itself.
			f.bytes += float64(size)
			f.batches++
			p.FetchOffset, rest = batch.FirstOffset+int64(batch.LastOffsetDelta)+1, rest[size:]
		}
		if p.FetchOffset == from {
			return fmt.Errorf("got no batch at offset %d, and error code %d", from, got.ErrorCode)
		}
		if p.FetchOffset >= got.HighWatermark {
			return nil
		}
	}
}
