package admin

import (
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/raftactor/health"
)

// Status is what GET /admin/status shows.
type Status struct {
	NodeID        int32   `json:"node_id"`
	ClusterID     string  `json:"cluster_id"`
	Ready         bool    `json:"ready"`
	NotReady      string  `json:"not_ready,omitempty"` // the reason
	UptimeSeconds float64 `json:"uptime_seconds"`
	Kafka         string  `json:"kafka"` // the address that clients are told
	Brokers       int     `json:"brokers"`
	Controller    int32   `json:"controller"` // node that leads the metadata, -1 while unknown
	Elections     int     `json:"elections"`  // partition leader changes in the last hour
	Topics        int     `json:"topics"`
	Partitions    int     `json:"partitions"`               // of all topics
	Replicas      int     `json:"replicas"`                 // on this node
	Leaders       int     `json:"leaders"`                  // replicas on this node that lead
	Offline       int     `json:"offline_replicas"`         // replicas on this node that were given up
	Strays        int     `json:"stray_partitions"`         // directories of partitions that this node does not know
	BucketProblem string  `json:"bucket_problem,omitempty"` // why uploads to the bucket fail
	Connections   int     `json:"connections"`
	Disk          Disk    `json:"disk"`
	Traffic       Traffic `json:"traffic"`

	// Disks has the directories of data_dirs, beginning with data_dir.
	Disks []DataDir `json:"disks,omitempty"`
	// PinnedReplicas has the present shard of each replica that was placed by hand, by the partition's name.
	PinnedReplicas map[string]string `json:"pinned_replicas,omitempty"`

	// Clients is the number of programs that have the connections; see Program.
	Clients int `json:"clients"`
	// InternalTopics and InternalPartitions are included in Topics and Partitions.
	InternalTopics     int `json:"internal_topics"`
	InternalPartitions int `json:"internal_partitions"`

	Registry *RegistryStatus `json:"registry,omitempty"` // nil if the schema registry is off

	// Certificates are those of the listeners with TLS, and the CA files.
	Certificates []Certificate `json:"certificates,omitempty"`
	Backup       *BackupStatus `json:"backup,omitempty"` // nil without a bucket
	// Losses are the reports that nobody has acknowledged. LossesOmitted counts older ones that are not kept.
	Losses        []image.Loss `json:"losses,omitempty"`
	LossesOmitted int          `json:"losses_omitted,omitempty"`

	// Diagnose makes Alarms from these and from the other fields.
	Reported []Alarm       `json:"-"` // by the components of this node
	Peers    []Findings    `json:"-"`
	Health   []health.Node `json:"-"`
	unfit    bool          // The node is not ready for a cause in Health.

	ClusterStatus
	Problems []string `json:"problems"` // a sentence for each alarm; filled by admin
	Alarms   []Alarm  `json:"alarms,omitempty"`
	// Warnings name risky settings, certificates and placements. Unlike Problems, they leave the node healthy.
	Warnings []string `json:"warnings,omitempty"`
	Build    Build    `json:"build"`
}

// BackupStatus describes the newest backup, and how all nodes get on with the bucket.
type BackupStatus struct {
	Name         string    `json:"name,omitempty"` // empty if the node knows no backup
	Time         time.Time `json:"time,omitzero"`
	NewestRecord time.Time `json:"newest_record,omitzero"` // the largest timestamp in the covered topics
	// Uncovered are the topics whose records are not in the bucket, up to MaxUncovered of UncoveredCount.
	Uncovered      []string `json:"uncovered_topics"`
	UncoveredCount int      `json:"uncovered_count"`
	Restoring      []string `json:"restoring,omitempty"` // topics that are closed until their restore is complete
	// TieredOnly are the tiered topics that no backup keeps after their deletion, limited like Uncovered.
	TieredOnly      []string `json:"tiered_only_topics,omitempty"`
	TieredOnlyCount int      `json:"tiered_only_count,omitempty"`
	// CoverageUnknown says that both lists are empty because the node could not ask the bucket.
	CoverageUnknown bool `json:"coverage_unknown,omitempty"`

	Verified       time.Time `json:"verified,omitzero"` // when a backup was last verified
	VerifiedBackup string    `json:"verified_backup,omitempty"`
	Damaged        bool      `json:"damaged,omitempty"` // the newest backup is known not to restore whole
}

