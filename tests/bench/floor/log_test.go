//go:build linux

package main

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The batches are small and large, and one request has more of them than one system call takes.
func TestRecordsComeBackFromTheSharedLog(t *testing.T) {
	const partitions = 1500
	client := serveTopic(t, partitions)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	value := func(partition int32, offset int64) []byte {
		repeats := 1
		if offset == 1 && partition%100 == 0 {
			repeats = sendfileBytes
		}
		return bytes.Repeat(fmt.Append(nil, partition, offset), repeats)
	}
	const rounds = 3
	for offset := range int64(rounds) {
		for p := range int32(partitions) {
			client.Produce(ctx, &kgo.Record{Partition: p, Value: value(p, offset)}, nil)
		}
		if err := client.Flush(ctx); err != nil {
			t.Fatal(err)
		}
	}
	client.AddConsumeTopics("t")
	for read := 0; read < rounds*partitions; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("after %d records: %v", read, err)
		}
		for _, r := range fetches.Records() {
			if read++; !bytes.Equal(r.Value, value(r.Partition, r.Offset)) {
				t.Fatalf("partition %d has %.20q at offset %d", r.Partition, r.Value, r.Offset)
			}
		}
	}
}

func serveTopic(t *testing.T, partitions int) *kgo.Client {
	l, err := openLog(t.TempDir())
	must(t, err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	s := &server{at: listener.Addr().(*net.TCPAddr), topics: map[string]*topic{}, commits: make(chan commit)}
	s.create("t", partitions)
	go func() { t.Error((&committer{log: l, queue: s.commits}).run()) }()
	go s.accept(listener)
	client, err := kgo.NewClient(kgo.SeedBrokers(s.at.String()), kgo.DefaultProduceTopic("t"),
		kgo.ManualFlushing(), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(10*time.Millisecond))
	must(t, err)
	t.Cleanup(client.Close)
	return client
}

func TestFileIsKeptUntilItsLastTopicIsDeleted(t *testing.T) {
	l, err := openLog(t.TempDir())
	must(t, err)
	s, first := &server{topics: map[string]*topic{}}, l.current.Name()
	names := []string{"a", "b"}
	for _, name := range names {
		s.create(name, 1)
		file, at, err := l.append([][]byte{{1}})
		must(t, err)
		s.topics[name].partitions[0].publish(extent{file, at, 1}, 1)
	}
	must(t, l.roll())
	for _, name := range names {
		_, err := os.Stat(first)
		must(t, err)
		must(t, s.remove(name))
	}
	if _, err := os.Stat(first); !os.IsNotExist(err) {
		t.Errorf("got %v, want the file removed", err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
