//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

const (
	erasureDeadline = 10 * time.Second
	erasureRounds   = 4
	// Each of erasureRecords live records of erasureRecordBytes is followed by a smaller one for each round.
	erasureRecords, erasureRecordBytes = 512, 512 << 10
	// erasedBytes is too large for erasure in place, so the live records of each file have to be copied.
	erasedBytes = 33 << 10
	// liveBytes are left after the first round.
	liveBytes   = erasureRecords * (erasureRecordBytes + (erasureRounds-1)*erasedBytes)
	erasedTopic = "erased"

	rewrittenBytes = "bytes written per live byte"
	laterBytes     = "of these after the first deadline"
)

var erasureScenario = scenario{
	name: "erasure-rewrites", about: "in each of four deadlines, records are deleted from all files of the WAL",
	metrics: []metric{{figure: rewrittenBytes}, {figure: laterBytes}}, only: []string{chronikName}, once: true,
	run: onNewNodes(1, erasureRewrites, "CHRONIK_STORAGE_ERASE_AFTER="+erasureDeadline.String(),
		"CHRONIK_STORAGE_WAL_FILE_BYTES=4MiB", "CHRONIK_STORAGE_CHECKPOINT_BYTES=16MiB"),
}

// erasureRewrites counts all that the process writes while clients only delete. Each round empties one
// partition of erasedTopic, and trims one record of keptTopic, whose other records must not be copied again.
func erasureRewrites(ctx context.Context, b *bench, s *system) (figures, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(s.addrs...), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	if err := errors.Join(s.writeMarked(ctx, client), b.settle(s)); err != nil {
		return nil, err
	}
	got := figures{rewrittenBytes: 0, laterBytes: 0}
	before, err := usageOf(s.nodes)
	if err != nil {
		return nil, err
	}
	for round := range int32(erasureRounds) {
		if err := s.expectOnDisk(erasureMark(round), true); err != nil {
			return nil, err
		}
		_, emptyErr := topics.DeleteRecords(ctx, client, erasedTopic, round, erasureRecords)
		_, trimErr := topics.DeleteRecords(ctx, client, keptTopic, 0, int64(round)+1)
		err := errors.Join(emptyErr, trimErr, backoff.Sleep(ctx, erasureDeadline),
			s.expectOnDisk(erasureMark(round), false))
		after, usageErr := usageOf(s.nodes)
		if err := errors.Join(err, usageErr); err != nil {
			return nil, err
		}
		share := float64(after.written-before.written) / liveBytes
		if got[rewrittenBytes] += share; round > 0 {
			got[laterBytes] += share
		}
		before = after
	}
	return got, nil
}

func erasureMark(round int32) []byte { return fmt.Appendf(nil, "erased-in-round-%d.", round) }

func (s *system) writeMarked(ctx context.Context, client *kgo.Client) error {
	err := errors.Join(s.createTopic(ctx, keptTopic, 1), s.createTopic(ctx, erasedTopic, erasureRounds))
	value := bytes.Repeat([]byte{'x'}, erasureRecordBytes)
	for i := int32(0); i < erasureRecords && err == nil; i++ {
		records := []*kgo.Record{{Topic: keptTopic, Key: erasureMark(i), Value: value}}
		for round := range int32(erasureRounds) {
			records = append(records, &kgo.Record{
				Topic: erasedTopic, Partition: round, Key: erasureMark(round), Value: value[:erasedBytes],
			})
		}
		err = client.ProduceSync(ctx, records...).FirstErr()
	}
	return err
}

// expectOnDisk checks whether any file of the first node contains a mark.
func (s *system) expectOnDisk(mark []byte, want bool) error {
	var found []string
	err := eachFile(filepath.Dir(s.nodes[0].log), func(name string, _ fs.DirEntry) error {
		content, err := os.ReadFile(name)
		if bytes.Contains(content, mark) {
			found = append(found, filepath.Base(name))
		}
		return err
	})
	if err == nil && (len(found) > 0) != want {
		err = fmt.Errorf("%q is in the files %v, want on disk=%t", mark, found, want)
	}
	return err
}
