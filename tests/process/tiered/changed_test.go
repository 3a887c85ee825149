package tiered

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// fetch sends one request for the first partition of orders, and returns its records as they are on the wire.
func fetch(ctx context.Context, client *kgo.Client, offset int64) ([]byte, error) {
	partition, topic := kmsg.NewFetchRequestTopicPartition(), kmsg.NewFetchRequestTopic()
	partition.FetchOffset, partition.PartitionMaxBytes = offset, 4<<20
	topic.Topic, topic.Partitions = orders, append(topic.Partitions, partition)
	req := kmsg.NewPtrFetchRequest()
	req.MaxWaitMillis, req.MinBytes, req.Topics = 300, 1, append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, client.SeedBrokers()[0])
	if err != nil {
		return nil, err
	}
	answer := resp.Topics[0].Partitions[0]
	return answer.RecordBatches, kerr.ErrorForCode(answer.ErrorCode)
}

// stored is a segment in the bucket.
type stored struct {
	name       string // without a suffix
	base       int64
	log, index []byte
}

func (s *site) segments(name string) (segments []stored) {
	s.t.Helper()
	for _, object := range s.objects(name) {
		if id, suffix, _ := archive.Parse(object.Name); suffix == archive.SuffixIndex {
			one := stored{name: strings.TrimSuffix(object.Name, suffix), base: int64(id.Base)}
			var logErr, indexErr error
			one.log, logErr = s.bucket.Read(bounded(s.t), one.name+archive.SuffixLog, 1<<30)
			one.index, indexErr = s.bucket.Read(bounded(s.t), object.Name, 1<<30)
			must(s.t, errors.Join(logErr, indexErr))
			segments = append(segments, one)
		}
	}
	return segments
}

// replace overwrites the objects of a segment behind the back of the cluster.
func (s *site) replace(name string, log, index []byte) {
	s.t.Helper()
	s.overwrite(name+archive.SuffixLog, log)
	s.overwrite(name+archive.SuffixIndex, index)
}

// forget starts the only node again, without what it has read from the bucket.
func (s *site) forget() {
	s.t.Helper()
	s.Node(1).Stop()
	must(s.t, os.RemoveAll(filepath.Join(s.Node(1).Data, "remote-cache")))
	s.Node(1).Start()
}

// awaitRefusal fetches until the answer is an error that makes clients try again, not skip records.
func (s *site) awaitRefusal(what string, offset int64) {
	s.t.Helper()
	client := s.Client(s.Node(1), kgo.MaxVersions(kversion.V2_8_0())) // which names topics by their names
	defer client.Close()
	s.Until(node.Deadline, "a refusal of "+what, func(ctx context.Context) error {
		records, err := fetch(ctx, client, offset)
		if len(records) > 0 || errors.Is(err, kerr.OffsetOutOfRange) {
			s.t.Fatalf("%s: got %d bytes and %v", what, len(records), err)
		}
		if !errors.Is(err, kerr.KafkaStorageError) {
			return fmt.Errorf("the answer is %v", err)
		}
		return nil
	})
}

func flipped(data []byte, at int) []byte {
	data = bytes.Clone(data)
	data[at] ^= 1
	return data
}

func TestWhatIsChangedOrGoneIsNeverServed(t *testing.T) {
	t.Parallel()
	s := newSite(t, troubled(1))
	s.StartAll()
	l := s.fill(170)
	s.awaitTidy(orders)
	all := s.segments(orders)
	changes := []struct {
		what   string
		change func(stored) (log, index []byte)
	}{
		{"a bit of a record", func(s stored) ([]byte, []byte) { return flipped(s.log, 1000), s.index }},
		// Kafka's checksum of a batch covers neither of the next two.
		{"a bit of an offset", func(s stored) ([]byte, []byte) { return flipped(s.log, 7), s.index }},
		{"a bit of a leader epoch", func(s stored) ([]byte, []byte) { return flipped(s.log, 15), s.index }},
		{"a bit of the index", func(s stored) ([]byte, []byte) { return s.log, flipped(s.index, len(s.index)/2) }},
		{"a segment that is cut short", func(s stored) ([]byte, []byte) { return s.log[:1000], s.index }},
		{"another segment", func(stored) ([]byte, []byte) { return all[0].log, all[0].index }},
	}
	if len(all) <= len(changes) {
		t.Fatalf("there are only %d segments", len(all))
	}
	for i, c := range changes {
		log, index := c.change(all[i+1])
		s.replace(all[i+1].name, log, index)
	}
	for i, c := range changes {
		s.awaitRefusal(c.what, all[i+1].base)
	}
	s.awaitLog("checksum|damaged|changed")
	for _, one := range all {
		s.replace(one.name, one.log, one.index)
	}
	s.verify(l) // it heals without a restart

	objects, err := s.bucket.List(bounded(t), "")
	must(t, err)
	for _, object := range objects {
		must(t, s.bucket.Remove(bounded(t), object.Name))
	}
	s.forget()
	s.awaitRefusal("an emptied bucket", 0)
	s.awaitLog("holds nothing|no such object")
	if start := s.offset(orders, topics.Earliest); start != 0 {
		t.Errorf("the log begins at %d: the loss is hidden", start)
	}
}

