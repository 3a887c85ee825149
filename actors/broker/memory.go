package broker

import (
	"cmp"
	"math"
	"runtime/debug"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/internal/capacity"
)

// These divisors give each use its fraction of the process's memory limit. Requests can hold a quarter in
// all, half as much again for large requests and answers, and twice the largest request in addition, see
// conn.memory. The rest is for the garbage collector, which needs room to work.
const (
	requestsPart = 4
	requestPart  = 6 // for the largest request
	// cachePart applies separately to indexes, fetch sessions, waiting fetches, the key maps of compaction,
	// and Raft entries for lagging followers.
	cachePart = 8
)

// lowMemory is the memory limit below which the kernel's buffers for clients are limited as well: they count
// towards a container's memory, and by default each socket may have megabytes. Small buffers make distant
// clients slower.
const (
	lowMemory   = 1 << 30
	socketsPart = 2048 // each direction of a connection
)

// memory has the limits of the parts of the node.
type memory struct {
	limit  int64 // of the process; math.MaxInt64 if it has none
	cache  int64 // of each cache
	tails  int64 // of the Raft entries for lagging followers
	socket int   // kernel buffers of a client; 0: default
}

// boundMemory lowers the limits of requests, if necessary, to fit the memory limit of the process. The
// runtime knows that limit, whether it was set by this program, the environment, or the program that this
// node is part of.
func (b *budgets) boundMemory(log *zerolog.Logger, options *Options) {
	limit := debug.SetMemoryLimit(-1) // negative only reads it
	b.memory = memory{limit: limit, cache: limit / cachePart}
	b.memory.tails = options.Machine.tailBytes(&options.Config, b.memory.cache)
	if limit < lowMemory {
		b.memory.socket = int(limit / socketsPart)
	}
	configured := options.Config.Limits
	bounded := fitLimits(configured, config.Size(limit))
	if bounded != configured {
		log.Info().Stringer("memory", config.Size(limit)).
			Stringer("limits.request_memory", bounded.RequestMemory).
			Stringer("limits.request_bytes", bounded.RequestBytes).
			Msg("the process may take little memory, so requests may, too; a higher memory.limit allows more")
	}
	options.Config.Limits = bounded
}

// fitLimits lowers the request limits to fit a process with the given memory limit.
func fitLimits(l config.Limits, limit config.Size) config.Limits {
	l.RequestMemory = min(l.RequestMemory, limit/requestsPart)
	l.RequestBytes = min(l.RequestBytes, limit/requestPart)
	l.ConnectionMemory = min(l.ConnectionMemory, l.RequestMemory)
	return l
}

// defaultStateMemory returns all of a memory limit that an empty node leaves, so that nothing is refused that
// fits there. Requests and caches are rarely full at the same time, and the default limit leaves two fifths
// of the machine for them.
func defaultStateMemory(limit int64) int64 {
	const emptyNodeBytes = 32 << 20
	return limit - min(emptyNodeBytes, limit/4)
}

// openAccount creates the capacity account of the node. The limits of memory and of files must be known.
func (b *budgets) openAccount(options *Options, configs func() kafkaconfig.Layers) {
	settings := &options.Config
	switch limits := &settings.Limits; {
	case limits.StateMemory != 0:
	case b.memory.limit == math.MaxInt64:
		limits.StateMemory = config.Unlimited
	default:
		limits.StateMemory = config.Size(defaultStateMemory(b.memory.limit))
	}
	bytes := int64(settings.Limits.StateMemory)
	if bytes == config.Unlimited {
		bytes = capacity.Unlimited
	}
	b.account = capacity.NewAccount(settings.NodeID, bytes, options.Log)
	sessions := cmp.Or(int(settings.Limits.FetchSessions), fetch.DefaultSessions)
	b.account.WatchCount(capacity.Connections, "limits.connections", func() int {
		return min(b.sockets, int(configs().BrokerInt(kafkaconfig.MaxConnections)))
	})
	b.account.WatchCount(capacity.FetchSessions, "limits.fetch_sessions", func() int { return sessions })
	options.registry.MustRegister(b.account)
}

func (b *budgets) connSettings(limits *config.Limits) conn.Settings {
	return conn.Settings{
		MaxRequestBytes: int(limits.RequestBytes), MaxHeldBytes: int64(limits.ConnectionMemory),
		MaxInFlight: int(limits.Pipeline), MaxIdle: limits.IdleTime,
		MaxStall: limits.StallTime, MaxWriteStall: limits.StallTime,
		MaxAnswerBytes: b.memory.limit, SocketBytes: b.memory.socket, ProduceBurst: int(limits.ProduceBurst),
	}
}
