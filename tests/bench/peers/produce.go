//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	mib = 1 << 20
	// longRunFactor multiplies the duration of a long flood. A short flood may fit into the page cache; in a
	// long one the disk has to keep up.
	longRunFactor = 10
)

// flood is a producer that sends as much as the broker takes.
type flood struct {
	record, partitions int
	acks, compression  string
	spread             bool // records go to all partitions in turn, as keys would have it
	batch              int  // most bytes in a batch; 0: as many as the client likes
	durationFactor     int  // how many times as long as others it lasts; 0: once
}

func (f flood) String() string {
	text := fmt.Sprintf("%d B records, acks=%s, %d partitions, %s", f.record, f.acks, f.partitions,
		f.compression)
	if f.spread {
		text += ", each record to the next one"
	}
	if f.batch > 0 {
		text += fmt.Sprintf(", at most %d B in a batch", f.batch)
	}
	if f.durationFactor > 1 {
		text += fmt.Sprintf(", %d times as long", f.durationFactor)
	}
	return text
}

func (f flood) args(s *system, topic string, b *bench) []any {
	return append(s.connectArgs(), "-topic", topic, "-record", f.record, "-partitions", f.partitions,
		"-acks", f.acks, "-compression", f.compression, fmt.Sprint("-spread=", f.spread), "-batch", f.batch,
		"-for", b.duration*time.Duration(max(f.durationFactor, 1)))
}

// connect starts a client that floods topic on demand, with further flags.
func (f flood) connect(b *bench, s *system, topic string, flags ...any) (*client, error) {
	return spawn(s.client, slices.Concat([]any{"phases"}, f.args(s, topic, b), flags)...)
}

func (f flood) run(ctx context.Context, b *bench, s *system) (figures, error) {
	return b.onTopic(ctx, s, f.partitions, func(topic string) (figures, error) {
		if err := b.prefaultPageCache(b.duration); err != nil {
			return nil, err
		}
		var moved stats.Throughput
		used, err := usageDuring(s.nodes, func() (time.Duration, error) {
			return runClientTimed(ctx, &moved, s.client, append([]any{"flood"}, f.args(s, topic, b)...)...)
		})
		got := throughput(moved, used)
		got[diskBytes] = float64(used.written) / float64(moved.Bytes)
		if err == nil {
			b.fastest = max(b.fastest, got["throughput"]*mib*float64(s.replicas))
		}
		if f.record == paceRecord {
			b.peaks[s.name] = max(b.peaks[s.name], got["records/s"])
		}
		return got, err
	})
}

// prefaultPageCache touches as much page cache as a short flood fills. If the hypervisor reclaims free pages,
// faulting them in can be half of a broker's CPU time, and a system that runs right after another's files
// were deleted would not pay it.
func (b *bench) prefaultPageCache(flood time.Duration) error {
	if b.short || b.warm == 0 {
		return nil
	}
	rate := float64(maxBytesPerSecond)
	if b.fastest > 0 {
		rate = min(rate, 1.25*b.fastest)
	}
	return stats.TouchCache(b.data, int64(flood.Seconds()*rate))
}

// throughput computes the figures of a run that moved bytes through a broker.
func throughput(moved stats.Throughput, used usage) figures {
	return figures{
		"throughput": float64(moved.Bytes) / mib / moved.Seconds,
		"records/s":  float64(moved.Records) / moved.Seconds,
		"broker CPU": used.cpu.Seconds() * 1e3 / (float64(moved.Bytes) / mib),
		"client CPU": used.client.Seconds() * 1e3 / (float64(moved.Bytes) / mib),
		"peak RSS":   float64(used.peak) / mib,
	}
}

// onTopic runs f on a new topic, deletes it, and has the system write to the disk what is left to write, so
// that the next system's run does not pay for it.
func (b *bench) onTopic(
	ctx context.Context, s *system, partitions int, f func(topic string) (figures, error),
) (figures, error) {
	topic := b.nextTopic()
	if err := s.createTopic(ctx, topic, partitions); err != nil {
		return nil, err
	}
	if err := awaitQuiet(s.nodes); err != nil {
		return nil, err
	}
	kept := s.keptBytes(ctx)
	stopProfile := b.profileCPU(ctx, s)
	got, err := f(topic)
	stopProfile()
	if err != nil {
		return nil, err
	}
	return got, b.removeTopic(ctx, s, topic, partitions, kept)
}

// removeTopic deletes a topic and waits until its files are gone. kept is s.keptBytes before it was filled.
func (b *bench) removeTopic(
	ctx context.Context, s *system, topic string, partitions int, kept float64,
) error {
	if err := s.deleteTopic(ctx, topic); err != nil {
		return err
	}
	for until := time.Now().Add(keptWait); s.keptBytes(ctx) > kept && time.Now().Before(until); {
		time.Sleep(100 * time.Millisecond)
	}
	err := awaitQuietFor(s.nodes, time.Duration(partitions*s.replicas)*replicaDeletionWait)
	return errors.Join(err, b.settle(s))
}

