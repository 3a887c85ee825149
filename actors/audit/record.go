package audit

import (
	"cmp"
	"encoding/json"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/redact"
)

// Record is the JSON of a record in the topic. Fields without a value are left out.
type Record struct {
	Time      time.Time `json:"time"`
	Node      int32     `json:"node"`
	Number    uint64    `json:"number"` // sequence number since the node started; reveals duplicates
	Kind      string    `json:"kind"`
	Principal string    `json:"principal,omitempty"`
	Host      string    `json:"host,omitempty"`
	Listener  string    `json:"listener,omitempty"`
	Client    string    `json:"client,omitempty"`
	Action    string    `json:"action,omitempty"`
	Resources []string  `json:"resources,omitempty"`
	Reason    string    `json:"reason,omitempty"`
	Outcome   string    `json:"outcome"`         // done, a name of an error, or omitted
	Count     uint64    `json:"count,omitempty"` // of omitted events
}

// Outcomes that are no errors.
const (
	done    = "done"
	omitted = "omitted"
)

// messages are the constant part of the lines.
var messages = [kinds]string{
	LoggedIn: "client has logged in", LoginFailed: "client could not log in",
	Refused: "client lacks a permission", Changed: "client has asked for a change",
	Disconnected: "client was disconnected",
}

// recordOf returns the record of an event.
func recordOf(e *Event) Record {
	r := Record{
		Time: e.Time.UTC(), Kind: e.Kind.String(), Principal: e.Principal, Host: e.Host, Listener: e.Listener,
		Client: e.Client, Action: e.Action, Resources: e.Resources, Outcome: e.Outcome, Reason: e.Reason,
	}
	r.Outcome = cmp.Or(r.Outcome, done)
	return r
}

// write writes the line of a record.
func (r *Record) write(log *zerolog.Logger, kind Kind) {
	level := zerolog.InfoLevel
	if kind == LoginFailed || kind == Refused {
		level = zerolog.WarnLevel
	}
	line := log.WithLevel(level).Str("audit", r.Kind)
	if r.Outcome == omitted {
		if r.Host != "" {
			line.Str("host", r.Host)
		}
		line.Uint64("count", r.Count).Msg("events were left out of the log")
		return
	}
	line.Str("principal", r.Principal).Str("host", r.Host).Str("listener", r.Listener).Str("client", r.Client).
		Str("action", r.Action)
	if len(r.Resources) > 0 {
		line.Strs("resources", r.Resources)
	}
	if r.Reason != "" {
		line.Str("reason", r.Reason)
	}
	line.Str("outcome", r.Outcome).Msg(messages[kind])
}

// encode returns the JSON, which has no line break.
func (r *Record) encode() []byte {
	text, err := json.Marshal(r)
	if err != nil {
		panic("BUG: got a record that is no JSON: " + err.Error())
	}
	return redact.JSON(text)
}
