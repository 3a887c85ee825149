package interbroker

import (
	"errors"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/raftactor/link/wire"
)

var errOvertaken = errors.New("a later request of the same node has overtaken this one")

// Sequence keeps the requests of a node in order when their path changes between the direct link and a third
// node. Otherwise a delayed transaction marker could arrive after its own repetition, and end the producer's
// next transaction. A Sequence outlives the restarts of the actor, and its zero value is ready for use.
//
// A request carries the client id "<process>/<number>".
type Sequence struct {
	mu       sync.Mutex
	process  string // the time of the first request
	sent     uint64
	received map[sender]uint64
}

type sender struct {
	node    int32
	process string
	class   class
}

// class names requests that are kept in order with each other. A link has a separate stream for large calls,
// so small ones overtake them all the time.
type class int

const (
	smallCalls class = iota
	largeCalls
	markerCalls // of any size, since a repetition may carry fewer markers
)

func classOf(request kmsg.Request, bytes int) class {
	switch {
	case len(unfencedMarkers(request)) > 0:
		return markerCalls
	case bytes > wire.Large:
		return largeCalls
	}
	return smallCalls
}

// next returns the client id for the next outgoing request.
func (s *Sequence) next(now time.Time) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sent++; s.sent == 1 {
		s.process = strconv.FormatInt(now.UnixNano(), 36)
	}
	return s.process + "/" + strconv.FormatUint(s.sent, 36)
}

// admit reports whether an incoming request is the newest one of its sender and class.
func (s *Sequence) admit(node int32, clientID string, class class) bool {
	process, digits, numbered := strings.Cut(clientID, "/")
	if !numbered {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	number, err := strconv.ParseUint(digits, 36, 64)
	if err != nil || number <= s.received[sender{node, process, class}] {
		return false
	}
	if s.received == nil {
		s.received = map[sender]uint64{}
	}
	s.received[sender{node, process, class}] = number
	return true
}
