package config

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/raftactor/link/secret"
)

var logLevels = []string{"trace", "debug", "info", "warn", "error"}

// mayBeUnlimited lists the sizes and durations that accept Unlimited.
var mayBeUnlimited = []string{
	"limits.exit_after_hang", "log.compaction_rate",
	"access.reauthenticate", "limits.hold_time", "limits.idle_time", "log.retention_bytes",
	"log.retention_time", "log.segment_time", "reconciler.move_rate", "remote.backup_interval",
	"remote.backup_retention", "remote.verify_bytes", "remote.verify_interval",
	"remote.lag", "storage.place_bytes", "storage.scrub_rate", "storage.sort_rate",
}

// minPeerSilence is the minimum of limits.peer_silence. It leaves a live node the time for two heartbeats.
const minPeerSilence = 300 * time.Millisecond

// Sizes below these leave no room to work.
const (
	smallestSegment   = 14 // Kafka's own bound: the smallest batch header it can hold
	smallestWALFile   = 1 << 20
	smallestRequest   = 1 << 10
	smallestQueue     = 1 << 20
	largestRequest    = math.MaxInt32 // a frame's length is a signed 32-bit number
	largestPartitions = 1_000_000
	largestOffsets    = 10_000 // partitions of __consumer_offsets, and of __transaction_state
	longestRack       = 255
)

// validate checks every setting by itself and against the others.
func (c *Config) validate(found *problems) {
	v := validator{found}
	v.number("node_id", int64(c.NodeID), 0, math.MaxInt32)
	if c.LogLevel = keyword(c.LogLevel, ""); c.LogLevel == "warning" {
		c.LogLevel = "warn"
	}
	v.oneOf("log_level", c.LogLevel, logLevels)
	if len(c.Rack) > longestRack {
		v.found.add("", "rack", fmt.Sprintf("has %d bytes; at most %d can be", len(c.Rack), longestRack))
	}
	if c.DataDir == "" {
		v.found.add("", "data_dir", "is empty; name a folder")
	}
	v.number("advertise.kafka_port", int64(c.Advertise.KafkaPort), 0, math.MaxUint16)
	v.replication(c)
	v.peerTLS(c.PeerTLS)
	v.peerSecret(c)
	v.number("topics.partitions", int64(c.Topics.Partitions), 1, largestPartitions)
	v.log(&c.Log)
	v.groups(c)
	v.transactions(c)
	v.access(&c.Access)
	v.clientMetrics(&c.ClientMetrics)
	v.httpTLS("admin.tls.", &c.Admin.TLS)
	v.registry(&c.Registry)
	v.externalRegistry(c.Admin.Registry)
	v.limits(c)
	v.reconciler(&c.Reconciler)
	v.kubernetes(c.Kubernetes)
	v.storage(&c.Storage)
	v.disks(c)
	v.remote(&c.Remote, c.DataDir)
	v.size("memory.limit", c.Memory.Limit, 0, math.MaxInt64)
	v.number("memory.gc_percent", int64(c.Memory.GCPercent), 10, 10_000)
}

type validator struct{ found *problems }

func (v validator) replication(c *Config) {
	nodes := c.maxReplication()
	if int(c.ReplicationFactor) > nodes {
		v.found.add("", "replication_factor",
			fmt.Sprintf("%d is more than the number of nodes, %d", c.ReplicationFactor, nodes))
	}
	if c.ReplicationFactor >= 1 && c.MinInsyncReplicas > c.ReplicationFactor {
		v.found.add("", "min_insync_replicas",
			fmt.Sprintf("%d is more than replication_factor, %d", c.MinInsyncReplicas, c.ReplicationFactor))
	}
	v.number("replication_factor", int64(c.ReplicationFactor), 1, math.MaxInt16)
	v.number("min_insync_replicas", int64(c.MinInsyncReplicas), 1, math.MaxInt16)
}