// RegistryStatus describes the schema registry of a node.
type RegistryStatus struct {
	URL      string `json:"url"`   // with the bound host, which may be a wildcard
	Ready    bool   `json:"ready"` // the schemas are loaded, and there is no problem
	Subjects int    `json:"subjects"`
	Versions int    `json:"versions"`
	Schemas  int    `json:"schemas"`
	Problem  string `json:"problem,omitempty"` // it becomes a part of Status.Problems
}

// MaxUncovered bounds BackupStatus.Uncovered.
const MaxUncovered = 100

// Traffic is what clients have sent and got since the node started.
type Traffic struct {
	BytesIn  int64 `json:"bytes_in"`
	BytesOut int64 `json:"bytes_out"`
	Requests int64 `json:"requests"`
	Writes   int64 `json:"writes"` // produce requests that were answered
	// WritingSeconds is the total latency of those produce requests.
	WritingSeconds float64 `json:"writing_seconds"`
}

// Certificate is the one that expires first in the chain of a listener, or in a CA file.
type Certificate struct {
	Listener string    `json:"listener"`
	Ends     time.Time `json:"ends"`
	File     string    `json:"file"`
	Subject  string    `json:"subject"`
}

// Disk is a file system, with the figures of df. Blocks that the file system reserves are part of TotalBytes,
// and neither free nor used. For a node it is the sum of its file systems, and Full only if all of them are.
type Disk struct {
	Full        bool  `json:"full"` // records are refused, until NeededBytes are free
	FreeBytes   int64 `json:"free_bytes"`
	UsedBytes   int64 `json:"used_bytes"` // 0 if the node does not report it
	TotalBytes  int64 `json:"total_bytes"`
	NeededBytes int64 `json:"needed_bytes"`
	LacksInodes bool  `json:"lacks_inodes,omitempty"` // it is Full for lack of inodes, whatever bytes are free
}

// ClusterStatus is the cluster as this node sees it.
type ClusterStatus struct {
	Nodes           []NodeStatus `json:"nodes"` // registered and expected ones, by id
	Links           []LinkStatus `json:"links"` // of this node to the others, by id
	UnderReplicated int          `json:"under_replicated"`
	OfflineCount    int          `json:"offline"`     // partitions that have no leader
	Reassigning     int          `json:"reassigning"` // partitions whose replicas are being moved
	FewReplicas     int          `json:"few_copies"`  // partitions below the configured replication factor
	// Unsettled are partitions that are offline, under-replicated or being moved. A response has the first
	// MaxUnsettled; all decisions are made before the list is cut.
	Unsettled []PartitionStatus `json:"unsettled"`

	// AutomaticMoves is as in Plan. It is empty on a node without peers and with one shard, and until all
	// initial voters have registered.
	AutomaticMoves string `json:"automatic_moves,omitempty"`
	// Rebalancing is set until a Rebalance has ended. Meanwhile Reassigning includes the planned moves and is
	// at least 1, because callers wait for it to become 0.
	Rebalancing bool                 `json:"rebalancing,omitempty"`
	Pinned      int                  `json:"pinned,omitempty"` // partitions that were placed by hand
	RackRisks   []placement.RackRisk `json:"rack_risks,omitempty"`
	Obstacles   []placement.Obstacle `json:"obstacles,omitempty"`
	// UnknownLeaderRacks are preferred for leaders, but have no node.
	UnknownLeaderRacks []string `json:"unknown_leader_racks,omitempty"`
	// Growing has the topics that wait for the replicas of an AddReplicas. Reassigning counts their
	// partitions, unless an obstacle blocks them.
	Growing []string `json:"growing,omitempty"`
}

