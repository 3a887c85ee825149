package events

import "slices"

// Kind classifies an event or a problem. Its values are a released interface.
type Kind string

// Definition is a row of the table of kinds.
type Definition struct {
	Kind Kind
	// Means says for the manual what has happened. For a problem it quotes the status.
	Means  string
	Unit   string // of Event.Count, in the singular
	Traits Traits

	// Only a problem has the other fields. Whoever finds one may know a better cost and advice.
	Cost   string // see admin.Cost
	Advice string
	Manual string // Markdown that says what to do, if the manual says more than Advice
}

// Traits say how the events of a kind are treated.
type Traits uint8

// The traits.
const (
	Warning       Traits = 1 << iota // It tells of a fault.
	SeenByAll                        // Every node records it, so it needs no copies.
	Gradual                          // Its parts come one by one, and are gathered.
	Burst                            // Its parts come at once, and are gathered for a moment.
	Routine                          // It is stored apart, so that many of them push out no others.
	OfTopics                         // It is shown to those who may describe its topics, and to nobody else.
	Passing                          // The problem is no event unless it lasts, since each election causes it.
	AllowsRestart                    // See admin.Alarm.
)

// IsSeenByAll reports whether every node records the kind.
func (d *Definition) IsSeenByAll() bool { return d.Traits&SeenByAll != 0 || d.Cost != "" }

// Define returns the row of a kind. That of a kind of a newer version has no traits.
func (k Kind) Define() *Definition {
	for _, table := range [...][]Definition{Occurrences, Problems} {
		if at := slices.IndexFunc(table, func(d Definition) bool { return d.Kind == k }); at >= 0 {
			return &table[at]
		}
	}
	return &Definition{}
}

// The kinds of Occurrences.
const (
	NodeStarted        Kind = "node-started"
	NodeCrashed        Kind = "node-crashed"
	NodeStops          Kind = "node-stops"
	NodeFailed         Kind = "node-failed"
	NodePaused         Kind = "node-paused"
	LinkDown           Kind = "link-down"
	LinkUp             Kind = "link-up"
	NodeChanged        Kind = "node-changed"
	DiskReplaced       Kind = "disk-replaced"
	WriteDropped       Kind = "write-dropped"
	WritesStalled      Kind = "writes-stalled"
	ActorFailed        Kind = "actor-failed"
	ControllerChanged  Kind = "controller-changed"
	LeadersMoved       Kind = "leaders-moved"
	ISRShrunk          Kind = "isr-shrunk"
	ISRExpanded        Kind = "isr-expanded"
	MovesBegan         Kind = "moves-began"
	MovesEnded         Kind = "moves-ended"
	ShardMoved         Kind = "shard-moved"
	QuorumReplaced     Kind = "quorum-replaced"
	RecordsRepaired    Kind = "records-repaired"
	FileReplaced       Kind = "file-replaced"
	RecordsSetAside    Kind = "records-set-aside"
	IDsExpired         Kind = "transactional-ids-expired"
	TopicChanged       Kind = "topic-changed"
	RecordsExpired     Kind = "records-expired"
	TransactionTimeout Kind = "transaction-timeout"
	MemberExpelled     Kind = "member-expelled"
	GroupRebalanced    Kind = "group-rebalanced"
	OffsetsExpired     Kind = "offsets-expired"
	RecordsSkipped     Kind = "records-skipped"
)

// times is the unit of a kind whose events count themselves.
const times = "time"

// Occurrences are the kinds of events that have no beginning and end.
var Occurrences = []Definition{
	{Kind: NodeStarted, Means: "a node has started, perhaps with an empty data directory"},
	{Kind: NodeCrashed, Means: "a node has started, and had not stopped in order", Traits: Warning},
	{Kind: NodeStops, Means: "a node was told to stop, or was removed"},
	{Kind: NodeFailed, Means: "a node stops because of an error", Traits: Warning},
	{Kind: NodePaused, Means: "the process of a node did not run for a while",
		Traits: Warning | Gradual},
	{Kind: LinkDown, Means: "other nodes have lost their links to a node",
		Traits: Warning | SeenByAll | Burst},
	{Kind: LinkUp, Means: "they reach it again", Traits: SeenByAll | Burst},
	{Kind: NodeChanged, Means: "a node has joined or left, has another state, or counts as failed",
		Traits: SeenByAll},
	{Kind: DiskReplaced, Means: "a node has returned without its data", Traits: Warning | SeenByAll},
	{Kind: WriteDropped, Means: "the WAL of a starting node ended in an incomplete write", Traits: Warning},
	{Kind: WritesStalled, Means: "a write to a WAL has taken a second or more", Unit: times,
		Traits: Warning | Gradual},
	{Kind: ActorFailed, Means: "an actor has crashed or hung", Unit: times, Traits: Warning | Gradual},
	{Kind: ControllerChanged, Means: "the metadata has another leader", Traits: SeenByAll},
	{Kind: LeadersMoved, Means: "partitions have other leaders", Unit: "partition", Traits: SeenByAll | Gradual},
	{Kind: ISRShrunk, Means: "replicas have left the ISR", Unit: "partition",
		Traits: Warning | SeenByAll | Gradual},
	{Kind: ISRExpanded, Means: "they have rejoined it", Unit: "partition", Traits: SeenByAll | Gradual},
	{Kind: MovesBegan, Means: "replicas have begun to move to other nodes", Unit: "partition",
		Traits: SeenByAll | Gradual},
	{Kind: MovesEnded, Means: "such moves have ended", Unit: "partition", Traits: SeenByAll | Gradual},
	{Kind: ShardMoved, Means: "replicas have moved to another disk or shard of their node", Unit: "replica",
		Traits: Gradual},
	{Kind: QuorumReplaced, Means: "partitions continue in new Raft groups", Unit: "partition",
		Traits: Warning | SeenByAll | Gradual},
	{Kind: RecordsRepaired, Means: "damaged records were fetched again", Unit: "offset",
		Traits: Warning | Gradual},
	{Kind: FileReplaced, Means: "a scrub has found a damaged file, and writes it again", Unit: "file",
		Traits: Warning | Gradual},
	{Kind: RecordsSetAside, Means: "a node has saved the records of a partition that the cluster does not know",
		Unit: "partition", Traits: Warning | Gradual},
	{Kind: TopicChanged, Means: "topics were created, deleted, enlarged or configured",
		Traits: SeenByAll | Burst | Routine | OfTopics},
	{Kind: RecordsExpired, Means: "retention has deleted records", Unit: "offset",
		Traits: Gradual | Routine | OfTopics},
	{Kind: TransactionTimeout, Means: "a transaction was aborted after its timeout", Unit: times,
		Traits: Warning | Routine},
	{Kind: IDsExpired, Means: "unused transactional ids were forgotten", Traits: Routine},
	{Kind: MemberExpelled, Means: "a member was removed from its group after a timeout", Unit: "member",
		Traits: Warning | Gradual | Routine},
	{Kind: GroupRebalanced, Means: "a group has rebalanced; the first cause is named", Unit: times,
		Traits: Gradual | Routine},
	{Kind: OffsetsExpired, Means: "committed offsets of a group were deleted after their retention",
		Unit: "partition", Traits: Routine},
	{Kind: RecordsSkipped, Means: "a share group has given up records without a dead letter", Unit: "record",
		Traits: Warning | Gradual | Routine},
}
