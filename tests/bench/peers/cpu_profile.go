//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
)

// profileCPU saves CPU profiles of the first node of s in the directory of -cpuprofile, until stop is called.
// The length of a profile is fixed in advance, so each covers one second; go tool pprof merges them.
func (b *bench) profileCPU(ctx context.Context, s *system) (stop func()) {
	if b.profileDir == "" || b.scenario == "" || !s.isChronik() {
		return func() {}
	}
	prefix := filepath.Join(b.profileDir, fmt.Sprintf("%s.%s.%d", b.scenario, s.name, b.round+1))
	var stopped atomic.Bool
	var profiler sync.WaitGroup
	profiler.Go(func() {
		err := os.MkdirAll(b.profileDir, 0o755)
		for i := 0; err == nil && !stopped.Load(); i++ {
			err = get(ctx, "http://"+s.http[0]+"/debug/pprof/profile?seconds=1", func(body io.Reader) error {
				profile, err := io.ReadAll(body)
				if err != nil {
					return err
				}
				return os.WriteFile(fmt.Sprintf("%s.%03d.pprof", prefix, i), profile, 0o644)
			})
		}
		if err != nil {
			fmt.Fprintf(os.Stderr, "the CPU profiles %s are incomplete: %v\n", prefix, err)
		}
	})
	return func() {
		stopped.Store(true)
		profiler.Wait()
	}
}