// MaxUnsettled bounds ClusterStatus.Unsettled: a node that is down touches thousands of partitions, and a
// hundred of them tell as much.
const MaxUnsettled = 100

// NodeStatus is one node of the cluster.
type NodeStatus struct {
	ID         int32  `json:"id"`
	Alive      bool   `json:"alive"`      // as seen from here
	Registered bool   `json:"registered"` // false: it is expected but has not joined yet
	Kafka      string `json:"kafka"`
	Raft       string `json:"raft"`
	Rack       string `json:"rack,omitempty"`
	Leaders    int    `json:"leaders"`   // partitions that it leads
	Replicas   int    `json:"replicas"`  // of partitions that are assigned to it
	Witnesses  int    `json:"witnesses"` // of partitions with two replicas elsewhere
	// OutOfSync counts the replicas on the node that their leaders report as outside the ISR.
	OutOfSync int `json:"out_of_sync,omitempty"`
	// Learner is set for a node that has registered but is not yet a voter of the metadata quorum. It is not
	// set for a node that is not meant to vote, because of its rack or the size of the cluster.
	Learner bool `json:"voteless,omitempty"`
	// Restarting is set if the node has begun its maintenance itself, which then ends without a command.
	Restarting bool `json:"restarting,omitempty"`

	Health   string `json:"health,omitempty"`   // the health.Grade of a node that is alive
	State    string `json:"state,omitempty"`    // NodeActive, NodeMaintenance or NodeDraining, if it is registered
	Failed   bool   `json:"failed,omitempty"`   // it has been down for longer than reconciler.repair_after
	Repaired bool   `json:"repaired,omitempty"` // it has failed, and no quorum includes it any more
	// These are the controller's estimates for the repair or the drain of the node, or 0.
	RepairInSeconds int64 `json:"repair_in_seconds,omitempty"`
	BytesLeft       int64 `json:"bytes_left,omitempty"`
	SecondsLeft     int64 `json:"seconds_left,omitempty"`

	Scrub *ScrubStatus `json:"scrub,omitempty"` // nil if the node has not reported it
}

// LinkStatus is the link from this node to another one.
type LinkStatus struct {
	Node       int32   `json:"node"`
	State      string  `json:"state"` // "up" or what keeps it from being so
	Address    string  `json:"address"`
	RTTMillis  float64 `json:"rtt_ms"`
	QueueBytes int64   `json:"queue_bytes"`
	Drops      uint64  `json:"drops"`      // messages that did not fit the queue
	Reconnects uint64  `json:"reconnects"` // since this node started
	Error      string  `json:"error,omitempty"`
	Build      string  `json:"build,omitempty"` // of the other node, while the link is up
}

// LinkUp is the state of a link that works.
const LinkUp = "up"

// PartitionStatus is one partition.
type PartitionStatus struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Leader    int32   `json:"leader"` // -1: none
	Replicas  []int32 `json:"replicas"`
	InSync    []int32 `json:"isr"` // as the leader measured it
	Adding    []int32 `json:"adding,omitempty"`
	Removing  []int32 `json:"removing,omitempty"`
}

// rank puts offline partitions first, then those of users before internal ones, then lagging before moving.
func (p PartitionStatus) rank() (rank int) {
	isReplicated := len(p.InSync) >= len(p.Replicas)-len(p.Removing)
	for _, later := range [...]bool{p.Leader >= 0, image.IsInternal(p.Topic), isReplicated} {
		if rank *= 2; later {
			rank++
		}
	}
	return rank
}

// Healthy reports whether the status has no problems. Warnings do not count.
func (s *Status) Healthy() bool { return len(s.Problems) == 0 }

// UserTopics returns the number of topics that are not internal, which are those that topic lists show.
func (s *Status) UserTopics() int { return s.Topics - s.InternalTopics }

// UserPartitions returns the number of partitions of the topics that are not internal.
func (s *Status) UserPartitions() int { return s.Partitions - s.InternalPartitions }
