package bench

import (
	"encoding/json"
	"fmt"
	"os"
)

// Listening is the first line that the floor prints.
type Listening struct {
	Addr string `json:"addr"`
}

// Throughput is the result of producing or consuming.
type Throughput struct {
	Records int64   `json:"records"`
	Bytes   int64   `json:"bytes"` // of record values
	Batches int64   `json:"batches,omitempty"`
	Seconds float64 `json:"seconds"`
}

// BehindResult is the result of consuming old records during a flood.
type BehindResult struct {
	Consumed Throughput `json:"consumed"`
	Produced Throughput `json:"produced"`
}

// RoundTrips is the result of a run of small requests, or of the floor's fdatasync calls.
type RoundTrips struct {
	Requests int     `json:"requests"`
	Seconds  float64 `json:"seconds"`
	P50      float64 `json:"p50_us"`
	P99      float64 `json:"p99_us"`
}

// Rate returns the requests per second.
func (s RoundTrips) Rate() float64 { return float64(s.Requests) / s.Seconds }

// IdleCount is the number of idle connections or share groups that the client has created.
type IdleCount struct {
	Connections int `json:"connections"`
}

// ShareResult is the result of consuming through a share group: first a backlog, then at a fixed rate.
type ShareResult struct {
	Records int     `json:"records"`
	Seconds float64 `json:"seconds"` // until the whole backlog was acknowledged
	Failed  int     `json:"failed"`  // refused by the broker
	Latency Latency `json:"latency"` // from when a record was due until its acknowledgement was answered
}

// ShareStateResult compares the latency of a share acknowledgement (Local) with an estimate of what it would
// be if another node held the share-partition's state (Remote).
type ShareStateResult struct {
	Local  Latency `json:"here"`
	Remote Latency `json:"there"`
}

// QueueResult is the result of sending jobs through a work queue.
type QueueResult struct {
	Rate         float64 `json:"rate"`          // jobs a second after the first tenth of them
	StartSeconds float64 `json:"start_seconds"` // from the first job until that tenth was finished
	JobSeconds   float64 `json:"job_seconds"`   // the mean time that a worker took for a job
	Late         Latency `json:"late"`          // from when a scheduled job was due until a worker had it
}

// Latency holds the percentiles of a latency distribution, in microseconds.
type Latency struct {
	P50  float64 `json:"p50_us"`
	P99  float64 `json:"p99_us"`
	P999 float64 `json:"p999_us"`
	Max  float64 `json:"max_us"`
}

// FixedRateResult is the result of producing at a fixed rate while consuming.
type FixedRateResult struct {
	Sent    int     `json:"sent"`
	Lost    int     `json:"lost"`   // not received within the time
	Failed  int     `json:"failed"` // refused by the broker
	Seconds float64 `json:"seconds"`
	Latency Latency `json:"latency"` // from when a record was due until it was received
}

// Acked is the time at which a record was acknowledged, or at which the client began to poll the broker.
type Acked struct {
	UnixNano int64 `json:"unix_nano"`
}

// Print prints one result as a line of JSON.
func Print(result any) error {
	line, err := json.Marshal(result)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(os.Stdout, "%s\n", line)
	return err
}
