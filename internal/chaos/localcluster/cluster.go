package localcluster

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/chaos/process"
)

// Options describe a Cluster.
type Options struct {
	Binary string
	Dir    string // exists, and gets the configuration files and the data directories
	Nodes  int
	// Spare nodes have addresses and are no peers of the others, so they can be added later.
	Spare int
	Env   []string // has "CHRONIK_...=..." for all nodes
	Scope *process.Scope
	// Prepare, if set, may change a node before its configuration is written. Addresses that it leaves empty
	// get free ports.
	Prepare func(*Node) error
}

// Cluster is a set of nodes, none of which runs at first.
type Cluster struct {
	Nodes []*Node // are in the order of their ids, from 1, with the spare ones at the end
	Ports Ports

	options Options
}

// Node is the addresses, the files and the settings of one server. Changes apply from its next Launch.
type Node struct {
	ID                int32
	Kafka, Raft, HTTP string
	Data, Config      string   // are paths
	Binary            string   // takes the place of Options.Binary
	Env               []string // follows Options.Env
	Args              []string // are further flags of start

	OnLog        func(line string)             // is process.Options.OnLine
	StartCommand func(command *exec.Cmd) error // is process.Options.Start

	cluster *Cluster
}

// New reserves the ports and writes the configuration files.
func New(options Options) (*Cluster, error) {
	c := &Cluster{options: options}
	if err := c.layOut(); err != nil {
		c.Ports.Release()
		return nil, err
	}
	return c, nil
}

func (c *Cluster) layOut() error {
	for id := int32(1); int(id) <= c.options.Nodes+c.options.Spare; id++ {
		n := &Node{
			ID: id, cluster: c, Data: filepath.Join(c.options.Dir, fmt.Sprintf("data%d", id)),
			Config: filepath.Join(c.options.Dir, fmt.Sprintf("node%d.toml", id)),
		}
		if c.options.Prepare != nil {
			if err := c.options.Prepare(n); err != nil {
				return err
			}
		}
		unset := slices.DeleteFunc([]*string{&n.Kafka, &n.Raft, &n.HTTP}, func(a *string) bool { return *a != "" })
		if err := c.Ports.Take(unset...); err != nil {
			return err
		}
		c.Nodes = append(c.Nodes, n)
	}
	for _, n := range c.Nodes {
		if err := os.WriteFile(n.Config, []byte(n.toml()), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// Seeds returns the Kafka addresses of the nodes that are not spare.
func (c *Cluster) Seeds() (seeds []string) {
	for _, n := range c.Nodes[:c.options.Nodes] {
		seeds = append(seeds, n.Kafka)
	}
	return seeds
}

// toml is the configuration of a node. The peers are the same on all members; a spare node names itself too.
func (n *Node) toml() string {
	var b strings.Builder
	fmt.Fprintf(&b, "node_id = %d\ndata_dir = %q\n", n.ID, n.Data)
	fmt.Fprintf(&b, "\n[bind]\nkafka = %q\nraft = %q\nmetrics = %q\n", n.Kafka, n.Raft, n.HTTP)
	for _, peer := range n.cluster.Nodes {
		if member := int(peer.ID) <= n.cluster.options.Nodes; member || peer == n {
			fmt.Fprintf(&b, "\n[[peers]]\nid = %d\nkafka = %q\nraft = %q\n", peer.ID, peer.Kafka, peer.Raft)
		}
	}
	return b.String()
}

// Program returns the path of the binary that the node runs.
func (n *Node) Program() string { return cmp.Or(n.Binary, n.cluster.options.Binary) }

// Launch starts a process of the node, and does not wait until it serves.
func (n *Node) Launch() (*Server, error) {
	command := exec.Command(n.Program(), append([]string{"start", "--config", n.Config}, n.Args...)...)
	command.Env = slices.Concat(n.cluster.options.Env, n.Env)
	return StartServer(command,
		process.Options{Scope: n.cluster.options.Scope, OnLine: n.OnLog, Start: n.StartCommand})
}
