package evidence

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// tag is the number of the tagged field, in the request and in the response.
const tag = 0x4348

// Limits of the exchange.
const (
	MaxQueryBytes = 1 << 20 // A larger query is refused.
	MaxGroups     = 200     // So is one that names more groups.
	MaxEntries    = 50_000  // A report with more fetches or commits is cut off and marked as incomplete.
	maxTextBytes  = 255     // Longer ids and reasons are cut off.
)

// Query asks a node about groups that the caller may describe.
type Query struct {
	Groups    []string `json:"groups"`
	Histories bool     `json:"histories,omitempty"` // The node coordinates the groups.
	Clients   []Client `json:"clients,omitempty"`
	Topics    []string `json:"topics,omitempty"`
	// AllDenials asks for the denials of all clients on topics, if the caller may describe the cluster.
	AllDenials bool `json:"all_denials,omitempty"`
}

// Client identifies a client as far as a node can. A Fetch request names neither a group nor a member.
type Client struct {
	ID string `json:"client"`
	// Host is empty in a report if the query has the client id only with other hosts. Address translation can
	// give one client another address at each node.
	Host string `json:"host"`
}

// NewClient returns a client in the form in which queries and reports compare it.
func NewClient(id, host string) Client { return Client{Clip(id), strings.TrimPrefix(host, "/")} }

// Clip bounds a text that a client has chosen, and makes it survive JSON unchanged.
func Clip(text string) string {
	if len(text) > maxTextBytes {
		text = strings.Clone(text[:maxTextBytes])
	}
	return strings.ToValidUTF8(text, "")
}

// Attach adds a query to the tagged fields of a request, or a report to those of a response.
func Attach[T Query | Report](tags *kmsg.Tags, value *T) {
	encoded, _ := json.Marshal(value) // Both types have only what JSON can encode.
	tags.Set(tag, encoded)
}

// FindQuery returns the query in the tagged fields of a request, or nil. It fails for an invalid query.
func FindQuery(tags *kmsg.Tags) (*Query, error) {
	encoded := find(tags)
	if len(encoded) > MaxQueryBytes {
		return nil, fmt.Errorf("the query has %d bytes, and the limit is %d", len(encoded), MaxQueryBytes)
	}
	query, err := decode[Query](encoded)
	if query != nil && len(query.Groups) > MaxGroups {
		return nil, fmt.Errorf("the query names %d groups, and the limit is %d", len(query.Groups), MaxGroups)
	}
	return query, err
}

// FindReport returns the report in the tagged fields of a response, or nil.
func FindReport(tags *kmsg.Tags) (*Report, error) { return decode[Report](find(tags)) }

func find(tags *kmsg.Tags) (encoded []byte) {
	tags.Each(func(number uint32, value []byte) {
		if number == tag {
			encoded = value
		}
	})
	return encoded
}

func decode[T any](encoded []byte) (*T, error) {
	if len(encoded) == 0 {
		return nil, nil
	}
	value := new(T)
	if err := json.Unmarshal(encoded, value); err != nil {
		return nil, fmt.Errorf("decode %T: %w", *value, err)
	}
	return value, nil
}
