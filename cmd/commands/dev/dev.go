package dev

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/chaos/localcluster"
)

// Command is chronik-server dev.
type Command struct {
	Flags
	Port    int  `name:"port" placeholder:"PORT" help:"Kafka port of node 1, such as 9092; the other nodes take the next ones (default: free ports)."`
	Verbose bool `name:"verbose" short:"v" help:"Print the logs of the nodes."`
	JSON    bool `name:"json" help:"Print the addresses as one line of JSON."`
}

// restartPause leaves time to watch a failover after the user has killed a node.
const restartPause = 5 * time.Second

// description is what the command prints when the cluster serves.
type description struct {
	Bootstrap string            `json:"bootstrap"`
	Console   string            `json:"console"`
	Registry  string            `json:"registry,omitempty"`
	Dir       string            `json:"dir"`
	Nodes     []nodeDescription `json:"nodes"`
}

type nodeDescription struct {
	ID    int32  `json:"id"`
	Kafka string `json:"kafka"`
	HTTP  string `json:"http"`
	PID   int    `json:"pid"`
}

// Run runs the cluster until ctx ends.
func (c *Command) Run(ctx context.Context, stdout, stderr io.Writer) (err error) {
	environ, err := c.Environment()
	if err != nil {
		return err
	}
	if c.Port < 0 || c.Port > math.MaxUint16+1-c.Nodes {
		return ops.Misuse("--port is %d, and must be 1 to %d", c.Port, math.MaxUint16+1-c.Nodes)
	}
	var fixed localcluster.Ports
	defer fixed.Release()
	cluster, err := localcluster.NewTemporary(localcluster.Options{
		Nodes: c.Nodes, Env: environ, Prepare: func(n *localcluster.Node) (err error) {
			if c.Port != 0 {
				n.Kafka, err = fixed.Reserve(c.Port + int(n.ID) - 1)
			}
			if errors.Is(err, syscall.EADDRINUSE) {
				return fmt.Errorf("the port %d is in use; give another --port, or none", c.Port+int(n.ID)-1)
			}
			return err
		},
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	registry, err := c.AddRegistry(cluster.Cluster)
	if err != nil {
		return err
	}
	serves := c.watch(cluster, stderr)
	if err := cluster.Start(ctx); err != nil {
		return err
	}
	if err := c.print(stdout, describe(cluster, registry)); err != nil {
		return err
	}
	serves.Store(true)
	<-ctx.Done()
	return nil
}

// watch reports the exits and restarts of nodes, once the result is set.
func (c *Command) watch(cluster *localcluster.Temporary, stderr io.Writer) *atomic.Bool {
	var mu sync.Mutex
	tell := func(format string, values ...any) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintf(stderr, format+"\n", values...)
	}
	for _, n := range cluster.Nodes {
		if c.Verbose {
			n.OnLog = func(line string) { tell("node %d | %s", n.ID, line) }
		}
	}
	var serves atomic.Bool
	var exited sync.Map
	cluster.RestartPause = restartPause
	cluster.OnExit = func(n *localcluster.Node, err error) {
		if exited.Store(n, true); serves.Load() {
			tell("Node %d has exited (%s), and starts again in %v.", n.ID, ExitText(err), restartPause)
		}
	}
	cluster.OnReady = func(n *localcluster.Node, server *localcluster.Server) {
		if _, found := exited.Load(n); found {
			tell("Node %d serves again, as process %d.", n.ID, server.PID())
		}
	}
	return &serves
}

// ExitText says how a process has ended.
func ExitText(err error) string {
	if err == nil {
		return "exit status 0"
	}
	return err.Error()
}

func describe(cluster *localcluster.Temporary, registry string) description {
	d := description{
		Bootstrap: strings.Join(cluster.Seeds(), ","), Console: "http://" + cluster.Nodes[0].HTTP,
		Registry: registry, Dir: cluster.Scope.Dir,
	}
	for _, n := range cluster.Nodes {
		d.Nodes = append(d.Nodes, nodeDescription{n.ID, n.Kafka, n.HTTP, cluster.Server(n).PID()})
	}
	return d
}

func (c *Command) print(stdout io.Writer, d description) error {
	if c.JSON {
		return json.NewEncoder(stdout).Encode(d)
	}
	var text strings.Builder
	fmt.Fprintf(&text, "Bootstrap  %s\nConsole    %s\n", d.Bootstrap, d.Console)
	if d.Registry != "" {
		fmt.Fprintf(&text, "Registry   %s\n", d.Registry)
	}
	for _, n := range d.Nodes {
		fmt.Fprintf(&text, "Node %d     %s, process %d\n", n.ID, n.Kafka, n.PID)
	}
	fmt.Fprintf(&text, "\nFor the other commands: export CHRONIK_SERVER=%s\n", d.Bootstrap)
	text.WriteString("Ctrl-C ends the cluster and deletes all of its data.\n")
	_, err := io.WriteString(stdout, text.String())
	return err
}
