package audit

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"
)

// Kind classifies events. Each kind has its own rate limits, so a flood of one cannot suppress another.
type Kind uint8

// Kinds.
const (
	LoggedIn     Kind = iota // a client has authenticated
	LoginFailed              // a client has failed to authenticate
	Refused                  // a client lacks a permission
	Changed                  // a client has changed the cluster, or has tried to
	Disconnected             // the broker has closed a connection to end its client's access

	kinds
)

// String returns the kind as log lines and records have it.
func (k Kind) String() string {
	return [kinds]string{"login", "failed login", "refusal", "change", "disconnect"}[k]
}

// Event is one audited action of a client. It never holds a password, a key or a token.
type Event struct {
	Kind      Kind
	Time      time.Time
	Principal string   // such as "User:ann"; of a failed login the name that was given, "" if none was
	Host      string   // address of the client
	Listener  string   // name of the listener that accepted the connection
	Client    string   // client.id
	Action    string   // authentication mechanism, denied operation, or API of a change
	Resources []string // such as "TOPIC:orders"
	Outcome   string   // Kafka's name of the error; "" if it was done
	Reason    string   // why an authentication has failed, or why a connection was closed
}

// Limits of the text in an event. Clients write much of it.
const (
	maxText      = 256
	maxResources = 8 << 10 // of all resources together
)

// bounded returns the event with texts that are no longer than the limits. It shares no memory with what is
// cut off.
func (e Event) bounded() Event {
	for _, text := range []*string{
		&e.Principal, &e.Host, &e.Listener, &e.Client, &e.Action, &e.Outcome, &e.Reason,
	} {
		*text = shorten(*text)
	}
	kept, size := make([]string, 0, min(len(e.Resources), 8)), 0
	for i, one := range e.Resources {
		one = shorten(one)
		if size += len(one); size > maxResources {
			kept = append(kept, fmt.Sprintf("and %d more", len(e.Resources)-i))
			break
		}
		kept = append(kept, one)
	}
	e.Resources = kept
	return e
}

func shorten(text string) string {
	if len(text) <= maxText {
		return text
	}
	end := maxText
	for end > maxText-utf8.UTFMax && !utf8.RuneStart(text[end]) {
		end--
	}
	return strings.Clone(text[:end]) + "..."
}
