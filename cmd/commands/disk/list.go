package disk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/statustext"
	"github.com/chronik-go/chronik/internal/show"
)

// List is chronik-server disk list.
type List struct {
	Node *int32 `arg:"" optional:"" name:"node" help:"Only the node with this id."`
}

const (
	// nodeTimeout keeps a node that hangs from hiding the others.
	nodeTimeout = 10 * time.Second
	// maxListedMoves bounds the table of moves, since a drain may have thousands that wait.
	maxListedMoves = 20
)

// directory is what is printed about a directory.
type directory struct {
	NodeID       int32      `json:"node_id"`
	Path         string     `json:"path"`
	State        string     `json:"state"`
	Error        string     `json:"error,omitempty"`
	Shards       *int       `json:"shards"`
	Replicas     *int       `json:"replicas"`
	ReplicaBytes *int64     `json:"replica_bytes"`
	TotalBytes   *int64     `json:"total_bytes"`
	FreeBytes    *int64     `json:"free_bytes"`
	Arriving     []transfer `json:"arriving"`
}

// Run lists the directories. It fails only if no node has answered.
func (l *List) Run(s *session.Session) error {
	nodes, err := l.selectNodes(s)
	if err != nil {
		return err
	}
	found, failures := []directory{}, []error(nil)
	for _, n := range nodes {
		ctx, cancel := context.WithTimeout(s.Context, nodeTimeout)
		if dirs, err := n.describe(ctx); err != nil {
			failures = append(failures, err)
		} else {
			found = append(found, directoriesOf(dirs, reportedDirs(ctx, s, n.id))...)
		}
		cancel()
	}
	if len(failures) == len(nodes) {
		return errors.Join(failures...)
	}
	for _, err := range failures {
		s.Note("%v", err)
	}
	if s.JSON {
		return s.Value(found)
	}
	return errors.Join(printDirectories(s.Printer, found), printTransfers(s.Printer, found))
}

func (l *List) selectNodes(s *session.Session) (nodes []node, err error) {
	if l.Node != nil {
		only, err := connect(s, *l.Node)
		return []node{only}, err
	}
	client, err := s.Admin()
	if err != nil {
		return nil, err
	}
	noteDownNodes(s)
	brokers, err := client.ListBrokers(s.Context)
	for _, id := range slices.Sorted(slices.Values(brokers.NodeIDs())) {
		nodes = append(nodes, node{id, client})
	}
	return nodes, err
}

// noteDownNodes names the nodes that Kafka's metadata leaves out, if this user can reach the admin API.
func noteDownNodes(s *session.Session) {
	api, err := s.Node()
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(s.Context, nodeTimeout)
	defer cancel()
	_, down, _ := api.AllNodes(ctx) // The list does not need the admin API.
	for _, id := range down {
		s.Note("node %d is down, so its directories are not listed", id)
	}
}

// reportedDirs returns what the admin API of a node says, or nil if this user cannot reach it.
func reportedDirs(ctx context.Context, s *session.Session, id int32) []admin.DataDir {
	api, err := s.Node()
	if err != nil {
		return nil
	}
	status, err := api.Of(id).Status(ctx)
	if err != nil || status.NodeID != id {
		return nil
	}
	return status.Disks
}

func directoriesOf(dirs kadm.DescribedLogDirs, reported []admin.DataDir) (all []directory) {
	transfers := transfersOf(dirs)
	for _, dir := range dirs.Sorted() {
		d := directory{NodeID: dir.Broker, Path: dir.Dir, State: admin.DirOnline, Arriving: []transfer{}}
		if count, bytes := replicasIn(dir); dir.Err == nil { // Kafka's response omits those of an offline one.
			d.Replicas, d.ReplicaBytes = &count, &bytes
		}
		switch {
		case dir.Err != nil:
			d.State, d.Error = admin.DirFailed, dir.Err.Error()
		case dir.IsCordoned:
			d.State = admin.DirCordoned
		}
		if dir.Err == nil && dir.TotalBytes >= 0 {
			d.TotalBytes, d.FreeBytes = &dir.TotalBytes, &dir.UsableBytes
		}
		if at := slices.IndexFunc(reported, func(r admin.DataDir) bool { return r.Path == dir.Dir }); at >= 0 {
			own := &reported[at]
			d.Shards, d.Replicas = &own.Shards, cmp.Or(d.Replicas, &own.Replicas)
			if dir.Err == nil || own.State == admin.DirFailed { // A disk that hangs has not failed yet.
				d.State, d.Error = own.State, own.Error
			}
		}
		for _, t := range transfers {
			if t.To == dir.Dir {
				d.Arriving = append(d.Arriving, t)
			}
		}
		all = append(all, d)
	}
	return all
}

func printDirectories(out *show.Printer, all []directory) error {
	size := func(bytes *int64) show.Cell { return show.Optional(bytes, show.Bytes, "-") }
	count := func(n *int) show.Cell { return show.Optional(n, strconv.Itoa, "-") }
	table := out.Table("NODE", "PATH", "STATE", "SHARDS", "REPLICAS", "LOCAL SIZE", "DISK SIZE", "FREE")
	for _, d := range all {
		table.Row(d.NodeID, d.Path, statustext.DirState(out, d.State), count(d.Shards), count(d.Replicas),
			size(d.ReplicaBytes), size(d.TotalBytes), size(d.FreeBytes))
	}
	err := table.End()
	for _, d := range all {
		if d.Error != "" {
			err = errors.Join(err, out.Line("node %d, %s: %s", d.NodeID, show.Text(d.Path), show.Text(d.Error)))
		}
	}
	return err
}

func printTransfers(out *show.Printer, all []directory) error {
	type row struct {
		node int32
		transfer
	}
	var rows []row
	for _, d := range all {
		for _, t := range d.Arriving {
			rows = append(rows, row{d.NodeID, t})
		}
	}
	if len(rows) == 0 {
		return nil
	}
	slices.SortStableFunc(rows, func(a, b row) int { return int(min(b.CopiedBytes, 1) - min(a.CopiedBytes, 1)) })
	err := out.Line("")
	table := out.Table("NODE", "MOVING", "FROM", "TO", "COPIED", "OF")
	for _, r := range rows[:min(len(rows), maxListedMoves)] {
		table.Row(r.node, fmt.Sprintf("%s-%d", r.Topic, r.Partition), r.From, r.To,
			show.Right(show.Bytes(r.CopiedBytes)), show.Right(show.Bytes(r.Bytes)))
	}
	if err = errors.Join(err, table.End()); len(rows) > maxListedMoves {
		err = errors.Join(err, out.Line("and %d more; --json lists all", len(rows)-maxListedMoves))
	}
	return err
}
