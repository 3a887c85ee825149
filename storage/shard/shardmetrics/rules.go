package shardmetrics

import "math"

// rule combines the values of two shards.
type rule func(a, b float64) float64

func sum(a, b float64) float64 { return a + b }

// rules has a rule for each gauge of a shard, and for the counters that are not summed. A gauge that an alert
// watches shows the worst shard.
var rules = map[string]rule{
	"chronik_disk_free_bytes":                   math.Min,
	"chronik_disk_full":                         math.Max,
	"chronik_disk_needed_bytes":                 math.Max,
	"chronik_erase_after_seconds":               math.Min,
	"chronik_oldest_dead_bytes_age_seconds":     math.Max,
	"chronik_scrub_last_pass_timestamp_seconds": math.Min,
	"chronik_scrub_overdue":                     math.Max,
	"chronik_scrub_passes_total":                math.Min, // A pass of the node has read all shards.
	"chronik_sort_backlog_bytes":                sum,
	"chronik_wal_dead_bytes":                    sum,
	"chronik_wal_files":                         sum,
	"chronik_wal_kept_bytes":                    sum,
	"chronik_wal_live_bytes":                    sum,
	"chronik_wal_spare_files":                   sum,
}

// perDir are the metrics of a shard that are also summed for each directory, with the name that they get.
var perDir = map[string]string{
	"chronik_wal_busy_seconds_total": "chronik_dir_wal_busy_seconds_total",
	"chronik_wal_bytes_total":        "chronik_dir_wal_bytes_total",
	"chronik_wal_sync_seconds":       "chronik_dir_wal_sync_seconds",
}
