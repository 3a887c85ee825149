package image

import "github.com/chronik-go/chronik/actors/metadata/image/features"

// The formats that a command can demand: see features.Format. A program refuses the metadata from the first
// command of a format that it does not read.
const (
	PlacementFormat = 8  // node states and assignment epochs
	PolicyFormat    = 10 // a binding policy, protected topics, base terms, and replicas that are given up
	MirrorFormat    = 11 // mirrors and CopyConfig
	SalvageFormat   = 12 // Partition.Skips and Partition.Truncation
	QueueFormat     = 13 // topics that are work queues; copies of finished ranges wait for it too
	TenantFormat    = 14 // tenants
)

// Format returns the metadata format that a broker has to read in order to register. It is 0 until the first
// command of PlacementFormat or a later one.
func (i *Image) Format() int32 { return i.format }

// Reads reports whether every broker of the cluster can read a metadata format. During a rolling upgrade, a
// new feature has to wait for the last broker, because the previous release stops at a command with unknown
// fields. An initial voter that has not registered yet may run that release.
//
// All brokers read features.OldestFormat, whatever they have registered before a full stop, since the links
// refuse a program that does not.
func (i *Image) Reads(format int32) bool {
	if format <= features.OldestFormat {
		return true
	}
	for _, broker := range i.brokers {
		if !broker.Reads(format) {
			return false
		}
	}
	return i.AllRegistered()
}

// Reads reports whether the broker has registered with a program that can read a metadata format.
func (b *Broker) Reads(format int32) bool { return b.Features[features.Format].Max >= format }

// AllRegistered reports whether the cluster has brokers, and all of its initial voters are among them.
func (i *Image) AllRegistered() bool {
	for _, voter := range i.initialVoters {
		if i.brokers[voter] == nil {
			return false
		}
	}
	return len(i.brokers) > 0
}
