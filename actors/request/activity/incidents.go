package activity

import (
	"maps"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/internal/evidence"
)

// maxIncidents is the capacity of each generation of incidents.
const maxIncidents = 2048

// Denial is an operation on a topic or a group that the ACLs have denied.
type Denial struct {
	evidence.Client
	Principal  string
	UserGroups acl.Groups
	Operation  acl.Operation
	Topic      string // If it is empty, the operation was on the group.
	Group      string // It is empty if the request has named no group.
}

// Throttle is a client that a quota has delayed.
type Throttle struct {
	evidence.Client
	Principal string
	Quota     quotas.Key
}

// Occurrence is the last time that an incident has happened.
type Occurrence struct {
	At    time.Time
	Delay time.Duration // of a Throttle
}

// incidents has two generations: when newer is full, it replaces older.
type incidents[K comparable] struct{ newer, older map[K]Occurrence }

func (i *incidents[K]) put(key K, last Occurrence) {
	if _, known := i.newer[key]; !known && (i.newer == nil || len(i.newer) >= maxIncidents) {
		i.newer, i.older = make(map[K]Occurrence), i.newer
	}
	i.newer[key] = last
}

func (i *incidents[K]) recent(now time.Time) map[K]Occurrence {
	all := make(map[K]Occurrence, len(i.older)+len(i.newer))
	maps.Copy(all, i.older)
	maps.Copy(all, i.newer)
	maps.DeleteFunc(all, func(_ K, last Occurrence) bool { return now.Sub(last.At)-last.Delay > retention })
	return all
}

// Denied records a denial.
func (t *Table) Denied(now time.Time, denial Denial) {
	if t == nil {
		return
	}
	denial.Topic, denial.Group = evidence.Clip(denial.Topic), evidence.Clip(denial.Group)
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.denials.put(denial, Occurrence{At: now})
}

// Throttled records that a quota delays a client from now on.
func (t *Table) Throttled(now time.Time, throttle Throttle, delay time.Duration) {
	if t == nil {
		return
	}
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.throttles.put(throttle, Occurrence{now, delay})
}

// Incidents returns copies of the recent denials and throttles.
func (t *Table) Incidents(now time.Time) (map[Denial]Occurrence, map[Throttle]Occurrence) {
	if t == nil {
		return nil, nil
	}
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return t.denials.recent(now), t.throttles.recent(now)
}
