package broker

import (
	"math"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"
)

// reservedDescriptors is the number of file descriptors that neither clients nor segments may use. They are
// left for the WAL, peer connections and other files.
const reservedDescriptors = 512

// shardDescriptors is what each further shard adds to that, for its WAL, the readers of its shared log and
// its sorter.
const shardDescriptors = 128

// boundDescriptors lowers the limit of connections, if necessary, to the number of files that the process may
// open. Go has already raised the soft limit to the hard one. A node does not change more than that: the
// process may belong to another program.
func (b *budgets) boundDescriptors(log *zerolog.Logger, options *Options, shards int) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		b.sockets, b.segments = math.MaxInt32, maxOpenFiles // a system that has no such limit
		return
	}
	most := int(min(uint64(limit.Cur), math.MaxInt32))
	most -= min(shardDescriptors*(shards-1), most/2)
	if registry := &options.Config.Registry; registry.IsOn() {
		registry.Connections = min(registry.Connections, int32(most/8))
		most -= int(registry.Connections)
	}
	configured := int(options.Config.Limits.Connections)
	connections, segments := divideDescriptors(most, configured, maxOpenFiles)
	b.sockets, b.segments = most-min(reservedDescriptors, most/4)-segments, segments
	if connections < configured || segments < maxOpenFiles {
		log.Info().Int("descriptors", most).Int("connections", connections).Int("configured", configured).
			Int("segments", segments).
			Msg("limits.connections and open segments are lowered to fit the open-file limit; raise ulimit -n")
	}
	options.Config.Limits.Connections = int32(connections)
}

// divideDescriptors lowers the wanted numbers of connections and open segments to fit limit file
// descriptors. Segments can be closed and reopened on demand, so they get only a quarter when descriptors
// are scarce.
func divideDescriptors(limit, connections, segments int) (int, int) {
	left := limit - min(reservedDescriptors, limit/4)
	segments = min(segments, max(left-connections, left/4))
	return min(connections, left-segments), segments
}
