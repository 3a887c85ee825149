package image

import (
	"math"
	"strconv"
)

// PolicyBroker is the broker id under whose dynamic configs the policy of the cluster is stored. Package
// actors/metadata/policy writes them, and clients cannot.
const PolicyBroker int32 = math.MaxInt32

// The names of the configs of PolicyBroker. All other names there are Kafka's, and replace the static configs
// of every broker.
const (
	PolicyRevision = "policy.revision" // Each change raises it by one.
	PolicyDocument = "policy.document"
	PolicyBinding  = "policy.binding"   // is set if a node would protect less with only its own file
	PolicyExcluded = "policy.excluded." // followed by the id of a broker; see Excluded
)

// Policy returns the stored policy of the cluster, or nil if there is none yet.
func (i *Image) Policy() Configs {
	if stored := i.brokerConfigs[PolicyBroker]; stored[PolicyRevision] != "" {
		return stored
	}
	return nil
}

// Excluded reports whether a broker cannot keep the policy, so that other brokers take its leaderships and
// new replicas.
func (i *Image) Excluded(broker int32) bool {
	return i.brokerConfigs[PolicyBroker][PolicyExcluded+strconv.Itoa(int(broker))] != ""
}

// AvoidsLeading reports whether a broker should lead only what no other broker can.
func (i *Image) AvoidsLeading(broker int32) bool {
	return i.StateOf(broker) == Maintenance || i.Excluded(broker)
}

// BrokerConfigDiffers reports whether the registered brokers differ in one of their own dynamic configs.
func (i *Image) BrokerConfigDiffers(name string) bool {
	for id, configs := range i.brokerConfigs {
		if value, set := configs[name]; set && i.brokers[id] != nil {
			for other := range i.brokers {
				if otherValue, set := i.brokerConfigs[other][name]; !set || otherValue != value {
					return true
				}
			}
			break
		}
	}
	return false
}
