package api

import (
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// Values that the Kafka protocol defines.
const (
	debuggingReplica = -2 // replica id of ListOffsets
	electPreferred   = 0  // election types of ElectLeaders
	electUnclean     = 1
	endpointBrokers  = 1 // endpoint type of DescribeCluster
	shareKey         = 2 // key type of FindCoordinator
)

// Limits and defaults that clients can observe.
const (
	maxAutoCreate        = 1000
	maxQuotedBytes       = 256
	quickHeartbeatMillis = 50
	tokenLifetime        = 24 * time.Hour
)

// Error messages of ElectLeaders.
const (
	electionNotNeeded     = "Leader election not needed for topic partition."
	preferredNotAvailable = "The preferred leader was not available."
	eligibleNotAvailable  = "Eligible topic partition leaders are not available. " + kafkaconfig.GoingOn
)
