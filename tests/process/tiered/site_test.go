package tiered

import (
	"context"
	cryptorand "crypto/rand"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

var firstSeed = flag.Uint64("seed", 0, "seed of the random choices; 0: drawn")

const (
	orders       = "orders"
	segmentBytes = 256 << 10
	recordBytes  = 16 << 10
	grace        = 2 * time.Second
)

// Timestamps of ListOffsets.
const earliestLocal, latestTiered = -4, -5

// site is a cluster with a prefix in the bucket, and the proxy between them.
type site struct {
	*lab.Cluster
	t       testing.TB
	service service
	prefix  string
	proxy   *proxy
	bucket  bucket.Bucket // not through the proxy

	pressures map[*load.Load]*backpressure
}

// newSite prepares a cluster with a new prefix.
func newSite(t testing.TB, options lab.Options) *site {
	t.Helper()
	return newSiteAt(t, t.Name()+"-"+cryptorand.Text()[:6], options)
}

func newSiteAt(t testing.TB, prefix string, options lab.Options) *site {
	t.Helper()
	server := needService(t)
	s := &site{t: t, service: server, prefix: prefix, proxy: newProxy(t, server.address), pressures: map[*load.Load]*backpressure{}}
	var err error
	s.bucket, err = bucket.Open(bucket.Options{
		URL: s.url(), Endpoint: "http://" + server.address + server.path, AccessKey: server.accessKey, SecretKey: server.secret,
	})
	must(t, err)
	if s.bucket = encrypted.View(s.bucket); encrypted.KeyFile() != "" {
		options.Env = append(options.Env, "CHRONIK_REMOTE_AGE_KEY_FILE="+encrypted.KeyFile())
	}
	var endpoints []string // made first, so that they end after the nodes
	for id := range int32(options.Nodes) {
		endpoints = append(endpoints, s.proxy.endpoint(t, id+1)+server.path)
	}
	options.Binary = binary
	deadline := node.Deadline.String()
	options.Env = append([]string{
		"CHRONIK_REMOTE_URL=" + s.url(), "CHRONIK_REMOTE_ACCESS_KEY=" + server.accessKey, "CHRONIK_REMOTE_SECRET_KEY=" + server.secret,
		"CHRONIK_REMOTE_GRACE=" + grace.String(), "CHRONIK_REMOTE_CACHE_BYTES=32MiB",
		"CHRONIK_LOG_RETENTION_CHECK_INTERVAL=500ms",
		"CHRONIK_STORAGE_RESERVE_BYTES=0", "CHRONIK_TOPICS_AUTO_CREATE=false",
		// Files of the WAL are kept, sorted and freed while their batches are uploaded.
		"CHRONIK_STORAGE_WAL_FILE_BYTES=1MiB", "CHRONIK_STORAGE_CHECKPOINT_BYTES=2MiB",
		"CHRONIK_STORAGE_SORT_AFTER=1s",
		"CHRONIK_GROUPS_OFFSETS_PARTITIONS=1", "CHRONIK_TRANSACTIONS_STATE_PARTITIONS=1",
		// A slow machine must not reach a time limit of the node. A killed node is noticed by its closed connections.
		"CHRONIK_LIMITS_PEER_SILENCE=" + deadline, "CHRONIK_LIMITS_PRODUCE_TIME=" + deadline,
		"CHRONIK_LIMITS_REQUEST_TIME=" + deadline, "CHRONIK_LIMITS_DRAIN_TIME=" + deadline,
		"CHRONIK_LIMITS_HOLD_TIME=unlimited", "CHRONIK_LIMITS_HANG_TIME=" + deadline,
	}, options.Env...)
	// Nodes are killed, and the machine is busy.
	options.Warnings = append(options.Warnings, `^(link is down|cannot connect to node|cannot allocate producer ids)$`,
		`^broker could not register`, `^disk (is slow to sync|sync has finished)`)
	// When one request is cancelled, SeaweedFS closes an internal connection and fails other requests on it with
	// this message. The nodes try again.
	options.Lines = append(options.Lines, "We encountered an internal error, please try again")
	// While a slow machine delays the controller's first write, the other nodes find the prefix unclaimed.
	options.Lines = append(options.Lines, "holds nothing of a cluster: all nodes need the same one")
	// A slow machine reaches the fixed time limits of a fetch that waits for the bucket and of a request to the
	// bucket. Both are repeated. TestFetchWaitsFiveSecondsForTheBucket checks the first limit in virtual time.
	options.Lines = append(options.Lines, "the bucket has not sent the records in time", "the service is silent for")
	s.Cluster = lab.New(t, options)
	for i, n := range s.Nodes {
		n.Env = []string{"CHRONIK_REMOTE_ENDPOINT=" + endpoints[i]}
	}
	return s
}

// troubled are the options of a cluster that may complain about its bucket, if it names it.
func troubled(nodes int, env ...string) lab.Options {
	return lab.Options{Nodes: nodes, Env: env, Lines: []string{regexp.QuoteMeta(bucketURL())}}
}

func (s *site) url() string { return bucketURL() + s.prefix }

func (s *site) admin() *kgo.Client { return s.Client(s.Running()[0]) }

// tiered returns the configs of a topic with small segments that keeps nothing locally which is uploaded, and
// further ones as KEY=VALUE.
func tiered(more ...string) map[string]string {
	configs := map[string]string{
		"remote.storage.enable": "true", "local.retention.bytes": "1", "internal.segment.bytes": strconv.Itoa(segmentBytes),
	}
	for _, pair := range more {
		key, value, _ := strings.Cut(pair, "=")
		configs[key] = value
	}
	return configs
}

// create makes a topic with a replica on every node.
func (s *site) create(name string, partitions int32, configs map[string]string) {
	s.t.Helper()
	client := s.admin()
	defer client.Close()
	must(s.t, topics.CreateReplicated(bounded(s.t), client, name, partitions, int16(len(s.Nodes)), configs))
	s.AwaitInSync(node.Deadline, name)
}

// produce starts a load of a megabyte a second, or less while the uploads are behind.
func (s *site) produce(name string, partitions int32, first uint32) *load.Load {
	s.t.Helper()
	pressure := newBackpressure(s.proxy)
	options := func(seed string) []kgo.Opt {
		return append(s.Impatient(seed), kgo.ProducerBatchMaxBytes(segmentBytes/2), kgo.WithHooks(pressure))
	}
	l, err := load.Start(load.Options{
		Topic: name, Partitions: partitions, Seeds: []string{s.Running()[0].Kafka}, Impatient: options,
		Rate: 60, Bytes: recordBytes, First: first,
	})
	must(s.t, err)
	s.pressures[l] = pressure
	s.t.Cleanup(func() { s.abandon(l) })
	return l
}

// fill makes orders with one partition and writes to it until so many records are in the bucket only.
func (s *site) fill(records int64) *load.Load {
	s.t.Helper()
	s.create(orders, 1, tiered())
	l := s.produce(orders, 1, 0)
	s.awaitOffset(orders, 1, earliestLocal, records)
	s.stop(l)
	return l
}

func (s *site) stop(l *load.Load) {
	s.t.Helper()
	s.pressures[l].release()
	must(s.t, l.Stop(bounded(s.t)))
}

// abandon ends a load without waiting for its last records.
func (s *site) abandon(l *load.Load) {
	s.pressures[l].release()
	l.Close()
}

// verify reads a topic from its start and compares it with what its loads had acknowledged.
func (s *site) verify(loads ...*load.Load) {
	s.t.Helper()
	must(s.t, load.Verify(bounded(s.t), s.Running()[0].Kafka, loads...))
}

// reader returns a client that reads the first partition of a topic from an offset on, and from no other.
func (s *site) reader(name string, from int64, options ...kgo.Opt) *kgo.Client {
	return s.Client(s.Running()[0], append(options, kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{name: {0: kgo.NewOffset().At(from)}}))...)
}

