package workers

import (
	"maps"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

const (
	// defaultDeliveries is the brokers' default of the delivery limit.
	defaultDeliveries = 5
	// defaultLocks is the brokers' default of the bound on the records in flight of a partition.
	defaultLocks = 2000
	// rulesInterval is how often the member reads the group's configs, which others may change.
	rulesInterval = 30 * time.Second
)

// rules are the configs of the group that decide what becomes of a failed record.
type rules struct {
	deliveries    int
	ownLimit      bool // deliveries was set for this group
	locks         int64
	readCommitted bool
	deadLetters   bool
	renewals      bool
	assumed       bool // the member may not read the configs, so these are the brokers' defaults
}

func rulesOf(found configs) rules {
	r := rules{
		deadLetters:   found[kafkaconfig.ShareDeadLetters].value != "",
		renewals:      !found[kafkaconfig.ShareRenewals].is("false"),
		ownLimit:      found[kafkaconfig.ShareDeliveries].own,
		readCommitted: found[kafkaconfig.ShareIsolation].is("read_committed"),
	}
	var err error
	if r.locks, err = strconv.ParseInt(found[kafkaconfig.ShareLocks].value, 10, 64); err != nil {
		r.locks = defaultLocks
	}
	if r.deliveries, err = strconv.Atoi(found[kafkaconfig.ShareDeliveries].value); err != nil {
		r.deliveries, r.assumed = defaultDeliveries, true
	}
	return r
}

// adoptRules takes the rules from the finished setup, and keeps them current from then on.
func (m *member) adoptRules(c *kit.Context) {
	found := make(configs)
	maps.Copy(found, m.setup.current)
	for name, value := range m.setup.wanted {
		found[name] = config{value: value}
	}
	if m.rules = rulesOf(found); m.rules.assumed {
		c.Log().Warn().Int("assumed", defaultDeliveries).Msg("cannot read the group's delivery limit, which " +
			"decides the pauses between retries and when a job counts as given up, nor whether it has a " +
			"dead-letter topic; grant DescribeConfigs on the group")
		return
	}
	c.Every(rulesInterval, kafkaclient.Continuation(func(c *kit.Context) {
		m.setup.describe(c, kafkaclient.AnyBroker, m.setup.group(), func(_ *kit.Context, found configs, err error) {
			if current := rulesOf(found); err == nil && !current.assumed { // Otherwise the last ones stay.
				m.rules = current
			}
		})
	}))
}

func (m *member) isLastDelivery(record *acquired) bool {
	return record.job.Delivery >= m.rules.deliveries
}

// mayRepeat reports whether a delivery may have several attempts. A limit that the program or an operator has
// set bounds the attempts, unless the program has also asked to outlast a RetryPeriod. An unknown limit
// does not, because the member could not even report the jobs that an outage costs.
func (m *member) mayRepeat() bool {
	limited := m.options.MaxDeliveries > 0 || m.rules.ownLimit
	return !limited || m.options.hasRetryPeriod
}
