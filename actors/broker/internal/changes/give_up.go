package changes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
)

// maxNamed bounds the partitions that one clause of an error names.
const maxNamed = 5

// giveUp returns an error that says which replicas are left on the disk, and why.
func (c *Changer) giveUp(ctx context.Context, m admin.GiveUpDisk) error {
	result, err := kit.Ask[replicamanager.DiskGivenUp](ctx, c.system, c.partitions, func(to kit.Address) any {
		return replicamanager.GiveUpDisk{Disk: filepath.Clean(m.Dir), Force: m.Force, ReplyTo: to}
	})
	if err = cmp.Or(err, result.Err); err != nil {
		return err
	}
	var clauses []string
	if len(result.Needed) > 0 {
		clauses = append(clauses, fmt.Sprintf("%s may have the only copy of records of %s; bring the disk back, "+
			"or accept their loss with --force", m.Dir, namesOf(result.Needed)))
	}
	var nodes []int32
	for _, blocked := range result.Waiting {
		nodes = append(nodes, blocked.For...)
	}
	if slices.Sort(nodes); len(nodes) > 0 {
		clauses = append(clauses, fmt.Sprintf("other replicas of %s do not answer, on the nodes %v; bring those "+
			"back first, or remove a dead node; if their disks have failed too, give each up with --force",
			namesOf(result.Waiting), slices.Compact(nodes)))
	}
	if len(result.NoRoom) > 0 {
		clauses = append(clauses, fmt.Sprintf("the other disks of the node have no room for %s; replace the disk "+
			"or add one, and repeat this", namesOf(result.NoRoom)))
	}
	if len(clauses) == 0 {
		return nil
	}
	return errors.New(strings.Join(clauses, "; and "))
}

func namesOf(partitions []replicamanager.BlockedPartition) string {
	var names []string
	for _, p := range partitions[:min(len(partitions), maxNamed)] {
		names = append(names, fmt.Sprintf("%s-%d", p.Topic, p.Partition))
	}
	if more := len(partitions) - len(names); more > 0 {
		return fmt.Sprintf("%s and %d more partitions", strings.Join(names, ", "), more)
	}
	return strings.Join(names, ", ")
}
