package conn

import (
	"math"
	"time"
)

// Settings are the limits of a connection. A zero field takes the default that its comment ends with.
type Settings struct {
	MaxRequestBytes int   // largest request (socket.request.max.bytes); 100 MiB
	MaxHeldBytes    int64 // memory of outstanding requests at which reading pauses; 16 MiB
	ProduceBurst    int   // factor by which large produce requests may exceed MaxHeldBytes; 1
	// largest response; a request for more closes the connection; no limit
	MaxAnswerBytes   int64
	SocketBytes      int           // size of each socket buffer; the kernel's default
	MaxInFlight      int           // requests that are read ahead of their replies; 256
	MaxQueuedBytes   int64         // replies in memory past which no further request is begun; 1 MiB
	MaxIdle          time.Duration // time without a request (connections.max.idle.ms); 10 min, below 0: no end
	MaxLogin         time.Duration // time to complete TLS and SASL; 30 s
	MaxStall         time.Duration // a request that has begun to arrive and makes no progress; 30 s
	MaxBudgetWait    time.Duration // a half-read request waits this long for memory; MaxStall, at least 30 s
	MaxWriteStall    time.Duration // a reply that makes no progress, or keeps deleted segments; 30 s
	HalfCloseTimeout time.Duration // for the replies to a client that has stopped sending; 10 s
}

// withDefaults fills in the defaults.
func (s Settings) withDefaults() Settings {
	fill(&s.MaxRequestBytes, 100<<20)
	fill(&s.MaxHeldBytes, 16<<20)
	fill(&s.ProduceBurst, 1)
	fill(&s.MaxAnswerBytes, math.MaxInt64)
	fill(&s.MaxInFlight, 256)
	fill(&s.MaxQueuedBytes, 1<<20)
	if s.MaxIdle < 0 {
		s.MaxIdle = never
	}
	fill(&s.MaxIdle, 10*time.Minute)
	fill(&s.MaxLogin, 30*time.Second)
	fill(&s.MaxStall, 30*time.Second)
	fill(&s.MaxBudgetWait, max(s.MaxStall, 30*time.Second))
	fill(&s.MaxWriteStall, 30*time.Second)
	fill(&s.HalfCloseTimeout, 10*time.Second)
	return s
}

// never is a timeout that does not expire in practice.
const never = 100 * 365 * 24 * time.Hour

func fill[T ~int | ~int64](value *T, standard T) {
	if *value <= 0 {
		*value = standard
	}
}
