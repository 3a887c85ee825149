package image

import "github.com/chronik-go/chronik/actors/metadata/image/features"

// Reads reports whether every broker of the cluster can read a metadata format (features.Format). During a
// rolling upgrade, new features have to wait for the last broker, because an old version stops at a command
// with unknown fields. An initial voter that has not registered yet may run any version.
func (i *Image) Reads(format int32) bool {
	for _, voter := range i.initialVoters {
		if i.brokers[voter] == nil {
			return false
		}
	}
	for _, broker := range i.brokers {
		if !broker.Reads(format) {
			return false
		}
	}
	return len(i.brokers) > 0
}

// Reads reports whether the broker, which may be nil, can read a metadata format.
func (b *Broker) Reads(format int32) bool {
	return b != nil && max(b.Features[features.Format].Max, 1) >= format
}

// Format returns the metadata format that a broker has to read in order to register. It is 0 until the first
// command of PlacementFormat or a later one.
func (i *Image) Format() int32 { return i.format }
