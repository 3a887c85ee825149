//go:build linux

package main

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/bench"
)

// maxLagBytes is how far the consumers of saturate may be behind together, before the producers pause.
const maxLagBytes = 128 << 20

// saturate floods the brokers for t.duration with t.connections light producers. t.groups light consumers
// read each batch. The time ends when they have read the last one.
func saturate(t task) (any, error) {
	leaders, err := t.lightStreams()
	if err != nil {
		return nil, err
	}
	var acknowledged, consumed atomic.Int64
	batchBytes := int64(t.batchRecords() * t.record)
	lag := func() int64 { return (acknowledged.Load()*int64(t.groups) - consumed.Load()) * batchBytes }
	begun := time.Now()
	var producers []func() error
	for i := range t.connections {
		s := *leaders[i%len(leaders)]
		first := i / len(leaders) * s.perRequest % len(s.active)
		s.active, s.requests = slices.Concat(s.active[first:], s.active[:first]), math.MaxInt
		s.acknowledged = func(batches int) { acknowledged.Add(int64(batches)) }
		s.pause = func() bool {
			for lag() > maxLagBytes && time.Since(begun) < t.duration {
				time.Sleep(time.Millisecond)
			}
			return time.Since(begun) < t.duration
		}
		producers = append(producers, s.produce)
	}
	ended := make(chan error, 1+len(leaders)*t.groups) // A consumer ends only with an error.
	for _, s := range slices.Repeat(leaders, t.groups) {
		go func() {
			ended <- t.readHeaders(s.leader, s.led, func(int32, *batch.Header, bool) bool {
				consumed.Add(1)
				return true
			})
		}()
	}
	go func() {
		err := together(producers...)
		for ; err == nil && lag() > 0; time.Sleep(time.Millisecond) {
			if time.Since(begun) > t.duration+patience {
				err = errors.New("the consumers lack acknowledged batches")
			}
		}
		ended <- err
	}()
	err = <-ended
	batches := acknowledged.Load()
	return bench.Throughput{
		Batches: batches, Records: batches * int64(t.batchRecords()), Bytes: batches * batchBytes,
		Seconds: time.Since(begun).Seconds(),
	}, err
}

// jsonValues returns values that compress about as well as the events of an application.
func jsonValues(count, size int) (values [][]byte) {
	for range count {
		var value []byte
		for len(value) < size {
			value = fmt.Appendf(value, `{"id":%d,"user":"u-%d","event":"checkout","cents":%d}`,
				rand.Int32(), rand.IntN(10_000), rand.IntN(500))
		}
		values = append(values, value[:size])
	}
	return values
}