func TestSecondClusterOnAPrefixIsRefused(t *testing.T) {
	t.Parallel()
	first := newSite(t, lab.Options{Nodes: 1})
	first.StartAll()
	kept := first.fill(40)
	second := newSiteAt(t, first.prefix, troubled(1, "CHRONIK_REMOTE_BACKUP_INTERVAL=1s"))
	second.StartAll()
	second.create(orders, 1, tiered())
	l := second.produce(orders, 1, 0)
	second.awaitLog("belongs to another cluster")
	second.awaitOffset(orders, 1, topics.Latest, 300) // which takes longer than two times remote.grace
	second.stop(l)
	if n := second.proxy.count(func(r request) bool { return r.operation == "put" || r.operation == "delete" }); n > 0 {
		t.Errorf("the second cluster has written or removed %d times", n)
	}
	second.verify(l)
	first.verify(kept)
}

func TestWhatNothingRefersToGoesAfterTheGrace(t *testing.T) {
	t.Parallel()
	const deleted = "deleted"
	s := newSite(t, troubled(1))
	s.StartAll()
	s.create(deleted, 1, tiered("remote.backup.enable=false"))
	doomed := s.produce(deleted, 1, 0)
	first := s.fill(20)
	s.awaitOffset(deleted, 1, earliestLocal, 20)
	s.stop(doomed)
	model := s.segments(orders)[0].name
	_, belowCluster, _ := strings.Cut(model, "/")
	foreign := []string{path.Dir(model) + "/notes.txt", "another/" + belowCluster + archive.SuffixLog}
	for _, name := range foreign {
		must(t, s.bucket.Put(bounded(t), name, bucket.BodyOf([]byte("not of this cluster"))))
	}

	// The index of one upload is refused, so the node makes another and leaves a .log behind.
	var orphaned atomic.Pointer[time.Time]
	var removed atomic.Int32
	deletedAt := time.Now()
	s.proxy.follow(func(r request) treatment {
		now, since, ofOrders := time.Now(), &deletedAt, strings.Contains(r.path, "/topics/"+orders)
		if ofOrders && r.operation == "put" && strings.HasSuffix(r.path, archive.SuffixIndex) && orphaned.CompareAndSwap(nil, &now) {
			return treatment{status: http.StatusForbidden, code: "AccessDenied"}
		}
		if r.operation != "delete" || !isSegment(r) {
			return treatment{}
		}
		if ofOrders {
			since = orphaned.Load()
			removed.Add(1)
		}
		if since == nil || now.Sub(*since) < grace {
			t.Errorf("%s is removed too early", r.path)
		}
		return treatment{}
	})
	must(t, topics.Delete(bounded(t), s.admin(), deleted))
	second := s.produce(orders, 1, 1)
	s.Until(node.Deadline, "the removal", func(context.Context) error {
		if left := s.objects(deleted); len(left) > 0 || removed.Load() == 0 {
			return fmt.Errorf("%d objects of the deleted topic are left, and %d of the failed upload removed", len(left), removed.Load())
		}
		return nil
	})
	s.stop(second)
	for _, name := range foreign {
		_, err := s.bucket.Read(bounded(t), name, 100)
		must(t, errors.Join(err, s.bucket.Remove(bounded(t), name)))
	}
	s.awaitTidy(orders)
	s.verify(first, second)
}
