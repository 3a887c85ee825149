//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	compactedTopic = "compacted"
	// compactionPoll is the interval at which the log cleaner's metrics are read.
	compactionPoll       = 5 * time.Millisecond
	compactionsMetric    = "chronik_compactions_total"
	compactedBytesMetric = "chronik_compaction_bytes_total"
	unthrottled          = "CHRONIK_LOG_COMPACTION_RATE=1024GiB"
	throttled            = "CHRONIK_LOG_COMPACTION_RATE=32MiB"
	// throttleMiB is that rate, per second.
	throttleMiB = 32
	// compactionProducers are enough connections to share fsyncs, and few enough to leave CPU for the cleaner.
	compactionProducers = 8
	// busyWindows is the number of measurements during one compaction. The cleaner reads keys in the first
	// and writes in the last.
	busyWindows = 2
)

// compactionEnv returns the settings of a node that compacts promptly, followed by extra. Checkpoints are
// frequent, because records after the last checkpoint are not compacted.
func compactionEnv(checkpointMiB int, extra ...string) []string {
	return append([]string{
		"CHRONIK_LOG_COMPACTION_CHECK_INTERVAL=100ms",
		fmt.Sprintf("CHRONIK_STORAGE_WAL_FILE_BYTES=%dMiB", checkpointMiB/2),
		fmt.Sprintf("CHRONIK_STORAGE_CHECKPOINT_BYTES=%dMiB", checkpointMiB),
	}, extra...)
}

func compactionScenarios() []scenario {
	return []scenario{
		{
			name: "compaction", about: "bytes read and written without a throttle; each key occurs ten times",
			metrics: []metric{
				{figure: "throughput", unit: "MiB/s", higherIsBetter: true}, {figure: "broker CPU", unit: "ms/MiB"},
			},
			run: onNewNodes(1, compaction, compactionEnv(16, unthrottled)...),
		},
		{
			name: "compaction-latency", about: "small produce requests during a throttled compaction and without",
			metrics: []metric{
				{figure: "p99 ratio", unit: "x"}, {figure: "p99 during", unit: "µs"},
				{figure: "p99 without", unit: "µs"}, {figure: "moved", unit: "MiB"},
			},
			run: onNewNodes(1, compactionLatency, compactionEnv(16, throttled)...),
		},
	}
}

// dirtyLog describes the contents of compactedTopic before its compaction.
type dirtyLog struct {
	records, valueBytes, segmentBytes int
	key                               func(record int) int
}

// repeatedKeys returns a log of 1 KiB records in which each key occurs ten times.
func repeatedKeys(sizeMiB int) dirtyLog {
	const valueBytes, updates = 1024, 10
	keys := sizeMiB * mib / valueBytes / updates
	return dirtyLog{keys * updates, valueBytes, 16 * mib, func(record int) int { return record % keys }}
}

// write creates compactedTopic and fills it. The topic is not compacted until enableCompaction is called.
func (l dirtyLog) write(ctx context.Context, s *system) error {
	configured := *s
	configured.configs = map[string]string{
		"segment.bytes": strconv.Itoa(l.segmentBytes), "min.cleanable.dirty.ratio": "0.01",
	}
	if err := configured.createTopic(ctx, compactedTopic, 1); err != nil {
		return err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(s.addrs...), kgo.DefaultProduceTopic(compactedTopic),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	value := make([]byte, l.valueBytes)
	for i := range l.records {
		r := &kgo.Record{Key: strconv.AppendInt(nil, int64(l.key(i)), 10), Value: value}
		client.Produce(ctx, r, func(_ *kgo.Record, err error) {
			if err != nil {
				cancel(err)
			}
		})
	}
	return errors.Join(client.Flush(ctx), context.Cause(ctx))
}

func enableCompaction(ctx context.Context, s *system) error {
	r := kmsg.NewPtrIncrementalAlterConfigsRequest()
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeTopic, compactedTopic
	config := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	config.Name, config.Value = "cleanup.policy", kmsg.StringPtr("compact")
	resource.Configs = append(resource.Configs, config)
	r.Resources = append(r.Resources, resource)
	response, err := request[*kmsg.IncrementalAlterConfigsResponse](ctx, s, r)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Resources[0].ErrorCode)
}

// awaitCompaction waits for the end of the node's first compaction. It returns the bytes that the cleaner
// read and wrote, and the time since the last poll at which there were none.
func awaitCompaction(ctx context.Context, s *system) (moved stats.Throughput, err error) {
	begun := time.Now()
	err = poll(ctx, "compaction", compactionPoll, func() (bool, error) {
		polled := time.Now()
		done, doneErr := s.counter(ctx, compactionsMetric)
		moved.Seconds = time.Since(begun).Seconds()
		bytes, bytesErr := s.counter(ctx, compactedBytesMetric)
		if moved.Bytes = int64(bytes); bytes == 0 {
			begun = polled
		}
		return done > 0, errors.Join(doneErr, bytesErr)
	})
	return moved, err
}

// compact writes the log and measures its compaction.
func (l dirtyLog) compact(ctx context.Context, s *system) (moved stats.Throughput, used usage, err error) {
	if err := l.write(ctx, s); err != nil {
		return moved, used, err
	}
	used, err = usageDuring(s.nodes, func() (_ time.Duration, err error) {
		if err = enableCompaction(ctx, s); err == nil {
			moved, err = awaitCompaction(ctx, s)
		}
		return 0, err
	})
	return moved, used, err
}

func compaction(ctx context.Context, b *bench, s *system) (figures, error) {
	moved, used, err := repeatedKeys(b.sizes.compactedMiB).compact(ctx, s)
	return throughput(moved, used), err
}

// compactionLatency compares the produce p99 during a compaction with the mean of the p99 before and after
// it, because the speed of a shared disk drifts.
func compactionLatency(ctx context.Context, b *bench, s *system) (figures, error) {
	// The compaction reads the log twice, and must outlast the windows.
	logMiB := int(b.duration.Seconds()*throttleMiB*busyWindows)/2 + 2*throttleMiB
	if err := repeatedKeys(logMiB).write(ctx, s); err != nil {
		return nil, err
	}
	topic := b.nextTopic()
	if err := s.createTopic(ctx, topic, smallPartitions); err != nil {
		return nil, err
	}
	var loadErr error
	meanP99 := func(windows int) (mean float64) {
		for range windows {
			got, err := b.roundTrips(ctx, s, "small", topic, smallPartitions, compactionProducers)
			mean, loadErr = mean+got.P99/float64(windows), errors.Join(loadErr, err)
		}
		return mean
	}
	meanP99(1) // This window warms the node up.
	before := meanP99(1)
	if err := enableCompaction(ctx, s); err != nil {
		return nil, err
	}
	during := meanP99(busyWindows)
	if done, err := s.counter(ctx, compactionsMetric); err != nil {
		return nil, err
	} else if done > 0 {
		return nil, fmt.Errorf("the compaction ended before %d windows of %v had passed", busyWindows, b.duration)
	}
	moved, err := awaitCompaction(ctx, s)
	if err != nil {
		return nil, err
	}
	without := (before + meanP99(1)) / 2
	return figures{
		"p99 ratio": during / without, "p99 during": during, "p99 without": without,
		"moved": float64(moved.Bytes) / mib,
	}, loadErr
}
