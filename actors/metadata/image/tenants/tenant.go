package tenants

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/protocol"
)

// DeadLetterPrefix and the prefix of a tenant begin the names of its dead-letter topics.
const DeadLetterPrefix = "dlq."

// maxBytes bounds the stored form, which has to fit into a string of every version of the Kafka protocol.
const maxBytes = 30_000

// Tenant is a team's part of a cluster. A limit of 0 is no limit. The metadata, backups and the Kafka API
// have it as JSON.
type Tenant struct {
	Name   string `json:"name"`
	Prefix string `json:"prefix"`
	// Version is the version of the metadata that has stored this state. A change names the version that it
	// replaces, or 0 for a new tenant, so that it overwrites no other change.
	Version uint64 `json:"version,omitempty"`

	// Members are principals such as User:ann and Group:payments. They read, write and create.
	Members []string `json:"members,omitempty"`
	// Admins also delete, change configs, and choose the members.
	Admins []string `json:"admins,omitempty"`

	Partitions  int   `json:"partitions,omitempty"`
	Storage     int64 `json:"storage_bytes,omitempty"` // on the nodes' disks, with all replicas
	ProduceRate int64 `json:"produce_rate,omitempty"`  // bytes per second, for all nodes together
	ConsumeRate int64 `json:"consume_rate,omitempty"`
	// Bounds has the allowed values of topic configs that are whole numbers, by their names.
	Bounds map[string]Bound `json:"bounds,omitempty"`
}

// Usage is what a tenant uses of the whole cluster.
type Usage struct {
	Topics      int   `json:"topics"`
	Partitions  int   `json:"partitions"`
	Storage     int64 `json:"storage_bytes"`
	ProduceRate int64 `json:"produce_rate"` // bytes in the last second
	ConsumeRate int64 `json:"consume_rate"`
}

// Status is a tenant with its usage.
type Status struct {
	Tenant
	Usage Usage `json:"usage"`
	// Mirror names the mirror that keeps the tenant as its source has it.
	Mirror string `json:"mirror,omitempty"`
}

// String returns the stored form.
func (t Tenant) String() string {
	text, _ := json.Marshal(t) // It has only plain values.
	return string(text)
}

// Digest identifies the state of a tenant in any cluster, so it leaves out the version.
func (t Tenant) Digest() string {
	t.Version = 0
	sum := sha256.Sum256([]byte(t.String()))
	return hex.EncodeToString(sum[:12])
}

// Parse reads the stored form. It refuses unknown fields, which could be limits of a later release.
func Parse(value string) (t Tenant, err error) {
	decoder := json.NewDecoder(strings.NewReader(value))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&t); err != nil {
		return t, protocol.Errorf(protocol.InvalidRequest, "The tenant is malformed: %v.", err)
	}
	return t, nil
}

// Principals returns the members, followed by the admins.
func (t *Tenant) Principals() []string { return slices.Concat(t.Members, t.Admins) }

// TopicPrefixes returns the prefixes of the tenant's topics.
func (t *Tenant) TopicPrefixes() []string { return []string{t.Prefix, DeadLetterPrefix + t.Prefix} }

// A prefix begins with a letter or a digit, so it covers no system topic.
var namePattern = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$`)

// Check returns why a tenant is invalid in any cluster. It looks neither at principals nor at config names.
func (t *Tenant) Check() error {
	invalid := func(format string, args ...any) error {
		return protocol.Errorf(protocol.InvalidRequest, format, args...)
	}
	const rule = "up to 100 letters, digits, '.', '_' and '-', and begins with a letter or a digit"
	switch {
	case !namePattern().MatchString(t.Name):
		return invalid("The name of a tenant has %s.", rule)
	case !namePattern().MatchString(t.Prefix):
		return invalid("The prefix of a tenant has %s.", rule)
	case overlap(t.Prefix, DeadLetterPrefix):
		return invalid("The prefix %s would cover dead-letter topics of other tenants.", t.Prefix)
	case min(int64(t.Partitions), t.Storage, t.ProduceRate, t.ConsumeRate) < 0:
		return invalid("The limits of a tenant cannot be negative.")
	case len(t.String()) > maxBytes:
		return invalid("A tenant has at most %d bytes with its members. A role can stand for more.", maxBytes)
	}
	for _, name := range slices.Sorted(maps.Keys(t.Bounds)) {
		if b := t.Bounds[name]; min(b.Min, b.Max) < 0 || b == (Bound{}) || b.Max > 0 && b.Max < b.Min {
			return invalid("The bound of %s needs a positive minimum or maximum, and the minimum first.", name)
		}
	}
	return nil
}

// overlap reports whether two prefixes have a name in common. Topics collide if they differ only in '.' and
// '_'.
func overlap(a, b string) bool {
	a, b = strings.ReplaceAll(a, ".", "_"), strings.ReplaceAll(b, ".", "_")
	return strings.HasPrefix(a, b) || strings.HasPrefix(b, a)
}

// Bound is the range of a config. An end that is 0 is open.
type Bound struct {
	Min int64 `json:"min,omitempty"`
	Max int64 `json:"max,omitempty"`
}

// Nearest returns value if it is allowed, and else the nearest value that is. A negative value stands for
// "unlimited", as in retention.ms.
func (b Bound) Nearest(value int64) int64 {
	size := value
	if value < 0 {
		size = math.MaxInt64
	}
	switch {
	case size < b.Min:
		return b.Min
	case b.Max > 0 && size > b.Max:
		return b.Max
	}
	return value
}

// String returns the range in words.
func (b Bound) String() string {
	switch {
	case b.Max == 0:
		return fmt.Sprintf("at least %d", b.Min)
	case b.Min == 0:
		return fmt.Sprintf("at most %d", b.Max)
	}
	return fmt.Sprintf("from %d to %d", b.Min, b.Max)
}

// HasPrincipalsBeyond reports whether the tenant has a member or an admin that an earlier state of it, which
// may be nil, does not have.
func (t *Tenant) HasPrincipalsBeyond(before *Tenant) bool {
	isNew := func(principal string) bool {
		return before == nil || !slices.Contains(before.Members, principal) &&
			!slices.Contains(before.Admins, principal)
	}
	return slices.ContainsFunc(t.Members, isNew) || slices.ContainsFunc(t.Admins, isNew)
}