// peerTLS accepts all three files or none: with only some of them the links would silently be unencrypted.
func (v validator) peerTLS(t PeerTLS) {
	if t == (PeerTLS{}) {
		return
	}
	for _, file := range []struct{ key, path string }{
		{"peer_tls.cert", t.Cert}, {"peer_tls.key", t.Key}, {"peer_tls.ca", t.CA},
	} {
		if file.path == "" {
			v.found.add("", file.key, "is missing; [peer_tls] takes cert, key and ca together")
		}
	}
}

func (v validator) peerSecret(c *Config) {
	if _, err := secret.Parse(c.PeerSecret); err != nil {
		v.found.add("", "peer_secret", err.Error())
	}
	if c.PeerSecret != "" && c.PeerTLS != (PeerTLS{}) {
		v.found.add("", "peer_secret", "has no use with [peer_tls], whose certificates say who is a node: leave "+
			"one of them away")
	}
}

func (v validator) log(l *Log) {
	v.size("log.segment_bytes", l.SegmentBytes, smallestSegment, math.MaxInt32)
	v.duration("log.segment_time", l.SegmentTime, time.Millisecond)
	v.size("log.retention_bytes", l.RetentionBytes, 0, math.MaxInt64)
	v.duration("log.retention_time", l.RetentionTime, time.Millisecond)
	v.duration("log.retention_check_interval", l.RetentionCheckInterval, time.Millisecond)
	v.duration("log.producer_expiration", l.ProducerExpiration, time.Millisecond)
	if most := math.MaxInt32 * time.Millisecond; l.ProducerExpiration > most { // Kafka's is an int32
		v.found.add("", "log.producer_expiration", fmt.Sprintf("%s is longer than %s", l.ProducerExpiration, most))
	}
	v.duration("log.compaction_check_interval", l.CompactionCheckInterval, time.Millisecond)
	if l.CompactionRate != 0 {
		v.size("log.compaction_rate", l.CompactionRate, smallestSegment, math.MaxInt64)
	}
	v.number("log.compaction_threads", int64(l.CompactionThreads), 0, math.MaxInt32)
	v.size("log.compaction_memory", l.CompactionMemory, smallestSegment, math.MaxInt64)
	v.size("log.max_message_bytes", l.MaxMessageBytes, 0, math.MaxInt32)
	v.size("log.index_interval_bytes", l.IndexIntervalBytes, 0, math.MaxInt32)
	v.size("log.index_bytes", l.IndexBytes, 4, math.MaxInt32)
}

func (v validator) transactions(c *Config) {
	t := &c.Transactions
	v.number("transactions.state_partitions", int64(t.StatePartitions), 1, largestOffsets)
	v.number("transactions.state_replication_factor", int64(t.StateReplication), 1, int64(c.maxReplication()))
	v.duration("transactions.max_time", t.MaxTime, time.Millisecond)
	v.duration("transactions.id_expiration", t.IDExpiration, time.Millisecond)
	v.duration("transactions.abort_check_interval", t.AbortCheckInterval, time.Millisecond)
	v.duration("transactions.expiry_check_interval", t.ExpiryCheckInterval, time.Millisecond)
}

