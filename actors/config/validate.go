package config

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/raftactor/link/secret"
)

var logLevels = []string{"trace", "debug", "info", "warn", "error"}

const longestRack = 255

// validate checks every setting by itself and against the others. The calls of ranges and rangesThrough only
// decide where the problems of a setting stand in the list, so a new setting needs none.
func (c *Config) validate(found *problems) {
	c.fillZeros()
	v := validator{found, c, make(map[string]bool, len(settings))}
	v.ranges("node_id")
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
	v.ranges("advertise.")
	v.replication(c)
	v.peerTLS(c.PeerTLS)
	v.peerSecret(c)
	v.ranges("topics.", "log.")
	v.groups(&c.Groups)
	v.ranges("transactions.")
	v.access(&c.Access)
	v.clientMetrics(&c.ClientMetrics)
	v.httpTLS("admin.tls.", &c.Admin.TLS)
	if slices.ContainsFunc(splitList(c.Admin.Hosts), func(host string) bool { return !validHost(host) }) {
		v.found.add("", "admin.hosts", "takes host names, without a scheme or a port")
	}
	v.ldap(&c.LDAP)
	v.registry(&c.Registry)
	v.externalRegistry(c.Admin.Registry)
	v.limits(c)
	v.reconciler(&c.Reconciler)
	v.kubernetes(c.Kubernetes)
	v.storage(&c.Storage)
	v.disks(c)
	v.remote(&c.Remote, c.DataDir)
	for _, s := range settings {
		if !strings.HasPrefix(s.Key, oauthKey+".") { // OAuth.complete checks these for each issuer.
			v.checkRange(s)
		}
	}
}

type validator struct {
	found   *problems
	config  *Config
	checked map[string]bool // the keys whose ranges have been checked
}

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
	v.ranges("replication_factor", "min_insync_replicas")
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
}

func (v validator) groups(g *Groups) {
	v.rangesThrough("groups.consumer_heartbeat_interval")
	v.between("groups.consumer_session_time", "duration",
		int64(g.ConsumerSessionTime), int64(g.ConsumerHeartbeat+1), math.MaxInt64)
	v.ranges("groups.")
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
	v.ranges("access.")
}

// httpTLS checks the TLS settings of an HTTP listener, whose keys begin with prefix.
func (v validator) httpTLS(prefix string, t *AdminTLS) {
	if t.Clients = strings.ToLower(t.Clients); t.Clients == "" {
		t.Clients = NoCertificates
	}
	if t.Names != "" && t.Clients == NoCertificates {
		v.found.add("", prefix+"names", "has no effect unless "+prefix+"clients is requested or required")
	}
	t.MinVersion = cmp.Or(t.MinVersion, TLS12)
	if *t != (AdminTLS{Clients: NoCertificates, Names: t.Names, MinVersion: TLS12}) {
		checkTLS(t, func(key, reason string) { v.found.add("", prefix+key, reason) })
	}
}

func (v validator) limits(c *Config) {
	l := &c.Limits
	v.rangesThrough("limits.fetch_sessions")
	v.ranges("limits.hold_time", "limits.hang_time", "limits.exit_after_hang", "limits.drain_time")
	v.rangesThrough("limits.catchups")
	v.ranges("limits.state_memory", "limits.")
	if c.Bind.Raft != "" { // a batch that never fits the queue would never reach the other replicas
		v.atMost("log.max_message_bytes", c.Log.MaxMessageBytes, "limits.peer_queue", l.PeerQueue)
	}
	v.atMost("limits.request_bytes", l.RequestBytes, "limits.request_memory", l.RequestMemory)
	v.atMost("log.max_message_bytes", c.Log.MaxMessageBytes, "limits.request_bytes", l.RequestBytes)
}

func (v validator) storage(s *Storage) {
	v.rangesThrough("storage.place_bytes")
	v.ranges("storage.sort_rate", "storage.sort_after", "storage.erase_after", "storage.scrub_")
	v.ranges("storage.reserve_bytes")
	v.atMost("storage.wal_file_bytes", s.WALFileBytes, "storage.checkpoint_bytes", s.CheckpointBytes)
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
