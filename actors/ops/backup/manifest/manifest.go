package manifest

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/finished"
)

// Manifest is the content of one backup. It does not reuse the types of the metadata image, so that a change
// to those types cannot change the format.
type Manifest struct {
	Time           time.Time `json:"time"`
	Cluster        string    `json:"cluster"`
	NextProducerID int64     `json:"next_producer_id"`

	// Cut is set if the partitions have a Cut, and the positions of groups belong to it. It is not set by
	// versions that took each partition at another moment.
	Cut bool `json:"cut,omitempty"`
	// Inconsistent says why a transaction may be in the backup only in part, although a cut was attempted.
	Inconsistent string `json:"inconsistent,omitempty"`

	Topics []Topic `json:"topics,omitempty"`
	// Deleted are topics that still had a folder in the bucket. Without the list they could not be told from
	// topics that were made after the backup.
	Deleted []TopicID `json:"deleted,omitempty"`

	// Settings need no new version: a reader that ignores them takes all its settings from files.
	Settings []Setting `json:"settings,omitempty"`

	Defaults      Configs            `json:"defaults,omitempty"` // dynamic configs of all brokers
	GroupConfigs  map[string]Configs `json:"group_configs,omitempty"`
	ClientMetrics map[string]Configs `json:"client_metrics,omitempty"`
	Credentials   []Credential       `json:"credentials,omitempty"`
	ACLs          []ACL              `json:"acls,omitempty"`
	Members       []Member           `json:"members,omitempty"`
	Quotas        []Quota            `json:"quotas,omitempty"`
	// Tenants are in the stored form of package tenants, whose reader refuses fields that it does not know.
	Tenants []json.RawMessage `json:"tenants,omitempty"`

	// FirstUser is the name in access.first_user, so that a restore can tell that this user was deleted.
	FirstUser string `json:"first_user,omitempty"`

	Groups []Group `json:"groups,omitempty"`
	// Unlisted is set if some coordinators did not list their groups. Groups that were created on those
	// coordinators since the previous backup are missing.
	Unlisted bool `json:"unlisted,omitempty"`
}

// Setting is the value that a setting of cluster scope had.
type Setting struct {
	Key    string `json:"key"`
	Issuer string `json:"issuer,omitempty"` // of tokens, for a key of [oauth]
	Value  string `json:"value"`
	Origin string `json:"origin"` // default, files, command or inherited
}

// Configs are configs by Kafka's names.
type Configs = map[string]string

// TopicID is the id of a topic, as Kafka's tools print it.
type TopicID image.TopicID

