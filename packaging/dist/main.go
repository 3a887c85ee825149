package main

import (
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// root is the folder of the repository, seen from here.
const root = "../.."

func main() {
	only := flag.String("only", "", "build for one system, such as linux/amd64, and not for all")
	out := flag.String("out", filepath.Join(root, "dist"), "folder for the results; it is emptied first")
	flag.Parse()
	if err := run(*only, *out); err != nil {
		fmt.Fprintln(os.Stderr, "dist:", err)
		os.Exit(1)
	}
}

func run(only, out string) error {
	targets, err := choose(only)
	if err != nil {
		return err
	}
	if err := clearFolder(out); err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "chronik-dist-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }() // a leftover in the temporary folder does no harm
	r, err := newRelease(targets, work, out)
	if err != nil {
		return err
	}
	if err := together(r.archives, r.packages, r.images, r.chart); err != nil {
		return err
	}
	return r.checksums()
}

// together runs independent steps concurrently, since each spends most of its time on compression.
func together(steps ...func() error) error {
	failures := make([]error, len(steps))
	var running sync.WaitGroup
	for i, step := range steps {
		running.Go(func() { failures[i] = step() })
	}
	running.Wait()
	return errors.Join(failures...)
}

// clearFolder makes the folder for the results. It removes only what looks like results.
func clearFolder(out string) error {
	old, err := filepath.Glob(filepath.Join(out, "chronik*"))
	if err != nil {
		return err
	}
	for _, name := range append(old, filepath.Join(out, sumsFile)) {
		if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return os.MkdirAll(out, 0o755)
}

const sumsFile = "SHA256SUMS"

// checksums writes what "sha256sum --check SHA256SUMS" reads.
func (r *release) checksums() error {
	names, err := filepath.Glob(filepath.Join(r.out, "chronik*")) // in alphabetical order
	if err != nil {
		return err
	}
	var lines strings.Builder
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		fmt.Fprintf(&lines, "%x  %s\n", sha256.Sum256(text), filepath.Base(name))
	}
	fmt.Print(lines.String())
	return os.WriteFile(filepath.Join(r.out, sumsFile), []byte(lines.String()), 0o644)
}
