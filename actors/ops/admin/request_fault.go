package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/protocol"
)

// RequestFaultsPath is the path of the faults on Kafka requests.
const RequestFaultsPath = "/admin/faults/requests"

// RequestFault is what POST /admin/faults/requests takes: requestfault.Fault in JSON.
type RequestFault struct {
	// Name identifies the fault on all nodes. If it is empty, the node that is asked makes one up.
	Name        string       `json:"name,omitempty"`
	Action      string       `json:"action"`
	API         NameOrNumber `json:"api"`
	Topic       string       `json:"topic,omitempty"`
	Partition   *int32       `json:"partition,omitempty"`
	Group       string       `json:"group,omitempty"`
	ClientID    string       `json:"client_id,omitempty"`
	Code        NameOrNumber `json:"code,omitempty"`
	DelayMillis int64        `json:"delay_ms,omitempty"`
	Skip        int          `json:"skip,omitempty"`
	Times       int          `json:"times,omitempty"`
}

// NameOrNumber is a JSON string that may also be given as a number.
type NameOrNumber string

// UnmarshalJSON implements json.Unmarshaler.
func (n *NameOrNumber) UnmarshalJSON(data []byte) error {
	var number json.Number
	if json.Unmarshal(data, &number) == nil {
		*n = NameOrNumber(number)
		return nil
	}
	return json.Unmarshal(data, (*string)(n))
}

// ArmedRequestFault is a fault with its counts, which are the sums of those of its nodes.
type ArmedRequestFault struct {
	RequestFault
	Seen  int                 `json:"seen"`  // requests that have matched
	Fired int                 `json:"fired"` // requests that were hit
	Nodes []RequestFaultCount `json:"nodes"`
}

// RequestFaultCount has the counts of a fault on one node.
type RequestFaultCount struct {
	NodeID int32 `json:"node_id"`
	Seen   int   `json:"seen"`
	Fired  int   `json:"fired"`
}

// RequestFaults is the response of all routes for faults on requests. It has the faults that were armed,
// listed or removed.
type RequestFaults struct {
	Faults []ArmedRequestFault `json:"faults"`
	Down   []int32             `json:"down,omitempty"` // the nodes that were left out
}

// faultName is the form of a name, which has to be a part of a path.
var faultName = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$`)

// parse converts the fault. requestfault.Set checks the rest.
func (f RequestFault) parse() (parsed requestfault.Fault, err error) {
	parsed = requestfault.Fault{
		Name: f.Name, Topic: f.Topic, Partition: f.Partition, Group: f.Group, ClientID: f.ClientID,
		Delay: time.Duration(f.DelayMillis) * time.Millisecond, Skip: f.Skip, Times: f.Times,
	}
	switch {
	case !faultName().MatchString(f.Name):
		return parsed, fmt.Errorf("the name %q must begin with a letter or digit, and have at most 100 letters, "+
			"digits, dots, hyphens and underscores", f.Name)
	case f.DelayMillis < 0 || f.DelayMillis > int64(math.MaxInt64/time.Millisecond):
		return parsed, fmt.Errorf("the delay of %d ms is negative or too long", f.DelayMillis)
	}
	if parsed.Action, err = requestfault.ParseAction(f.Action); err != nil {
		return parsed, err
	}
	if parsed.Key, err = requestfault.ParseKey(string(f.API)); err != nil {
		return parsed, err
	}
	if f.Code != "" {
		parsed.Code, err = requestfault.ParseCode(string(f.Code))
	}
	return parsed, err
}

// armedOn returns a fault of one node. One that an embedding program has added without a name gets its id.
func armedOn(node int32, status requestfault.Status) ArmedRequestFault {
	f := status.Fault
	armed := ArmedRequestFault{
		RequestFault: RequestFault{
			Name: cmp.Or(f.Name, strconv.Itoa(status.ID)), Action: string(f.Action), API: NameOrNumber(f.Key.Name()),
			Topic: f.Topic, Partition: f.Partition, Group: f.Group, ClientID: f.ClientID,
			DelayMillis: f.Delay.Milliseconds(), Skip: f.Skip, Times: cmp.Or(f.Times, 1),
		},
		Seen: status.Seen, Fired: status.Fired, Nodes: []RequestFaultCount{{node, status.Seen, status.Fired}},
	}
	if f.Code != protocol.None {
		armed.Code = NameOrNumber(f.Code.String())
	}
	return armed
}

// add adds the faults of one more node.
func (all *RequestFaults) add(faults []ArmedRequestFault) {
	indexes := map[string]int{}
	for i, known := range all.Faults {
		indexes[known.Name] = i
	}
	for _, fault := range faults {
		i, isKnown := indexes[fault.Name]
		if !isKnown {
			all.Faults = append(all.Faults, fault)
			continue
		}
		known := &all.Faults[i]
		known.Seen, known.Fired = known.Seen+fault.Seen, known.Fired+fault.Fired
		known.Nodes = append(known.Nodes, fault.Nodes...)
	}
}