// awaitOffset returns the offsets of a kind once each partition's is at least so high.
func (s *site) awaitOffset(name string, partitions int32, kind, least int64) (offsets []int64) {
	s.t.Helper()
	client := s.admin()
	defer client.Close()
	s.Until(node.Deadline, fmt.Sprintf("offset %d of %s at %d", kind, name, least), func(ctx context.Context) (err error) {
		if offsets, err = topics.Offsets(ctx, client, name, partitions, kind); err == nil && slices.Min(offsets) < least {
			err = fmt.Errorf("they are %d", offsets)
		}
		return err
	})
	return offsets
}

// offset returns one of a kind of the first partition.
func (s *site) offset(name string, kind int64) int64 {
	s.t.Helper()
	return s.awaitOffset(name, 1, kind, -1)[0]
}

// awaitLog returns when a node has warned of something in a line that names the bucket.
func (s *site) awaitLog(words string) {
	s.t.Helper()
	wanted := regexp.MustCompile(words)
	s.Until(node.Deadline, "a line of the log", func(context.Context) error {
		for _, n := range s.Nodes {
			for _, entry := range n.Entries() {
				if strings.Contains(entry.Line, s.service.secret) {
					s.t.Fatalf("the secret key is in the log: %s", entry.Line)
				}
				warns := entry.Level == "warn" || entry.Level == "error"
				if warns && strings.Contains(entry.Line, s.url()) && wanted.MatchString(entry.Line) {
					return nil
				}
			}
		}
		return fmt.Errorf("no warning has %s and %q", s.url(), words)
	})
}