func (v validator) groups(c *Config) {
	g := &c.Groups
	v.number("groups.offsets_partitions", int64(g.OffsetsPartitions), 1, largestOffsets)
	v.number("groups.offsets_replication_factor", int64(g.OffsetsReplication), 1, int64(c.maxReplication()))
	v.duration("groups.offsets_retention", g.OffsetsRetention, time.Minute)
	v.duration("groups.retention_check_interval", g.RetentionCheckInterval, time.Millisecond)
	v.size("groups.offset_metadata_bytes", g.OffsetMetadataBytes, 0, math.MaxInt16)
	v.duration("groups.initial_rebalance_delay", g.InitialRebalanceDelay, 0)
	v.duration("groups.min_session_time", g.MinSessionTime, time.Millisecond)
	v.duration("groups.max_session_time", g.MaxSessionTime, g.MinSessionTime)
	v.number("groups.max_size", int64(g.MaxSize), 1, math.MaxInt32)
	v.duration("groups.consumer_heartbeat_interval", g.ConsumerHeartbeat, time.Millisecond)
	v.duration("groups.consumer_session_time", g.ConsumerSessionTime, g.ConsumerHeartbeat+1)
	v.duration("groups.consumer_min_session_time", g.ConsumerMinSession, time.Millisecond)
	v.duration("groups.consumer_max_session_time", g.ConsumerMaxSession, g.ConsumerMinSession)
	v.duration("groups.consumer_min_heartbeat_interval", g.ConsumerMinHeartbeat, time.Millisecond)
	v.duration("groups.consumer_max_heartbeat_interval", g.ConsumerMaxHeartbeat, g.ConsumerMinHeartbeat)
	v.number("groups.consumer_max_size", int64(g.ConsumerMaxSize), 1, math.MaxInt32)
	assignors := strings.Split(g.ConsumerAssignors, ",")
	for i, name := range assignors {
		assignors[i] = keyword(name, "")
		v.oneOf("groups.consumer_assignors", assignors[i], []string{"uniform", "range"})
	}
	g.ConsumerAssignors, g.ConsumerMigration = strings.Join(assignors, ","), keyword(g.ConsumerMigration, "")
	v.oneOf("groups.consumer_migration_policy", g.ConsumerMigration,
		[]string{"bidirectional", "upgrade", "downgrade", "disabled"})
}

func (v validator) access(a *Access) {
	for _, principal := range a.Principals() {
		if kind, name, found := strings.Cut(principal, ":"); !found || kind == "" || name == "" {
			v.found.add("", "access.super_users", fmt.Sprintf("%q is not of the form type:name", principal))
		}
	}
	switch name, password := a.First(); {
	case a.FirstUser == "":
	case name == "" || strings.TrimSpace(password) == "":
		v.found.add("", "access.first_user", "is not NAME:PASSWORD")
	case strings.ContainsAny(name[:1], "\"'"): // of an env file: the user could not be renamed
		v.found.add("", "access.first_user", "begins with a quote; leave out the quotes around NAME:PASSWORD")
	}
	if a.Reauthenticate == 0 { // a program has built Access without this field
		a.Reauthenticate = Unlimited
	}
	v.duration("access.reauthenticate", a.Reauthenticate, time.Second)
}

// httpTLS checks the TLS settings of an HTTP listener, whose keys begin with prefix.
func (v validator) httpTLS(prefix string, t *AdminTLS) {
	if t.Clients = strings.ToLower(t.Clients); t.Clients == "" {
		t.Clients = NoCertificates
	}
	if t.Names != "" && t.Clients == NoCertificates {
		v.found.add("", prefix+"names", "has no effect unless "+prefix+"clients is requested or required")
	}
	if *t != (AdminTLS{Clients: NoCertificates, Names: t.Names}) {
		checkTLS(t.Cert, t.CA, t.Clients, func(key, reason string) { v.found.add("", prefix+key, reason) })
	}
}

