package disk

import (
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// Move is chronik-server disk move.
type Move struct {
	Node      int32  `arg:"" name:"node" help:"Id of the node."`
	Partition string `arg:"" name:"partition" help:"The topic and the number of the partition, such as orders-3."`
	Dir       string `arg:"" name:"dir" help:"The destination, as disk list prints it, or one of its shards, as in DIR/shard-1. The present directory cancels a move."`

	Within time.Duration `name:"within" placeholder:"TIME" default:"1h" help:"How long to wait until it is done (default 1h); the work continues after that."`
}

// Run begins the move, unless it has begun, and waits for its end.
func (m *Move) Run(s *session.Session) error {
	cut := strings.LastIndexByte(m.Partition, '-')
	number, err := strconv.ParseUint(m.Partition[cut+1:], 10, 31)
	if cut < 1 || err != nil {
		return ops.Misuse("%q is no partition; write the topic and the number, as in orders-3", m.Partition)
	}
	topic, index := m.Partition[:cut], int32(number)
	n, err := connect(s, m.Node)
	if err != nil {
		return err
	}
	dirs, err := n.describe(s.Context)
	if err != nil {
		return err
	}
	disk, named := diskOf(dirs, m.Dir), path.Clean(m.Dir)
	to, err := n.find(dirs, disk)
	if err != nil {
		return err
	}
	replica, found := currentReplica(dirs, topic, index)
	switch {
	case !found: // The node would keep the request for a later replica.
		return fmt.Errorf("node %d has no replica of %s that is online", n.id, m.Partition)
	case to.IsCordoned && replica.Dir != to.Dir:
		return fmt.Errorf("%s on node %d is cordoned or being drained, and takes no replicas", to.Dir, n.id)
	}
	responses, err := n.client.AlterBrokerReplicaLogDirs(s.Context, n.id,
		kadm.AlterReplicaLogDirsReq{named: {topic: {index: {}}}})
	if err = errors.Join(err, responses[topic][index].Err); errors.Is(err, kerr.LogDirNotFound) {
		return ops.Misuse("node %d has no shard %s; disk list counts them, and the first is shard-0", n.id, named)
	} else if err != nil {
		return fmt.Errorf("node %d does not move %s: %w", n.id, m.Partition, err)
	}
	err = n.watch(s, m.Within, func(dirs kadm.DescribedLogDirs) (remainder, error) {
		left, err := n.leftOf(dirs, topic, index, to.Dir)
		if err == nil && left.replicas == 0 && named != to.Dir {
			return n.leftInDisk(s, replica, named)
		}
		return left, err
	})
	if errors.Is(err, errStoppedWatching) {
		return fmt.Errorf("node %d goes on moving %s; repeat the command to wait, or name %s to cancel",
			n.id, m.Partition, replica.Dir)
	} else if err != nil {
		return err
	}
	return n.report(s, to.Dir, "node %d has %s in %s", n.id, m.Partition, named)
}

// diskOf returns the directory of a shard that the user has named, and any other name as it is.
func diskOf(dirs kadm.DescribedLogDirs, name string) string {
	_, isDisk := dirs[path.Clean(name)]
	if parent, base := path.Split(path.Clean(name)); !isDisk && strings.HasPrefix(base, "shard-") {
		return parent
	}
	return name
}

// leftInDisk is leftOf for a replica that is on the disk of its shard. Kafka's protocol knows no shards.
func (n node) leftInDisk(
	s *session.Session, replica kadm.DescribedLogDirPartition, to string,
) (remainder, error) {
	api, err := s.Node()
	var status admin.Status
	if err == nil {
		status, err = api.Of(n.id).Status(s.Context)
	}
	if err != nil {
		return remainder{}, fmt.Errorf("node %d goes on with the move, but its admin API does not say how far: %w",
			n.id, err)
	}
	if status.PinnedReplicas[fmt.Sprint(replica.Topic, "-", replica.Partition)] == to {
		return remainder{}, nil
	}
	return remainder{replicas: 1, bytes: replica.Size}, nil
}

// leftOf returns what is left of the move of a replica.
func (n node) leftOf(dirs kadm.DescribedLogDirs, topic string, index int32, to string) (remainder, error) {
	if _, err := n.find(dirs, to); err != nil {
		return remainder{}, err
	}
	replica, found := currentReplica(dirs, topic, index)
	if found && replica.Dir == to {
		return remainder{}, nil
	}
	future, _ := dirs.Lookup(to, topic, index)
	return remainder{replicas: 1, bytes: max(replica.Size-future.Size, 0)}, nil
}
