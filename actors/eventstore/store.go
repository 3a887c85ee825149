package eventstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/persistence"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The methods of a provider return no errors, so they panic with one. A supervisor can look for these causes
// with errors.Is.
var (
	// ErrConflict means that the history has changed since this incarnation recovered, and that its write
	// does not count. A restart brings the actor up to date.
	ErrConflict = errors.New("another incarnation has changed the history")
	// ErrGap means that an event or a snapshot that is needed has been deleted. A restart does not help.
	ErrGap = errors.New("the history has a gap")
	// ErrGeneratedName means that the actor's name contains a counter, so that its next incarnation would not
	// find the history. Nothing was written, and a restart does not help.
	ErrGeneratedName = errors.New("the name has a generated part")
	// ErrLastState is the cause of no panic. It exists for the programs that look for it.
	ErrLastState = errors.New("nothing would be left of the history")
	// ErrClosed means that Close has been called.
	ErrClosed = errors.New("the store is closed")
)

// Options configure a Store. The zero value of each field selects its default.
type Options struct {
	// Topic holds the events; the default is "actor-events". The names of the two compacted topics add
	// "-snapshots" and "-index" to it.
	Topic string
	// Partitions is the partition count of a new store, which never changes. The default is 8.
	Partitions int32
	// ReplicationFactor applies to the topics that Open creates. The default is that of the cluster.
	ReplicationFactor int16
	// SnapshotInterval is the number of events between two requests for a snapshot. The default is 100.
	SnapshotInterval int
	// Timeout limits each read and each write, with its retries. The default is 30 seconds.
	Timeout time.Duration
	// CacheMemoryBytes bounds the records in memory that one recovery has fetched and others may need. The
	// default is 32 MiB.
	CacheMemoryBytes int64
	// CacheFileBytes bounds the temporary file for those that exceed the memory. The default is 1 GiB, and a
	// negative value means no file.
	CacheFileBytes int64
	// CacheDir is the directory of that file. The default is os.TempDir().
	CacheDir string
	// StrictNames also refuses writes under a name that may be fixed or may come from SpawnPrefix, such as
	// "account$17". By default the store accepts such names, and warns of the first.
	StrictNames bool
	// Logger gets refused names, and the failures that affect no history, such as a checkpoint that was not
	// written. The default is slog.Default().
	Logger *slog.Logger
}

// Store is a persistence.Provider for any number of actors. It is safe for concurrent use, and several
// processes may open the same topics.
type Store struct {
	options    Options
	client     *kgo.Client
	id         int64 // the id of the layout record
	partitions []*partition
	cache      *cache
	logs       int // the number of partitionLogs

	lifetime    context.Context
	cancel      context.CancelCauseFunc
	closeOnce   sync.Once
	nameWarning sync.Once
}

// Open creates the topics that are missing, and refuses topics whose configs would lose records. ctx limits
// only this call.
//
// The store makes a client of its own with the options of client, which must be those of a plain idempotent
// producer: one that does not consume, use transactions or flush manually.
func Open(ctx context.Context, client *kgo.Client, options Options) (*Store, error) {
	if options.Partitions < 0 || options.SnapshotInterval < 0 || options.Timeout < 0 ||
		options.CacheMemoryBytes < 0 {
		return nil, errors.New(
			"eventstore: Partitions, SnapshotInterval, Timeout and CacheMemoryBytes must not be negative")
	}
	own, err := deriveClient(client)
	if err != nil {
		return nil, fmt.Errorf("eventstore: %w", err)
	}
	s := &Store{client: own, options: Options{
		Topic:             cmp.Or(options.Topic, "actor-events"),
		Partitions:        cmp.Or(options.Partitions, 8),
		ReplicationFactor: cmp.Or(options.ReplicationFactor, -1),
		SnapshotInterval:  cmp.Or(options.SnapshotInterval, 100),
		Timeout:           cmp.Or(options.Timeout, 30*time.Second),
		CacheMemoryBytes:  cmp.Or(options.CacheMemoryBytes, 32<<20),
		CacheFileBytes:    cmp.Or(options.CacheFileBytes, 1<<30),
		StrictNames:       options.StrictNames,
		CacheDir:          options.CacheDir,
		Logger:            cmp.Or(options.Logger, slog.Default()),
	}}
	s.cache = newCache(s.options)
	s.lifetime, s.cancel = context.WithCancelCause(context.Background())
	detach := context.AfterFunc(ctx, func() { s.cancel(context.Cause(ctx)) })
	err = s.openPartitions()
	if !detach() && err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		s.Close()
		return nil, fmt.Errorf("eventstore: %w", err)
	}
	return s, nil
}