// keptWait bounds the wait for Chronik to free the log files of a deleted topic. On a disk mounted with
// discard, freeing them would stall the fsyncs of the next run.
const keptWait = 5 * time.Second

// keptBytes returns the size of the log files that the first node keeps, or 0 for a system without any.
func (s *system) keptBytes(ctx context.Context) (kept float64) {
	if s.isChronik() {
		kept, _ = s.counter(ctx, "chronik_wal_kept_bytes")
	}
	return kept
}

// nextTopic returns a name that was not used before.
func (b *bench) nextTopic() string {
	b.topics++
	return fmt.Sprintf("bench-%d", b.topics)
}

// settle waits until nothing is left to write and the system is quiet.
func (b *bench) settle(s *system) error {
	if err := b.syncData(); err != nil {
		return err
	}
	return awaitQuiet(s.nodes)
}

// syncData writes back the file system that the nodes use.
func (b *bench) syncData() error {
	dir, err := os.Open(b.data)
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := unix.Syncfs(int(dir.Fd())); err != nil {
		return fmt.Errorf("sync %s: %w", b.data, err)
	}
	return nil
}

// readFixture fills a topic for consumers.
func readFixture(ctx context.Context, b *bench, s *system) (cleanupFunc, error) {
	topic := b.nextTopic()
	if err := s.createTopic(ctx, topic, readPartitions); err != nil {
		return nil, err
	}
	b.reading[s.name] = topic
	var moved stats.Throughput
	err := runClient(ctx, &moved, s.client, "produce", "-broker", s.seeds(), "-topic", topic, "-mib", b.readMiB,
		"-record", 1024)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) error { return s.deleteTopic(ctx, topic) }, b.settle(s)
}

const (
	readPartitions = 6
	readGroups     = 10
)

// read runs one of the reading commands on the filled topic.
func (b *bench) read(ctx context.Context, s *system, command string, args ...any) (figures, error) {
	defer b.profileCPU(ctx, s)()
	var moved stats.Throughput
	used, err := usageDuring(s.nodes, func() (time.Duration, error) {
		all := append([]any{command}, s.connectArgs()...)
		all = append(all, "-topic", b.reading[s.name], "-partitions", readPartitions, "-mib", b.readMiB)
		return runClientTimed(ctx, &moved, s.client, append(all, args...)...)
	})
	return throughput(moved, used), err
}

func consume(ctx context.Context, b *bench, s *system) (figures, error) {
	return b.read(ctx, s, "consume")
}

func consumeGroups(ctx context.Context, b *bench, s *system) (figures, error) {
	return b.read(ctx, s, "groups", "-groups", readGroups)
}

// consumeCold takes the data out of the page cache before it is read.
func consumeCold(ctx context.Context, b *bench, s *system) (figures, error) {
	if err := b.settle(s); err != nil {
		return nil, err
	}
	if err := s.evict(); err != nil {
		return nil, err
	}
	return b.read(ctx, s, "consume")
}

// consumeBehind reads from the disk, as a consumer does that is far behind, while a producer floods the node.
func consumeBehind(ctx context.Context, b *bench, s *system) (figures, error) {
	return b.onTopic(ctx, s, base.partitions, func(topic string) (figures, error) {
		if err := errors.Join(b.syncData(), s.evict(), b.prefaultPageCache(b.duration)); err != nil {
			return nil, err
		}
		var peakDisk int64
		stopWriteback := b.writeBack(ctx, s, &peakDisk) // Otherwise Kafka has the disk for its reads alone.
		var got stats.BehindResult
		err := runClient(ctx, &got, s.client, slices.Concat([]any{"behind"}, base.args(s, topic, b),
			[]any{"-kept", b.reading[s.name], "-partitions", readPartitions, "-mib", b.readMiB})...)
		return figures{
			"throughput":                 float64(got.Consumed.Bytes) / mib / got.Consumed.Seconds,
			"throughput of the producer": float64(got.Produced.Bytes) / mib / got.Produced.Seconds,
		}, errors.Join(err, stopWriteback())
	})
}

// evict drops the clean pages of all files of the nodes from memory.
func (s *system) evict() (err error) {
	for _, node := range s.nodes {
		err = errors.Join(err, evictFiles(filepath.Dir(node.log)))
	}
	return err
}

func evictFiles(dir string) error {
	return eachFile(dir, func(path string, _ fs.DirEntry) error {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
	})
}

// eachFile calls f for the regular files below dir. It skips those that a running broker removes meanwhile.
func eachFile(dir string, f func(path string, entry fs.DirEntry) error) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			err = f(path, entry)
		}
		if path != dir && errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
}

func consumeTail(ctx context.Context, b *bench, s *system) (figures, error) {
	return b.onTopic(ctx, s, readPartitions, func(topic string) (figures, error) {
		var moved stats.Throughput
		used, err := usageDuring(s.nodes, func() (time.Duration, error) {
			return runClientTimed(ctx, &moved, s.client, append([]any{"tail"}, base.args(s, topic, b)...)...)
		})
		return throughput(moved, used), err
	})
}
