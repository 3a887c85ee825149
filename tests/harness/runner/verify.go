package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"
)

// These variables go from make verify to the stages of a target.
const (
	resultsVariable = "RUNNER_RESULTS" // It has the directory for their results.
	resumeVariable  = "RUNNER_RESUME"  // It has the root of the checkout if they may keep results of packages.
)

// verification runs and reports the targets of make verify in one checkout.
type verification struct {
	out     io.Writer // Lanes write to it concurrently.
	root    string
	targets []target
}

// verdict is the stored result of a target's last run.
type verdict struct {
	Hash             string
	Finished, Passed bool
	Failures         int // It counts the failed runs with this hash, so that a flaky test stays visible.
	Start            time.Time
	Wall, CPU        time.Duration
}

// run makes the named targets, by default all, unless they have passed with their current inputs.
func (v verification) run(names []string) error {
	for _, name := range names {
		if !slices.ContainsFunc(v.targets, func(t target) bool { return t.name == name }) {
			return fmt.Errorf("make verify has no stage %q; make verify-status lists the stages", name)
		}
	}
	errs := make([]error, len(v.targets))
	runLane := func(chosen lane) {
		for i, t := range v.targets {
			if t.lane == chosen && (len(names) == 0 || slices.Contains(names, t.name)) {
				errs[i] = v.update(t)
			}
		}
	}
	var background sync.WaitGroup
	background.Go(func() { runLane(computing) })
	runLane(realTime)
	background.Wait()
	runLane(alone)
	if len(names) == 0 {
		errs = append(errs, v.status())
	}
	return errors.Join(errs...)
}

// update makes one target unless it has passed with its current inputs, and stores the verdict.
func (v verification) update(t target) error {
	lock, err := v.lock(t)
	if err != nil {
		return err
	}
	defer lock.Close()
	before, err := readCheckout(v.root)
	if err != nil {
		return err
	}
	last, next := v.lastVerdict(t), verdict{Hash: t.hash(before), Start: time.Now()}
	if last.Hash == next.Hash && last.Passed {
		fmt.Fprintf(v.out, "%s has passed with the same inputs\n", t.name)
		return nil
	} else if last.Hash == next.Hash {
		next.Failures = last.Failures
	}
	if err := storeJSON(v.path(t)+".json", next); err != nil {
		return err
	}
	var measured stage
	failure := v.make(t, &measured)
	next.Finished, next.Passed, next.Wall, next.CPU = true, failure == nil, measured.Wall, measured.CPU
	if failure != nil {
		next.Failures++
		failure = fmt.Errorf("make %s: %w; its output is in %s.log", t.name, failure, v.path(t))
	}
	after, err := readCheckout(v.root)
	if err == nil && t.hash(after) != next.Hash {
		err = fmt.Errorf("the inputs of %s have changed while it ran", t.name)
	}
	if err != nil {
		next.Hash = ""
	}
	return errors.Join(failure, err, storeJSON(v.path(t)+".json", next))
}

func (v verification) make(t target, measured *stage) error {
	resume := ""
	if t.byPackage {
		resume = v.root
	} else if err := os.RemoveAll(v.path(t)); err != nil {
		return err
	}
	log, err := os.Create(v.path(t) + ".log")
	if err != nil {
		return err
	}
	command := exec.Command("make", "-k", t.name)
	if t.lane == computing {
		command = exec.Command("nice", append([]string{"-n", "10"}, command.Args...)...)
	}
	// A flag of the calling make, such as -i, could turn a failure into a success.
	command.Env = append(os.Environ(), "MAKEFLAGS=", resultsVariable+"="+v.path(t), resumeVariable+"="+resume)
	command.Dir = v.root
	err = measured.run(command, func(line []byte) { fmt.Fprintf(io.MultiWriter(log, v.out), "%s\n", line) })
	if _, missing := os.Stat(v.path(t)); !t.byPackage && errors.Is(missing, os.ErrNotExist) {
		// The recipe runs its commands without the runner, so the target as a whole is its only stage.
		measured.Name, measured.Failed = t.name, err != nil
		err = errors.Join(err, measured.store(v.path(t)))
	}
	return errors.Join(err, log.Close())
}

// lock waits until no other call of make verify runs the target. Closing the file releases the lock.
func (v verification) lock(t target) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(v.path(t)), 0o755); err != nil {
		return nil, err
	}
	file, err := os.Create(v.path(t) + ".lock")
	if err != nil {
		return nil, err
	}
	err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		fmt.Fprintf(v.out, "waiting for the other make verify that runs %s\n", t.name)
		err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", file.Name(), err), file.Close())
	}
	return file, nil
}

func (v verification) path(t target) string { return filepath.Join(v.root, "bin", "verify", t.name) }

// lastVerdict returns the zero value if the target has no readable verdict.
func (v verification) lastVerdict(t target) (last verdict) {
	if loadJSON(v.path(t)+".json", &last) != nil {
		return verdict{}
	}
	return last
}
