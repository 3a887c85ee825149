package image

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"
)

// The broker ids under whose dynamic configs the mirrors are stored. Clients can neither read nor change
// them.
const (
	// MirrorBroker has each Mirror as JSON, under its name.
	MirrorBroker = PolicyBroker - 2
	// MirroredAccessBroker says which ACLs, users, roles, quotas and tenants the mirrors have copied, so that
	// they remove no others. It also has their cuts. Packages mirror/syncer and request/cuts define the entries.
	MirroredAccessBroker = PolicyBroker - 3
)

// IsReservedBroker reports whether a broker id stands for something else that the metadata stores as configs.
func IsReservedBroker(id int32) bool { return id >= TenantBroker }

// Mirror makes this cluster follow another one. Its topics name it in their Copy.
type Mirror struct {
	Name string `json:"name"`
	// Version is the version of the image that has stored this state; see Copy.Version.
	Version uint64 `json:"version,omitempty"`

	Seeds       []string `json:"from"`
	Credentials string   `json:"credentials,omitempty"` // an entry of each node's mirror.credentials_file
	Cluster     string   `json:"cluster,omitempty"`     // the id of the source

	Topics  []string `json:"topics,omitempty"`  // names and patterns; none: all topics
	Except  []string `json:"except,omitempty"`  // the same; promoted topics are added
	Without []string `json:"without,omitempty"` // "acls", "cuts", "groups" or "users"

	Replicas      int16         `json:"replicas,omitempty"` // of new topics; 0: the cluster's default
	Rate          int64         `json:"rate,omitempty"`     // bytes per second for all nodes; 0: no limit
	MaxLag        time.Duration `json:"max_lag_ns,omitempty"`
	KeepRetention bool          `json:"keep_retention,omitempty"`
	Cuts          bool          `json:"cuts,omitempty"` // It is not added unless the source takes cuts.

	// Reverses says that this cluster was the source of its source, whose ACLs and users therefore replace its
	// own.
	Reverses bool `json:"reverses,omitempty"`
	Paused   bool `json:"paused,omitempty"`
	// Ended says that all topics are promoted, or about to be. Nothing new is copied any more.
	Ended bool `json:"ended,omitempty"`
}

// String returns the stored form.
func (m Mirror) String() string {
	text, _ := json.Marshal(m) // It has only plain values.
	return string(text)
}

// ParseMirror reads the stored form.
func ParseMirror(value string) (mirror Mirror, err error) {
	err = json.Unmarshal([]byte(value), &mirror)
	return mirror, err
}

// StoredMirrors returns the configs of MirrorBroker, by which a caller can tell a change without parsing.
func StoredMirrors(i *Image) Configs { return i.brokerConfigs[MirrorBroker] }

// Mirrors returns all mirrors in the order of their names.
func Mirrors(i *Image) (mirrors []Mirror) {
	for _, name := range slices.Sorted(maps.Keys(StoredMirrors(i))) {
		if mirror, found := FindMirror(i, name); found {
			mirrors = append(mirrors, mirror)
		}
	}
	return mirrors
}

// FindMirror returns the mirror with a name.
func FindMirror(i *Image, name string) (Mirror, bool) {
	mirror, err := ParseMirror(StoredMirrors(i)[name]) // The controller stores none that is malformed.
	return mirror, err == nil
}

// MirroredTopics returns the topics of a mirror, including the promoted ones, in the order of their names.
func MirroredTopics(i *Image, mirror string) (topics []*Topic) {
	for topic := range i.Topics() {
		if topic.Copy != nil && topic.Copy.Mirror == mirror {
			topics = append(topics, topic)
		}
	}
	return topics
}

// MirrorOfSchemas returns a mirror that copies SchemasTopic, or will once its source has that topic.
func MirrorOfSchemas(i *Image) (Mirror, bool) {
	for _, mirror := range Mirrors(i) {
		selected := TopicPatterns{[]string{SchemasTopic}, mirror.Except}
		if !mirror.Ended && selected.Match(SchemasTopic) {
			return mirror, true
		}
	}
	return Mirror{}, false
}

// CopiedOffsetsKind begins the records of MirroredAccess that name a group and a topic at their switch.
const CopiedOffsetsKind = "offsets"

// MirroredAccess returns the configs of MirroredAccessBroker.
func MirroredAccess(i *Image) Configs { return i.brokerConfigs[MirroredAccessBroker] }

// ExportedLogins is what a source gives a standby.
type ExportedLogins struct {
	Logins
	// Copied has what the mirrors had copied and no longer copy, by the id of their source, as the names in
	// MirroredAccess without that of the mirror. A former source learns from it what was deleted since.
	Copied map[string][]string `json:"copied,omitempty"`
}

// ExportLogins returns the logins for a standby.
func ExportLogins(i *Image) ExportedLogins {
	exported, mirrors := ExportedLogins{LoginsOf(i), map[string][]string{}}, map[string]Mirror{}
	for _, mirror := range Mirrors(i) {
		mirrors[mirror.Name] = mirror
	}
	for _, name := range slices.Sorted(maps.Keys(MirroredAccess(i))) {
		owner, record, _ := strings.Cut(name, "/")
		if mirror := mirrors[owner]; mirror.Ended || strings.HasPrefix(record, CopiedOffsetsKind+"/") {
			exported.Copied[mirror.Cluster] = append(exported.Copied[mirror.Cluster], record)
		}
	}
	return exported
}