// MarshalText implements encoding.TextMarshaler.
func (id TopicID) MarshalText() ([]byte, error) { return []byte(image.TopicID(id).String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *TopicID) UnmarshalText(text []byte) error {
	parsed, err := image.ParseTopicID(string(text))
	*id = TopicID(parsed)
	return err
}

// Topic is a user topic. Internal topics are not backed up.
type Topic struct {
	Name    string  `json:"name"`
	ID      TopicID `json:"id"`
	Copies  int     `json:"copies"`
	Tiered  bool    `json:"tiered,omitempty"`
	Covered bool    `json:"covered,omitempty"` // the backup is meant to have its records
	Configs Configs `json:"configs,omitempty"` // its own
	// FirstTerm is the highest leader epoch with which one of its Raft groups began; 0 in older backups.
	FirstTerm uint64 `json:"first_term,omitempty"`
	// SegmentsKept says that all nodes keep the segments of a covered topic for as long as this backup. It is
	// not set by versions whose retention removed them regardless.
	SegmentsKept bool `json:"segments_kept,omitempty"`
	// CoveredAsTail says that a topic is covered only because it is tiered. A new cluster then insists on no
	// segments but those of SegmentsKept. Release 0.4.0 wrote it in the place of Covered.
	CoveredAsTail bool `json:"tail,omitempty"`
	// FormerlyTiered says that a topic still had segments in the bucket which it had given up.
	FormerlyTiered bool `json:"formerly_tiered,omitempty"`
	// Inherited has the defaults that decided how long its records stayed. They may come from the configuration
	// file of the nodes, which a new cluster need not have.
	Inherited  Configs     `json:"inherited,omitempty"`
	Partitions []Partition `json:"partitions"` // by index
}

// Unknown is the end of a partition that has never answered.
const Unknown = -1

// Partition describes a partition with the offsets [Start, End).
type Partition struct {
	Start int64 `json:"start"`
	End   int64 `json:"end"` // or Unknown
	// Carried is set if the leader did not respond, and the offsets come from the previous backup.
	Carried bool `json:"carried,omitempty"`

	Uploads *Uploads `json:"uploads,omitempty"` // nil unless it is tiered
	Records *Records `json:"records,omitempty"` // nil unless its topic is Covered
	Cut     *Cut     `json:"cut,omitempty"`     // nil if its leader has not taken part in the cut
	// Unsaved says why Records lacks the newest records, or is nil, although the topic is Covered.
	Unsaved string `json:"unsaved,omitempty"`
}

// Credential is a user's SCRAM credential for one mechanism.
type Credential struct {
	User       string `json:"user"`
	Mechanism  int8   `json:"mechanism"` // by Kafka's number
	Salt       []byte `json:"salt"`
	Iterations int32  `json:"iterations"`
	StoredKey  []byte `json:"stored_key"`
	ServerKey  []byte `json:"server_key"`
}

// ACL is one ACL, with Kafka's numbers.
type ACL struct {
	Type       int8   `json:"type"`
	Name       string `json:"name"`
	Pattern    int8   `json:"pattern"`
	Principal  string `json:"principal"`
	Host       string `json:"host"`
	Operation  int8   `json:"operation"`
	Permission int8   `json:"permission"`
}

// Member says that a user belongs to a group that ACLs can name.
type Member struct {
	Group     string `json:"group"`
	Principal string `json:"principal"`
	Orphaned  bool   `json:"orphaned,omitempty"` // A deleted user has left the membership.
}

// Quota is the limits of one entity.
type Quota struct {
	Entity map[string]*string `json:"entity"` // names by type; null is the default
	Limits map[string]float64 `json:"limits"`
}

// Group is a consumer group or a share group.
type Group struct {
	Name      []byte     `json:"name"` // not text: clients may send what is no UTF-8, and JSON would change it
	Share     bool       `json:"share,omitempty"`
	Carried   bool       `json:"carried,omitempty"` // some positions could not be asked for, and may be older
	Positions []Position `json:"positions,omitempty"`
}

// Position is the next offset that a group reads in a partition.
type Position struct {
	Topic     TopicID `json:"topic"`
	Partition int32   `json:"partition"`
	Offset    int64   `json:"offset"`
	Metadata  []byte  `json:"metadata,omitempty"`
	// Finished are the offsets after Offset that a share group does not deliver again.
	Finished finished.Ranges `json:"finished,omitempty"`
}

// HasFinished reports whether some position of the group has finished ranges.
func (g Group) HasFinished() bool {
	return slices.ContainsFunc(g.Positions, func(at Position) bool { return at.Finished != "" })
}

// Users returns how many users have credentials.
func (m *Manifest) Users() int {
	names := map[string]bool{}
	for i := range m.Credentials {
		names[m.Credentials[i].User] = true
	}
	return len(names)
}

// TopicsByID returns the topics by their ids.
func (m *Manifest) TopicsByID() map[TopicID]*Topic {
	topics := make(map[TopicID]*Topic, len(m.Topics))
	for i := range m.Topics {
		topics[m.Topics[i].ID] = &m.Topics[i]
	}
	return topics
}

// Partition returns a partition of a topic, which may be nil. Of one that it lacks the end is Unknown.
func (t *Topic) Partition(index int32) Partition {
	if t == nil || index < 0 || int(index) >= len(t.Partitions) {
		return Partition{End: Unknown}
	}
	return t.Partitions[index]
}