// GetState returns the view of one incarnation of an actor. The Mixin calls it; a program calls it to read or
// delete a history. The methods of the result block, and panic with an error when they fail.
//
// A history is called by the id of the actor's PID. If that has a generated part, a write and the recovery of
// an empty history panic with ErrGeneratedName; see WithID, Using and UsingIdentity. A name such as
// "account$17" counts as fixed, unless Options.StrictNames is set.
func (s *Store) GetState() persistence.ProviderState { return &incarnation{store: s} }

// Close closes the store's own client, and frees its cache. Calls in progress and later calls panic with
// ErrClosed, so stop the actors first.
func (s *Store) Close() {
	s.cancel(ErrClosed)
	s.closeOnce.Do(func() {
		s.client.Close()
		s.cache.close()
	})
}

// unsuitableOptions are the options of franz-go that a derived client must not inherit.
var unsuitableOptions = []string{
	"ConsumerGroup", "ShareGroup", "ConsumeTopics", "ConsumePartitions", "TransactionalID", "ManualFlushing",
	"DisableIdempotentWrite", "DefaultProduceTopicAlways",
}

func deriveClient(client *kgo.Client) (*kgo.Client, error) {
	for _, name := range unsuitableOptions {
		value := reflect.ValueOf(client.OptValue(name))
		emptyMap := value.Kind() == reflect.Map && value.Len() == 0
		if value.IsValid() && !value.IsZero() && !emptyMap {
			return nil, fmt.Errorf("the client has the option kgo.%s: pass a client without it", name)
		}
	}
	// Lingering would delay every event of an actor. Batches form while earlier requests are in flight.
	return kgo.NewClient(append(slices.Clone(client.Opts()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.RequiredAcks(kgo.AllISRAcks()), kgo.ProducerLinger(0), kgo.RecordRetries(2))...)
}

func (s *Store) openPartitions() error {
	events, err := s.openTopic(s.options.Topic, s.options.Partitions, eventConfigs)
	if err != nil {
		return err
	}
	layout, err := readLayout(events.log(0))
	if err != nil {
		return err
	}
	s.id = layout.id
	count := int32(layout.index)
	snapshots, err := s.openTopic(events.name+"-snapshots", count, compactedConfigs)
	if err != nil {
		return err
	}
	checkpoints, err := s.openTopic(events.name+"-index", count, compactedConfigs)
	if err != nil {
		return err
	}
	for _, t := range []*topic{events, snapshots, checkpoints} {
		if t.partitions < count {
			return fmt.Errorf("topic %s has %d partitions, and the store needs %d", t.name, t.partitions, count)
		}
	}
	for i := range count {
		s.partitions = append(s.partitions, &partition{
			store: s, events: events.log(i), snapshots: snapshots.log(i), checkpoints: checkpoints.log(i),
			pending: map[int64]*outcome{},
		})
	}
	return nil
}

// readLayout returns the record that fixes the partition count, and writes it first if the log is empty. When
// several processes write one, the record at offset 0 counts.
func readLayout(log *partitionLog) (record, error) {
	end, err := log.end()
	if err == nil && end == 0 {
		_, err = log.append("", record{kind: kindLayout, id: rand.Int64(), index: int64(log.partitions)}.value())
	}
	if err != nil {
		return record{}, err
	}
	layout, err := log.read(0)
	if err == nil && (layout.kind != kindLayout || int32(layout.index) < 1) {
		err = fmt.Errorf("%s does not begin with the layout record of an event store", log)
	}
	return layout, err
}

func (s *Store) partitionOf(name string) *partition {
	return s.partitions[crc32.ChecksumIEEE([]byte(name))%uint32(len(s.partitions))]
}

func (s *Store) deadline() (context.Context, context.CancelFunc) {
	return context.WithTimeout(s.lifetime, s.options.Timeout)
}