// objectsOf lists what a bucket has of a topic.
func objectsOf(ctx context.Context, b bucket.Bucket, name string) ([]bucket.Object, error) {
	objects, err := b.List(ctx, "")
	return slices.DeleteFunc(objects, func(o bucket.Object) bool { return !strings.Contains(o.Name, "/topics/"+name+"-") }), err
}

func (s *site) objects(name string) []bucket.Object {
	s.t.Helper()
	objects, err := objectsOf(bounded(s.t), s.bucket, name)
	must(s.t, err)
	return objects
}

// tidy tells why the objects of a partition are not just its segments from start on: each with its index, and
// one after the other.
func tidy(objects []bucket.Object, start int64) error {
	suffixes := map[string]string{}
	for _, object := range objects {
		if strings.HasPrefix(path.Base(object.Name), string(archive.Adopted)) {
			continue
		}
		_, suffix, _ := archive.Parse(object.Name)
		suffixes[strings.TrimSuffix(object.Name, suffix)] += suffix
	}
	for i, name := range slices.Sorted(maps.Keys(suffixes)) {
		id, _, _ := archive.Parse(name + archive.SuffixLog)
		switch base, end := int64(id.Base), int64(id.End); {
		case suffixes[name] != archive.SuffixIndex+archive.SuffixLog:
			return fmt.Errorf("%s is there as %s", path.Base(name), suffixes[name])
		case base > start || end <= start || i > 0 && base != start:
			return fmt.Errorf("%s is there, where a segment with offset %d should be next", path.Base(name), start)
		}
		start = int64(id.End)
	}
	return nil
}

// awaitTidy returns when the bucket has nothing of a topic but its segments. All partitions begin where the first does.
func (s *site) awaitTidy(name string) {
	s.t.Helper()
	s.Until(node.Deadline, "only the segments of "+name+" in the bucket", func(context.Context) error {
		start, folders := s.offset(name, topics.Earliest), map[string][]bucket.Object{}
		for _, object := range s.objects(name) {
			folders[path.Dir(object.Name)] = append(folders[path.Dir(object.Name)], object)
		}
		for _, objects := range folders {
			if err := tidy(objects, start); err != nil {
				return err
			}
		}
		return nil
	})
}

// localBytes is the size of a topic's first partition on a node. It is the larger of what the node reports,
// which includes batches in the shared log, and of the segment files, which stay until a checkpoint.
func (s *site) localBytes(n *lab.Node, topic string) (size int64) {
	s.t.Helper()
	files, err := n.Segments(topic + "-0")
	must(s.t, err)
	for _, file := range files {
		if info, err := os.Stat(file); err == nil { // else it was removed just now
			size += info.Size()
		}
	}
	client := s.Client(n)
	defer client.Close()
	dirs, err := kadm.NewClient(client).DescribeBrokerLogDirs(bounded(s.t), n.ID, kadm.TopicsSet{topic: {0: {}}})
	must(s.t, err)
	return max(size, dirs.Size())
}

// seed returns that of -seed or a new one, and prints it.
func seed(t *testing.T) uint64 {
	seed := *firstSeed
	if seed == 0 {
		seed = 1 + rand.Uint64N(1<<32)
	}
	t.Logf("-seed %d", seed)
	return seed
}

// bounded returns a context for one step of a test, which ends if the step hangs.
func bounded(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	t.Cleanup(cancel)
	return ctx
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
