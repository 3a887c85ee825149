package jobs

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// Summary describes the contents of a backup.
type Summary struct {
	Name    string    `json:"name"`
	Bytes   int64     `json:"bytes"`
	Problem string    `json:"problem,omitempty"` // why it cannot be read; then all below is zero
	Time    time.Time `json:"time,omitzero"`
	Cluster string    `json:"cluster,omitempty"`
	Damage  string    `json:"damage,omitempty"` // what verifications have found wrong with it; only in a Listing

	Topics     int `json:"topics"`
	Tiered     int `json:"tiered_topics"`
	Partitions int `json:"partitions"`
	Groups     int `json:"groups"`
	Users      int `json:"users"`
	ACLs       int `json:"acls"`
	Members    int `json:"role_members"`
	Quotas     int `json:"quotas"`
	Tenants    int `json:"tenants,omitempty"`

	Covered      int       `json:"covered_topics"`         // whose records the backup or tiered storage has
	Uncovered    []string  `json:"uncovered_topics"`       // which would come back empty
	NewestRecord time.Time `json:"newest_record,omitzero"` // the largest timestamp in the covered topics
	RecordBytes  int64     `json:"record_bytes"`           // in its chunks, which it shares with other backups
	// TieredOnly are those of the Covered topics that come back only with the segments that still exist.
	TieredOnly []string `json:"tiered_only_topics,omitempty"`
	// Unsaved has a sentence for each topic whose newest records the backup should have, and lacks, and one for
	// Inconsistent.
	Unsaved []string `json:"unsaved,omitempty"`
	// Cut says that each transaction is whole or absent, and that the offsets of groups match.
	Cut bool `json:"consistent"`
	// Inconsistent says why the cut has failed.
	Inconsistent string `json:"inconsistent,omitempty"`
	// Unstable are the partitions with a transaction that was open, which the backup lacks. Without a cut, it
	// lacks all later records there too.
	Unstable []string `json:"open_transactions,omitempty"`

	// These count the partitions and groups that did not respond, and keep the values of the previous backup.
	CarriedPartitions int  `json:"carried_partitions,omitempty"`
	CarriedGroups     int  `json:"carried_groups,omitempty"`
	Unlisted          bool `json:"groups_at_least,omitempty"` // some coordinators did not list their groups
}

// Complete reports whether all partitions and group coordinators responded during the backup.
func (s *Summary) Complete() bool {
	return s.CarriedPartitions == 0 && s.CarriedGroups == 0 && !s.Unlisted
}

func summaryOf(one stored, m *manifest.Manifest) Summary {
	s := Summary{
		Name: one.name.String(), Bytes: one.Bytes, Time: m.Time, Cluster: m.Cluster, Topics: len(m.Topics),
		Groups: len(m.Groups), Users: m.Users(), ACLs: len(m.ACLs), Quotas: len(m.Quotas), Unlisted: m.Unlisted,
		Members: len(m.Members), Tenants: len(m.Tenants),
	}
	for i := range m.Topics {
		if m.Topics[i].Tiered {
			s.Tiered++
		}
		if problem := unsavedOf(&m.Topics[i]); problem != "" {
			s.Unsaved = append(s.Unsaved, problem)
		}
		for index, p := range m.Topics[i].Partitions {
			if p.Records != nil && (p.Records.End < p.End || len(p.Records.Open) > 0) && p.Unsaved == "" {
				s.Unstable = append(s.Unstable, fmt.Sprintf("%s-%d", m.Topics[i].Name, index))
			}
			s.RecordBytes += p.Records.Bytes()
			if s.Partitions++; p.Carried {
				s.CarriedPartitions++
			}
		}
	}
	if s.Inconsistent = m.Inconsistent; m.Inconsistent != "" {
		s.Unsaved = append(s.Unsaved, "transactions may be in it only in part: "+m.Inconsistent)
	}
	s.Cut = m.Cut && len(s.Unsaved) == 0
	for i := range m.Groups {
		if m.Groups[i].Carried {
			s.CarriedGroups++
		}
	}
	covered, uncovered := coverageOf(m)
	s.Covered, s.Uncovered = len(covered), uncovered
	for _, topic := range covered {
		if !topic.InBackup {
			s.TieredOnly = append(s.TieredOnly, topic.Name)
		}
		if topic.NewestRecord.After(s.NewestRecord) {
			s.NewestRecord = topic.NewestRecord
		}
	}
	return s
}

