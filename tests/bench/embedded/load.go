//go:build unix

package main

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"os"
	"runtime/pprof"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	partitions = 6
	// sampleEvery says of which records the latency is taken, since reading the clock for each would show.
	sampleEvery = 17
	warmUp      = time.Second
)

// load keeps a number of records unacknowledged. Each has a slot, which is sent again when it is
// acknowledged.
type load struct {
	keys, values [][]byte
	sent         int // belongs to the producer
	epoch        time.Time
	received     atomic.Int64

	mu        sync.Mutex
	latencies []time.Duration
}

// result has the consumed records per second, the CPU seconds of the process per record, and the 99th
// percentile of the seconds from sending to consuming.
type result struct{ Rate, CPU, P99 float64 }

func newLoad(size, window int) *load {
	l := &load{epoch: time.Now()}
	for i := range 1024 {
		l.keys = append(l.keys, []byte(strconv.Itoa(i)))
	}
	for range window {
		value := make([]byte, size)
		rand.Read(value)
		l.values = append(l.values, value)
	}
	return l
}

func (l *load) record(slot int) (key, value []byte) {
	var at time.Duration
	if l.sent++; l.sent%sampleEvery == 0 || len(l.values) == 1 {
		at = time.Since(l.epoch)
	}
	binary.LittleEndian.PutUint64(l.values[slot], uint64(at))
	return l.keys[l.sent%len(l.keys)], l.values[slot]
}

// consume takes the latency of a record. The caller adds to received.
func (l *load) consume(value []byte) {
	if at := time.Duration(binary.LittleEndian.Uint64(value)); at != 0 {
		l.mu.Lock()
		l.latencies = append(l.latencies, time.Since(l.epoch)-at)
		l.mu.Unlock()
	}
}

func (l *load) takeLatencies() []time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	taken := l.latencies
	l.latencies = nil
	return taken
}

func (l *load) measure() result {
	for l.received.Load() == 0 {
		time.Sleep(time.Millisecond)
	}
	time.Sleep(warmUp)
	if *profile != "" {
		file, err := os.Create(*profile)
		check(err)
		check(pprof.StartCPUProfile(file))
		defer pprof.StopCPUProfile()
	}
	l.takeLatencies()
	begun, before, cpu := time.Now(), l.received.Load(), cpuTime()
	time.Sleep(*duration)
	records := float64(l.received.Load() - before)
	r := result{Rate: records / time.Since(begun).Seconds(), CPU: (cpuTime() - cpu).Seconds() / records}
	latencies := l.takeLatencies()
	if len(latencies) == 0 {
		check(errors.New("no record was consumed during the run"))
	}
	slices.Sort(latencies)
	r.P99 = latencies[len(latencies)*99/100].Seconds()
	return r
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
