//go:build linux

package main

import (
	"bytes"
	"context"
	"os"
	"runtime/pprof"
	"testing"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

// What a profile of Go's runtime says under the label "actor" is found, and nothing else is taken for it.
func TestProfileAttributesCPUToActorKinds(t *testing.T) {
	var profile bytes.Buffer
	if err := pprof.StartCPUProfile(&profile); err != nil {
		t.Fatal(err)
	}
	cpu := func() time.Duration {
		used, err := stats.CPU(os.Getpid())
		if err != nil {
			t.Fatal(err)
		}
		return used
	}
	const worked = 300 * time.Millisecond
	pprof.Do(t.Context(), pprof.Labels("color", "red", "actor", "wal"), func(context.Context) {
		for begun := cpu(); cpu()-begun < worked; { // The profiler samples by CPU time.
		}
	})
	pprof.StopCPUProfile()
	times, err := timeByKind(&profile)
	if err != nil {
		t.Fatal(err)
	}
	if times["wal"] == 0 || times["wal"] < times[""] || times["red"] != 0 {
		t.Errorf("got %v, want nearly all of it for wal", times)
	}
}

func TestBrokenProfilesAreRefused(t *testing.T) {
	if _, err := timeByKind(bytes.NewReader([]byte("no profile"))); err == nil {
		t.Error("got no error")
	}
	if _, err := actorOf([][]byte{{1 << 3, 1, 2 << 3, 9}}, [][]byte{nil, []byte("actor")}); err == nil {
		t.Error("got no error for a label of a word that is not there")
	}
}