// unsavedOf says which partitions of a topic could not be saved, and why; "" if all were.
func unsavedOf(topic *manifest.Topic) string {
	var names []string
	reason := ""
	for index, p := range topic.Partitions {
		if p.Unsaved != "" {
			names, reason = append(names, fmt.Sprintf("%s-%d", topic.Name, index)), cmp.Or(reason, p.Unsaved)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("the newest records of %s were not saved: %s", named(names), reason)
}

// Written is the result of a backup.
type Written struct {
	Bucket string `json:"bucket"`
	Summary
	NotPruned string `json:"not_pruned,omitempty"` // why old backups were not removed

	Coverage      []TopicCoverage `json:"coverage"`
	UploadedBytes int64           `json:"uploaded_bytes"` // of records, for this backup

	sample string // one of its chunks, by which nodes try whether they can read records; "" if it has none
}

func (s *Store) writtenOf(one stored, m *manifest.Manifest) *Written {
	covered, _ := coverageOf(m)
	written := &Written{Bucket: s.String(), Summary: summaryOf(one, m), Coverage: covered}
	root, _, _ := strings.Cut(one.Name, "/")
	for written.sample = range chunksOf(root, m) {
		break
	}
	return written
}

// Listing is the backups of a bucket, from new to old.
type Listing struct {
	Bucket  string    `json:"bucket"`
	Backups []Summary `json:"backups"`

	Verification *Verification `json:"verification,omitempty"` // the last one; nil if there was none
}

// These are the values of Report.State.
const (
	Planned     = "planned"     // nothing is changed
	Interrupted = "interrupted" // one was begun, and this is the plan to finish it
	Restored    = "restored"
	Earlier     = "restored earlier" // nothing was left to do, and this is the report of that time
	Verified    = "verified"         // its objects were read, and nothing is changed
	Rehearsed   = "rehearsed"        // the cluster is restored, and the bucket is not changed
)

// Report says what a restore will do, or has done.
type Report struct {
	State  string   `json:"state"`
	Bucket string   `json:"bucket"`
	Former string   `json:"former_cluster,omitempty"` // that owns the bucket until the restore begins
	Backup *Summary `json:"backup"`                   // null: there is none
	Topics []*Topic `json:"topics"`
	Notes  []string `json:"notes"` // sentences about what does not come back as it was

	Refusal   string   `json:"refusal,omitempty"`    // of a dry run: why the restore would be refused
	Problems  []string `json:"problems,omitempty"`   // records that the bucket should have, and why they cannot be used
	Ignored   []string `json:"ignored,omitempty"`    // segments without an index; they stay in the bucket
	ReadBytes int64    `json:"read_bytes,omitempty"` // of records, by a verification
}

// Topic describes a restored topic.
type Topic struct {
	Name       string           `json:"name"`
	ID         manifest.TopicID `json:"id"`
	Copies     int              `json:"copies"`
	Tiered     bool             `json:"tiered"`
	Covered    bool             `json:"covered"`          // by the backup; a topic that is neither comes back empty
	Backup     string           `json:"backup,omitempty"` // that a single topic is restored from
	InBackup   bool             `json:"in_backup"`        // else it was made afterwards, and its configs are unknown
	Partitions []Partition      `json:"partitions"`

	// NewerRecords counts the committed records in tiered storage that the cut of the backup lacks. They are
	// not counted if the operator has asked for them. NewerRestored says whether they come back.
	NewerRecords  int64 `json:"newer_records"`
	NewerRestored bool  `json:"newer_restored"`

	source  folder // its name and id in the bucket
	configs manifest.Configs
	was     *manifest.Topic // nil unless InBackup

	cuts         []*manifest.Cut // by partition; nil if the backup has no cut
	inconsistent string          // see manifest.Manifest
	excluded     bool            // from the backup, by a config or a setting
	atCut        bool            // the restore leaves out what tiered storage has beyond the cuts
}

// Partition describes the restored offsets of a partition: [Start, End) without the Missing ranges.
type Partition struct {
	Partition int32   `json:"partition"`
	Start     int64   `json:"start"`
	End       int64   `json:"end"`        // the offset after the last restored one
	Next      int64   `json:"next"`       // the offset that the first new record gets
	BackupEnd *int64  `json:"backup_end"` // null: the backup does not know
	Missing   []Range `json:"missing"`    // known to have existed: before Start, in gaps, and after End
}

// Counts returns the numbers of restored and of missing offsets.
func (p *Partition) Counts() (there, missing int64) {
	there = p.End - p.Start
	for _, one := range p.Missing {
		missing += one.End - one.Start
		there -= max(0, min(one.End, p.End)-max(one.Start, p.Start))
	}
	return there, missing
}
