package chroniktest

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/internal/backoff"
)

// Program is a program under test that runs beside the broker, on a machine of its own. A test or Chaos can
// kill it and cut it off. It is safe for concurrent use.
type Program struct {
	of   *Broker
	name string
	main func(*Process) error
	host *memnet.Host

	finished chan struct{} // is closed when main has returned nil and left no actors, or has panicked

	saves atomic.Bool // The program has called Ledger.Save.

	mu         sync.Mutex
	saveFaults []*Fault // are those of FailSaves that have not ended
	running    *Process // is nil while the program is killed; during the pause after an exit it has ended
}

const programHostPrefix = "program-"

var programName = regexp.MustCompile(`^[\w.-]+$`)

// Go runs main on a new goroutine, as a process of a program. name identifies the program in the timeline,
// and consists of letters, digits, '.', '_' and '-'. Call Go twice with different names for two instances.
//
// main connects through the Process, and must return when Process.Context ends. If it returns an error, the
// program is started again after a second. If it returns nil, the program has finished, unless it has spawned
// actors: those run until the process is killed. A panic fails the test. The program is killed when the test
// ends.
//
// Each start calls main again. So the variables inside main are the memory of the process, and those outside
// stand for its database.
func (b *Broker) Go(name string, main func(p *Process) error) *Program {
	b.t.Helper()
	program := &Program{
		of: b, name: name, main: main, host: b.cluster.Network.Host(programHostPrefix + name),
		finished: make(chan struct{}),
	}
	if err := b.workload.addProgram(program); err != nil {
		b.report(err)
		close(program.finished)
		return program
	}
	program.start()
	return program
}

// start does nothing if the program runs or has finished.
func (p *Program) start() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running != nil || isClosed(p.finished) || p.of.alive.Err() != nil {
		return
	}
	process := p.of.newProcess(p.name, p.host, p)
	p.running = process
	p.of.spawn(func() {
		defer context.AfterFunc(p.of.alive, process.kill)()
		if killed, err := process.run(p.main); !killed {
			p.onExit(process, err)
		}
	})
}

func (p *Program) onExit(process *Process, err error) {
	if err != nil {
		p.of.timeline.Add("program %s has exited: %v", p.name, err)
		_ = backoff.Sleep(p.of.alive, restartPause) // start does nothing after the end of the test.
	}
	p.mu.Lock()
	current := p.running == process // Otherwise the test has killed or restarted the program meanwhile.
	if current {
		if p.running = nil; err == nil {
			close(p.finished)
		}
	}
	p.mu.Unlock()
	if current {
		p.start()
	}
}

// Kill ends the process as kill -9 does: its connections close, and only then does Process.Context end. So it
// cannot commit offsets or leave its group. Kill fails the test if the program does not run.
func (p *Program) Kill() {
	p.of.t.Helper()
	if !p.kill() {
		p.of.t.Errorf("chroniktest: cannot kill program %s, which has finished or is killed already", p.name)
		return
	}
	p.of.timeline.Add("kill program %s", p.name)
}

// kill reports whether the program was running.
func (p *Program) kill() bool {
	p.mu.Lock()
	process := p.running
	p.running = nil
	p.mu.Unlock()
	if process != nil {
		process.kill()
	}
	return process != nil
}

// stopTime is how long a program may take for an orderly stop before it is killed.
const stopTime = 10 * time.Second

// Stop ends the process as SIGTERM does, and returns when it has ended: Process.Stopping ends and the actors
// of Process.Spawn are stopped, while the connections stay open. So it can commit offsets and leave its
// group. It is killed after ten seconds. Stop fails the test if the program does not run.
func (p *Program) Stop() {
	p.of.t.Helper()
	if !p.stop() {
		p.of.t.Errorf("chroniktest: cannot stop program %s, which has finished or is killed already", p.name)
		return
	}
	p.of.timeline.Add("stop program %s", p.name)
}

// stop reports whether the program was running.
func (p *Program) stop() bool {
	p.mu.Lock()
	process := p.running
	p.running = nil
	p.mu.Unlock()
	if process == nil {
		return false
	}
	process.beginStop()
	select {
	case <-process.context.Done():
	case <-time.After(stopTime):
		p.of.timeline.Add("program %s has not stopped within %v, and is killed", p.name, stopTime)
		process.kill()
	}
	return true
}

// FailSaves makes the next count calls of Ledger.Save in this program return ErrSaveFailed.
func (p *Program) FailSaves(count int) *Fault {
	p.of.t.Helper()
	return p.of.require(p.failSaves(count))
}

func (p *Program) failSaves(count int) (*Fault, error) {
	fault := p.of.newFault("fail %d of the saves of program %s", count, p.name)
	if fault.want = count; count < 1 {
		return fault, errors.New("the count must be at least 1")
	}
	fault.arm(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.saveFaults = slices.DeleteFunc(p.saveFaults, func(other *Fault) bool { return other == fault })
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	p.saveFaults = append(p.saveFaults, fault)
	return fault, nil
}

// failsSave counts a call of Ledger.Save, and reports whether a fault hits it.
func (p *Program) failsSave() bool {
	p.saves.Store(true)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, fault := range p.saveFaults {
		if fault.Fired() < fault.want {
			fault.fire("")
			return true
		}
	}
	return false
}

// Restart kills the program if it runs, and starts it again. It fails the test if the program has finished.
func (p *Program) Restart() {
	p.of.t.Helper()
	if p.kill(); isClosed(p.finished) {
		p.of.t.Errorf("chroniktest: cannot restart program %s, which has finished", p.name)
		return
	}
	p.of.timeline.Add("restart program %s", p.name)
	p.start()
}

// Cut partitions the program from all nodes until Fault.End. Its connections stay open and carry nothing, so
// it runs on while its group gives its partitions to other members.
func (p *Program) Cut() *Fault {
	p.of.t.Helper()
	return p.of.require(p.cut())
}

func (p *Program) cut() (*Fault, error) {
	fault := p.of.newFault("cut off program %s", p.name)
	if p.of.plan.tcp {
		return fault, errors.New("with the option TCP, programs use the real network")
	}
	if isClosed(p.finished) {
		return fault, errors.New("it has finished")
	}
	return fault.begin(p.of.cutFromNodes(p.host)), nil
}

// Wait returns when the program has finished. Under Chaos it first waits for the end of the faults. It fails
// the test after five more minutes.
func (p *Program) Wait() {
	p.of.t.Helper()
	select {
	case <-p.finished:
		return
	case <-p.of.healed():
	}
	select {
	case <-p.finished:
	case <-time.After(patience):
		p.of.t.Errorf("chroniktest: program %s has not finished within %v", p.name, patience)
	}
}

// workload has the programs and the feeds of a Broker.
type workload struct {
	mu       sync.Mutex
	programs []*Program
	feeds    []*feed
}

func (w *workload) addProgram(program *Program) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case !programName.MatchString(program.name):
		return fmt.Errorf("the name of a program is %q, and needs letters, digits, '.', '_' or '-'", program.name)
	case slices.ContainsFunc(w.programs, func(other *Program) bool { return other.name == program.name }):
		return fmt.Errorf("two programs have the name %q", program.name)
	}
	w.programs = append(w.programs, program)
	return nil
}

// unfinished returns the programs that have not finished.
func (w *workload) unfinished() []*Program {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(w.programs), func(p *Program) bool { return isClosed(p.finished) })
}
