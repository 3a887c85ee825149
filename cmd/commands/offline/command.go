package offline

import (
	"context"
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Command is chronik-server storage.
type Command struct {
	Config *string `short:"c" name:"config" placeholder:"FILE" help:"Configuration of this node ($CHRONIK_CONFIG)."`

	Sort    SortCommand    `cmd:"" help:"Move the records of a stopped node from the write-ahead log into Kafka segments, for Kafka's tools."`
	Verify  VerifyCommand  `cmd:"" help:"Read all data of a stopped node and name what is damaged. Changes nothing."`
	Salvage SalvageCommand `cmd:"" help:"Give up the damaged data of a stopped node, so that it starts with all the rest."`
}

// SortCommand is chronik-server storage sort.
type SortCommand struct {
	JSON bool `name:"json" help:"Print JSON, for programs."`
}

// Report is the result of Sort.
type Report struct {
	// Partitions is the number of partitions that were changed.
	Partitions  int   `json:"partitions"`
	SortedBytes int64 `json:"sorted_bytes"`
	// PendingBatches stay in the WAL as Raft entries, which the next start replays.
	PendingBatches int `json:"pending_batches"`
	// MetadataFormat is the format that a version has to read, or 0 if the cluster has not recorded one.
	MetadataFormat int32 `json:"metadata_format"`
	// AwaitingBucket are the partitions whose eviction of local records is not complete.
	AwaitingBucket []string `json:"awaiting_bucket"`
}

// Run sorts the data directory and prints the report.
func (c *SortCommand) Run(ctx context.Context, settings *config.Config, out *show.Printer) error {
	report, err := Sort(ctx, vfs.OS(), settings)
	if err != nil {
		return err
	}
	if out.JSON {
		return out.Value(report)
	}
	_, err = fmt.Fprintln(out, strings.Join(report.lines(), "\n"))
	return err
}

func (r *Report) lines() []string {
	var lines []string
	if r.PendingBatches > 0 {
		lines = append(lines, fmt.Sprintf("batches that only a running node can apply: %d; they stay in the "+
			"write-ahead log, where Kafka's tools do not find them", r.PendingBatches))
	}
	if len(r.AwaitingBucket) > 0 {
		lines = append(lines, "this node has yet to verify the objects of these partitions in the bucket: "+
			strings.Join(r.AwaitingBucket, ", "))
	}
	return append(lines, fmt.Sprintf("sorted %s into segment files; partitions changed: %d",
		show.Bytes(r.SortedBytes), r.Partitions))
}
