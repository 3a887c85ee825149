package datadir

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

const (
	metaName    = "meta.properties"
	metaFormat  = "chronik"
	metaVersion = shardedVersion // the newest
	metaComment = "# Identity of a Chronik data directory. Written by the node; do not edit.\n"
)

// shardedVersion is the version of a shard, and of a data directory that has had a replica on one. Other
// directories keep version 1.
const shardedVersion = 2

const (
	keyFormat        = "format"
	keyVersion       = "version"
	keyNodeID        = "node.id"
	keyDirectoryID   = "directory.id"
	keyClusterID     = "cluster.id"
	keyInitialVoters = "founders"
	keyIncarnation   = "incarnation"
	keyHeard         = "heard"
	keyLogDir        = "wal.dir"
	keyBirth         = "birth"
	keyCopyKnows     = "copy.knows"
	keyReplaces      = "replaces"
	keySalvaged      = "salvaged"
	keyLosses        = "losses"
	keyShardOf       = "shard.of"
	keyOwner         = "shards.owner"
	keyGeneration    = "shards.generation"
)

// meta is the content of meta.properties.
type meta struct {
	version     int // 0 stands for 1
	nodeID      int32
	directoryID string
	clusterID   string            // empty until known
	voters      []InitialVoter    // nil unless this node took part in a cluster bootstrap
	incarnation uint32            // 0 until known
	heard       []int32           // ascending; nil once the node belongs to a cluster itself
	logDir      string            // of the write-ahead log; empty if that lies here
	birth       string            // creation time recorded in the file; empty if unknown
	copied      bool              // the file's real creation time differs from birth
	copyKnows   string            // see Dir.KnownWhenCopied
	replaces    string            // id of the damaged directory whose files are set aside; see replace.go
	salvaged    bool              // see Dir.Salvaged
	losses      []string          // see Dir.Losses
	shardOf     string            // see Parent.Owner
	owner       string            // see Dir.Owner; empty if that is directoryID
	generation  generation        // of the list of shards; see generation.go
	others      map[string]string // keys of later versions with the same version number
}

// errForeign says that a file is not ours at all.
type errForeign struct{ format string }

func (e errForeign) Error() string { return fmt.Sprintf("format is %q, want %q", e.format, metaFormat) }

// errNewer says that a newer version wrote a file.
type errNewer struct{ version int }

func (e errNewer) Error() string {
	return fmt.Sprintf("version is %d, this program knows %d", e.version, metaVersion)
}

func (m meta) encode() []byte {
	var b strings.Builder
	b.WriteString(metaComment)
	line := func(key, value string) { b.WriteString(key + "=" + value + "\n") }
	optional := func(key, value string) {
		if value != "" {
			line(key, value)
		}
	}
	line(keyFormat, metaFormat)
	line(keyVersion, strconv.Itoa(max(m.version, 1)))
	line(keyNodeID, strconv.Itoa(int(m.nodeID)))
	line(keyDirectoryID, m.directoryID)
	optional(keyClusterID, m.clusterID)
	optional(keyInitialVoters, formatVoters(m.voters))
	if m.incarnation != 0 {
		line(keyIncarnation, strconv.FormatUint(uint64(m.incarnation), 10))
	}
	optional(keyHeard, formatNodes(m.heard))
	optional(keyLogDir, m.logDir)
	optional(keyReplaces, m.replaces)
	if m.salvaged {
		line(keySalvaged, "true")
	}
	optional(keyLosses, strings.Join(m.losses, lossSeparator))
	optional(keyShardOf, m.shardOf)
	optional(keyOwner, m.owner)
	if m.generation.number > 0 {
		line(keyGeneration, m.generation.String())
	}
	optional(keyCopyKnows, m.copyKnows)
	optional(keyBirth, m.birth)
	for _, key := range slices.Sorted(maps.Keys(m.others)) {
		line(key, m.others[key])
	}
	return []byte(b.String())
}

// parseMeta reads meta.properties. Format and version are checked before anything else is looked at.
func parseMeta(values map[string]string) (meta, error) {
	take := func(key string) string {
		value := values[key]
		delete(values, key)
		return value
	}
	if format := take(keyFormat); format != metaFormat {
		return meta{}, errForeign{format}
	}
	version, err := strconv.Atoi(take(keyVersion))
	if err != nil || version < 1 {
		return meta{}, fmt.Errorf("%s is not a positive number", keyVersion)
	}
	if version > metaVersion {
		return meta{}, errNewer{version}
	}
	nodeID, err := parseNodeID(take(keyNodeID))
	if err != nil {
		return meta{}, fmt.Errorf("%s is not a node id", keyNodeID)
	}
	m := meta{
		nodeID: nodeID, directoryID: take(keyDirectoryID), clusterID: take(keyClusterID), logDir: take(keyLogDir),
		birth: take(keyBirth), replaces: take(keyReplaces), salvaged: take(keySalvaged) != "", others: values,
		shardOf: take(keyShardOf), owner: take(keyOwner), copyKnows: take(keyCopyKnows),
	}
	if losses := take(keyLosses); losses != "" {
		m.losses = strings.Split(losses, lossSeparator)
	}
	if version > 1 {
		m.version = version
	}
	if m.directoryID == "" {
		return meta{}, fmt.Errorf("%s is missing", keyDirectoryID)
	}
	if m.voters, err = parseVoters(take(keyInitialVoters)); err != nil {
		return meta{}, fmt.Errorf("%s: %w", keyInitialVoters, err)
	}
	if incarnation := take(keyIncarnation); incarnation != "" {
		number, err := strconv.ParseUint(incarnation, 10, 32)
		if err != nil || number == 0 {
			return meta{}, fmt.Errorf("%s is not a positive number", keyIncarnation)
		}
		m.incarnation = uint32(number)
	}
	if m.generation, err = parseGeneration(take(keyGeneration)); err != nil {
		return meta{}, fmt.Errorf("%s: %w", keyGeneration, err)
	}
	if m.heard, err = parseNodes(take(keyHeard)); err != nil {
		return meta{}, fmt.Errorf("%s: %w", keyHeard, err)
	}
	return m, nil
}

// formatNodes returns "1,2,7".
func formatNodes(nodes []int32) string {
	texts := make([]string, len(nodes))
	for i, node := range nodes {
		texts[i] = strconv.Itoa(int(node))
	}
	return strings.Join(texts, ",")
}

// parseNodes reads what formatNodes writes; nil for an empty text.
func parseNodes(text string) (nodes []int32, err error) {
	if text == "" {
		return nil, nil
	}
	for one := range strings.SplitSeq(text, ",") {
		node, err := parseNodeID(one)
		if err != nil {
			return nil, fmt.Errorf("%q is not a node id", one)
		}
		nodes = append(nodes, node)
	}
	return nodes, nil
}

func parseNodeID(text string) (int32, error) {
	id, err := strconv.ParseInt(text, 10, 32)
	if err == nil && id < 0 {
		err = strconv.ErrRange
	}
	return int32(id), err
}

// parseProperties reads lines of key=value; empty ones and those starting with # are left out.
func parseProperties(text string) (map[string]string, error) {
	values := map[string]string{}
	for number, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		key, value, found := strings.Cut(line, "=")
		key, value = strings.TrimSpace(key), strings.TrimSpace(value)
		if !found || key == "" {
			return nil, fmt.Errorf("line %d is not of the form key=value", number+1)
		}
		if _, twice := values[key]; twice {
			return nil, fmt.Errorf("line %d repeats %s", number+1, key)
		}
		values[key] = value
	}
	return values, nil
}
