package bench

import (
	"encoding/json"
	"fmt"
	"os"
)

// Listening is what the floor says on its first line.
type Listening struct {
	Addr string `json:"addr"`
}

// Throughput is what the client says at the end of producing or consuming.
type Throughput struct {
	Records int64   `json:"records"`
	Bytes   int64   `json:"bytes"` // of record values
	Seconds float64 `json:"seconds"`
}

// RoundTrips is what the client says after sending small requests, and the floor after syncing.
type RoundTrips struct {
	Requests int     `json:"requests"`
	Seconds  float64 `json:"seconds"`
	P50      float64 `json:"p50_us"`
	P99      float64 `json:"p99_us"`
}

// Rate returns the requests per second.
func (s RoundTrips) Rate() float64 { return float64(s.Requests) / s.Seconds }

// IdleCount is what the client says when all its idle connections are open.
type IdleCount struct {
	Connections int `json:"connections"`
}

// ShareResult is what the client says after records went through a share group, as fast as they could and at a
// fixed rate.
type ShareResult struct {
	Records int     `json:"records"`
	Seconds float64 `json:"seconds"` // from the first one sent to the last one acknowledged by a worker
	Failed  int     `json:"failed"`  // refused by the broker
	Latency Latency `json:"latency"` // from when a record was due until its acknowledgement was answered
}

// ShareStateResult is what the client says after acknowledging one record of a share group after the other, and after
// the same with the state of records in a partition that another node leads.
type ShareStateResult struct {
	Local  Latency `json:"here"`
	Remote Latency `json:"there"`
}

// Latency is a spread of times.
type Latency struct {
	P50  float64 `json:"p50_us"`
	P99  float64 `json:"p99_us"`
	P999 float64 `json:"p999_us"`
	Max  float64 `json:"max_us"`
}

// FixedRateResult is what the client says after sending at a fixed rate and receiving.
type FixedRateResult struct {
	Sent    int     `json:"sent"`
	Lost    int     `json:"lost"`   // not received within the time
	Failed  int     `json:"failed"` // refused by the broker
	Seconds float64 `json:"seconds"`
	Latency Latency `json:"latency"` // from when a record was due until it was received
}

// Acked is what the client says when a record has been acknowledged, or when it begins to look.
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
