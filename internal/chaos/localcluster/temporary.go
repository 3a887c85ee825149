package localcluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/process"
)

// startTime bounds how long the nodes take to serve, on a machine that is busy with other work.
const startTime = 2 * time.Minute

// temporarySettings keep the files small, and let users inject faults.
var temporarySettings = []string{"CHRONIK_STORAGE_WAL_FILE_BYTES=8MiB", "CHRONIK_ADMIN_FAULTS=true"}

// Temporary is a cluster of processes of the running binary, in a directory that is removed with it.
type Temporary struct {
	*Cluster
	Scope    *process.Scope
	Services []*process.Service // are in the order of Nodes, after Start

	// RestartPause is the time after which a node that has exited by itself is started again.
	RestartPause time.Duration
	// OnReady and OnExit, if set, hear that a process of a node serves, and that it has exited by itself.
	OnReady func(*Node, *Server)
	OnExit  func(*Node, error)

	mu      sync.Mutex
	servers map[*Node]*Server // has the latest process of each node
}

// NewTemporary lays out a cluster. It sets the options Binary, Dir and Scope.
func NewTemporary(options Options) (_ *Temporary, err error) {
	if options.Binary, err = os.Executable(); err != nil {
		return nil, fmt.Errorf("find this program: %w", err)
	}
	if options.Scope, err = process.NewScope(); err != nil {
		return nil, err
	}
	options.Dir, options.Env = options.Scope.Dir, slices.Concat(temporarySettings, options.Env)
	cluster, err := New(options)
	if err != nil {
		return nil, errors.Join(err, options.Scope.Close())
	}
	return &Temporary{Cluster: cluster, Scope: options.Scope, servers: map[*Node]*Server{}}, nil
}

// Start starts all nodes, and returns when they serve. It fails if a node exits before that.
func (t *Temporary) Start(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	results := make(chan error, len(t.Nodes))
	for _, n := range t.Nodes {
		service := t.newService(n)
		t.Services = append(t.Services, service)
		if err := service.Start(); err != nil {
			return fmt.Errorf("start node %d: %w", n.ID, err)
		}
		go func(first *Server) {
			if err := first.Await(ctx); err != nil {
				results <- fmt.Errorf("start node %d: %w", n.ID, err)
			} else {
				results <- nil
			}
		}(t.Server(n))
	}
	for range t.Nodes {
		if err := <-results; err != nil {
			return err
		}
	}
	return nil
}

func (t *Temporary) newService(n *Node) *process.Service {
	return &process.Service{
		Pause: t.RestartPause,
		Launch: func() (*process.Process, error) {
			server, err := n.Launch()
			if err != nil {
				return nil, err
			}
			t.mu.Lock()
			defer t.mu.Unlock()
			t.servers[n] = server
			go func() {
				if server.Await(context.Background()) == nil && t.OnReady != nil {
					t.OnReady(n, server)
				}
			}()
			return server.Process, nil
		},
		OnExit: func(err error) bool {
			if t.OnExit != nil {
				t.OnExit(n, err)
			}
			return true
		},
	}
}

// Server returns the latest process of a node.
func (t *Temporary) Server(n *Node) *Server {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.servers[n]
}

// Close kills the nodes and all other processes of Scope, and removes the directory.
func (t *Temporary) Close() error {
	for _, service := range t.Services {
		service.Finish()
	}
	defer t.Ports.Release()
	return t.Scope.Close()
}
