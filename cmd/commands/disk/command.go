package disk

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// Command is chronik-server disk.
type Command struct {
	session.Flags

	List  List  `cmd:"" help:"List the data directories of the nodes, and the replicas that move between them. --json: what is not known is null."`
	Drain Drain `cmd:"" help:"Move all replicas of a directory to the other directories of its node, and put no new ones there."`
	Move  Move  `cmd:"" help:"Move a node's replica of one partition to another of its directories or shards, and keep it there."`

	GiveUp GiveUp `cmd:"" name:"give-up" help:"Replace the replicas of a failed directory now, on the other directories of its node."`
	Format Format `cmd:"" help:"Mark an empty directory on this machine as a new disk."`
}

// node is a node whose directories a command works on.
type node struct {
	id     int32
	client *kadm.Client
}

// connect returns the node with an id, which must be running.
func connect(s *session.Session, id int32) (node, error) {
	client, err := s.Admin()
	if err != nil {
		return node{}, err
	}
	brokers, err := client.ListBrokers(s.Context)
	if err == nil && !slices.Contains(brokers.NodeIDs(), id) {
		err = fmt.Errorf("the cluster has no node %d, or that node is down", id)
	}
	return node{id, client}, err
}

func (n node) describe(ctx context.Context) (kadm.DescribedLogDirs, error) {
	dirs, err := n.client.DescribeBrokerLogDirs(ctx, n.id, nil)
	if err != nil {
		return nil, fmt.Errorf("the directories of node %d are not known: %w", n.id, err)
	}
	return dirs, nil
}

// find returns the directory that the user has named, which must be online.
func (n node) find(dirs kadm.DescribedLogDirs, name string) (kadm.DescribedLogDir, error) {
	dir, found := dirs[path.Clean(name)]
	if !found {
		known := slices.Sorted(maps.Keys(dirs))
		return dir, ops.Misuse("node %d has no directory %s; it has %s", n.id, name, strings.Join(known, ", "))
	}
	if dir.Err != nil {
		return dir, fmt.Errorf("%s on node %d is offline; cluster status says what to do", dir.Dir, n.id)
	}
	return dir, nil
}

// replicasIn returns the number and the size of the replicas in a directory, without those that arrive.
func replicasIn(dir kadm.DescribedLogDir) (count int, bytes int64) {
	dir.Topics.Each(func(p kadm.DescribedLogDirPartition) {
		if !p.IsFuture {
			count, bytes = count+1, bytes+p.Size
		}
	})
	return count, bytes
}

// transfer is a replica that moves to another directory, or waits to.
type transfer struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	From        string `json:"from"`
	To          string `json:"to"`
	Bytes       int64  `json:"bytes"`
	CopiedBytes int64  `json:"copied_bytes"`
}

// transfersOf returns the moves of a node, by destination, topic and partition.
func transfersOf(dirs kadm.DescribedLogDirs) (transfers []transfer) {
	for _, dir := range dirs.Sorted() {
		for _, p := range dir.Topics.Sorted() {
			if !p.IsFuture {
				continue
			}
			source, _ := currentReplica(dirs, p.Topic, p.Partition)
			transfers = append(transfers, transfer{
				Topic: p.Topic, Partition: p.Partition, From: source.Dir, To: dir.Dir, Bytes: source.Size,
				CopiedBytes: min(p.Size, source.Size),
			})
		}
	}
	return transfers
}

// currentReplica returns the replica of a partition that is in use.
func currentReplica(
	dirs kadm.DescribedLogDirs, topic string, partition int32,
) (replica kadm.DescribedLogDirPartition, found bool) {
	for _, dir := range dirs {
		if p, there := dir.Topics.Lookup(topic, partition); there && !p.IsFuture {
			return p, true
		}
	}
	return replica, false
}
