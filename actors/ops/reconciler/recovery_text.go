package reconciler

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/internal/spelling"
)

// describeBlocked lists the partitions whose recovery waits for unreachable nodes.
func describeBlocked(waiting []replicamanager.BlockedPartition, leaves int32, silence time.Duration) string {
	named := make(map[string][]string)
	for _, one := range waiting {
		whom := " must wait for node " + joinIDs(one.For)
		if slices.Equal(one.For, []int32{leaves}) {
			whom += fmt.Sprintf(", whose records are given up once it has been unreachable for %v", silence)
		}
		named[whom] = append(named[whom], fmt.Sprintf("%s-%d", one.Topic, one.Partition))
	}
	return sentences(named)
}

// describeRecovered lists the partitions that lost their quorum, and the replicas that they were recovered
// from.
func describeRecovered(recovered []image.Refounded) string {
	named := make(map[string][]string)
	for _, one := range recovered {
		with := " lost all records"
		if len(one.Kept) > 0 {
			with = " kept only the records on node " + joinIDs(one.Kept)
		}
		named[with] = append(named[with], fmt.Sprintf("%s-%d", one.Topic, one.Partition))
	}
	return sentences(named)
}

// joinIDs formats node ids as "1, 2, 3".
func joinIDs(nodes []int32) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(nodes), "[]"), " ", ", ")
}

// maxListedPartitions bounds how many partitions one sentence lists.
const maxListedPartitions = 20

// sentences joins one sentence for each key of named, which maps the end of a sentence to the partitions
// that it is about.
func sentences(named map[string][]string) string {
	var parts []string
	for _, suffix := range slices.Sorted(maps.Keys(named)) {
		parts = append(parts, spelling.List(named[suffix], ", ", maxListedPartitions)+suffix)
	}
	return strings.Join(parts, "; ")
}
