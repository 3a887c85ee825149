package node

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/localcluster"
	"github.com/chronik-go/chronik/internal/chaos/process"
)

// Options say how to start a node.
type Options struct {
	Binary  string
	Data    string
	Address string   // of the Kafka listener; empty if Env defines the listeners
	Env     []string // "CHRONIK_...=..."
	Args    []string // further flags of start, without Config
	// Config, if set, is a file that says all of it; Address and HTTP are what it names, and Data is not used.
	Config string
	HTTP   string // of the HTTP listener; a free address if empty
	// Start, if set, starts the process in place of command.Start: in a namespace, for example.
	Start func(command *exec.Cmd) error
	// OnLine, if set, hears every log message on the goroutine that reads the log.
	OnLine func(message string)
	// OnLog, if set, hears every line of the log as it stands there, on the same goroutine. It may keep it.
	OnLog func(line string)
}

// command is what starts the server.
func (o Options) command() *exec.Cmd {
	if o.Config != "" {
		return exec.Command(o.Binary, "start", "--config", o.Config)
	}
	args := []string{"start", "--data-dir", o.Data}
	if o.Address != "" {
		args = append(args, "--bind", o.Address)
	}
	return exec.Command(o.Binary, append(args, o.Args...)...)
}

// Process is a running server with its whole log.
type Process struct {
	*localcluster.Server
	Address string // of the Kafka listener, with the port it got
	HTTP    string // of the HTTP listener

	mu  sync.Mutex
	log bytes.Buffer
}

// Launch starts a server and does not wait until it serves.
func Launch(options Options) (_ *Process, err error) {
	if options.HTTP == "" {
		if options.HTTP, err = FreeAddress(); err != nil {
			return nil, err
		}
	}
	p, command := &Process{Address: options.Address, HTTP: options.HTTP}, options.command()
	command.Env = append([]string{"CHRONIK_BIND_METRICS=" + options.HTTP}, options.Env...)
	p.Server, err = localcluster.StartServer(command, process.Options{
		Start: options.Start, OnLine: func(line string) { p.keep(line, options) },
	})
	if err != nil {
		return nil, err
	}
	return p, nil
}

// Start starts a server and returns when it serves.
func Start(ctx context.Context, options Options) (*Process, error) {
	p, err := Launch(options)
	if err != nil {
		return nil, err
	}
	return p, p.Await(ctx)
}

func (p *Process) keep(line string, options Options) {
	p.mu.Lock()
	p.log.WriteString(line + "\n")
	p.mu.Unlock()
	if options.OnLog != nil {
		options.OnLog(line)
	}
	var entry struct{ Message string }
	if options.OnLine != nil && json.Unmarshal([]byte(line), &entry) == nil { // The trace of a crash is no JSON.
		options.OnLine(entry.Message)
	}
}

// Log returns what the server logged so far.
func (p *Process) Log() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.String()
}

// Stop asks the server to stop and waits. It fails when the server does not stop in order within the time.
func (p *Process) Stop(within time.Duration) error {
	if err := p.Server.Stop(within); err != nil {
		return fmt.Errorf("%w\n%s", err, p.Tail())
	}
	return nil
}