func (v validator) limits(c *Config) {
	l := &c.Limits
	v.number("limits.connections", int64(l.Connections), 1, math.MaxInt32)
	v.duration("limits.idle_time", l.IdleTime, time.Second)
	v.duration("limits.stall_time", l.StallTime, 100*time.Millisecond)
	v.size("limits.request_bytes", l.RequestBytes, smallestRequest, largestRequest)
	v.size("limits.request_memory", l.RequestMemory, smallestRequest, math.MaxInt64)
	v.size("limits.connection_memory", l.ConnectionMemory, smallestRequest, math.MaxInt64)
	v.number("limits.produce_burst", int64(l.ProduceBurst), 1, 1000)
	v.number("limits.pipeline", int64(l.Pipeline), 1, 100_000)
	v.duration("limits.produce_time", l.ProduceTime, time.Millisecond)
	v.duration("limits.request_time", l.RequestTime, time.Millisecond)
	v.size("limits.fetch_bytes", l.FetchBytes, 1<<10, math.MaxInt32)
	v.number("limits.fetch_sessions", int64(l.FetchSessions), 0, math.MaxInt32)
	v.duration("limits.hold_time", l.HoldTime, 10*time.Millisecond)
	v.duration("limits.hang_time", l.HangTime, time.Second)
	v.duration("limits.exit_after_hang", l.ExitAfterHang, time.Second)
	v.duration("limits.drain_time", l.DrainTime, 0)
	v.size("limits.peer_queue", l.PeerQueue, smallestQueue, math.MaxInt64)
	v.number("limits.peer_connections", int64(l.PeerConnections), 0, 64)
	v.duration("limits.peer_silence", l.PeerSilence, minPeerSilence)
	v.size("limits.catchup_rate", l.CatchupRate, smallestQueue, math.MaxInt64)
	v.number("limits.catchups", int64(l.Catchups), 1, 1000)
	if l.StateMemory != 0 && l.StateMemory != Unlimited {
		v.size("limits.state_memory", l.StateMemory, 1<<20, math.MaxInt64)
	}
	v.size("limits.raft_tail_memory", l.RaftTailMemory, 0, math.MaxInt64)
	if l.Workers != 0 {
		v.number("limits.workers", int64(l.Workers), 16, 4096)
	}
	if c.Bind.Raft != "" { // a batch that never fits the queue would never reach the other replicas
		v.atMost("log.max_message_bytes", c.Log.MaxMessageBytes, "limits.peer_queue", l.PeerQueue)
	}
	v.atMost("limits.request_bytes", l.RequestBytes, "limits.request_memory", l.RequestMemory)
	v.atMost("log.max_message_bytes", c.Log.MaxMessageBytes, "limits.request_bytes", l.RequestBytes)
}

func (v validator) storage(s *Storage) {
	v.size("storage.wal_file_bytes", s.WALFileBytes, smallestWALFile, math.MaxInt32)
	v.size("storage.checkpoint_bytes", s.CheckpointBytes, smallestWALFile, math.MaxInt64)
	v.size("storage.place_bytes", s.PlaceBytes, 0, math.MaxInt64)
	v.size("storage.sort_rate", s.SortRate, 0, math.MaxInt64)
	v.duration("storage.sort_after", s.SortAfter, 0)
	v.duration("storage.erase_after", s.EraseAfter, 0)
	v.duration("storage.scrub_interval", s.ScrubInterval, 0)
	v.size("storage.scrub_rate", s.ScrubRate, 0, math.MaxInt64)
	v.size("storage.reserve_bytes", s.ReserveBytes, 0, math.MaxInt64)
	v.atMost("storage.wal_file_bytes", s.WALFileBytes, "storage.checkpoint_bytes", s.CheckpointBytes)
}

func (v validator) number(key string, got, least, most int64) {
	if got < least || got > most {
		v.found.add("", key, fmt.Sprintf("%d is not between %d and %d", got, least, most))
	}
}

func (v validator) size(key string, got, least, most Size) {
	if got == Unlimited && slices.Contains(mayBeUnlimited, key) {
		return
	}
	if got < least || got > most {
		v.found.add("", key, fmt.Sprintf("%s is not between %d and %d bytes", got, int64(least), int64(most)))
	}
}

func (v validator) duration(key string, got, least time.Duration) {
	switch {
	case got == Unlimited && !slices.Contains(mayBeUnlimited, key):
		v.found.add("", key, "cannot be unlimited")
	case got != Unlimited && got < least:
		v.found.add("", key, fmt.Sprintf("%s is shorter than %s", got, least))
	}
}

func (v validator) atMost(key string, got Size, otherKey string, other Size) {
	if got > other {
		v.found.add("", key, fmt.Sprintf("%s is more than %s, %s", got, otherKey, other))
	}
}

func (v validator) oneOf(key, got string, known []string) {
	if !slices.Contains(known, got) {
		v.found.add("", key, fmt.Sprintf("%q is not one of %s", got, strings.Join(known, ", ")))
	}
}
