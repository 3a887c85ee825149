package kafkaconfig

import (
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/lazy"
)

// Names of the broker configs for share groups that no group has itself.
const (
	ShareMaxSize     = "group.share.max.size"
	ShareMaxSessions = "group.share.max.share.sessions"
)

// Names of the broker and topic configs for the dead-letter queues of share groups (KIP-1191).
const (
	DeadLettersCreate  = "errors.deadletterqueue.auto.create.topics.enable"
	DeadLettersPrefix  = "errors.deadletterqueue.topic.name.prefix"
	DeadLettersEnabled = "errors.deadletterqueue.group.enable"
)

// Names of the configs of share groups. A broker config of the same name with "group." before it is the
// default of most, and two others bound what a group may have.
const (
	ShareSession     = "share.session.timeout.ms"
	ShareHeartbeat   = "share.heartbeat.interval.ms"
	ShareInterval    = "share.assignment.interval.ms"
	ShareLock        = "share.record.lock.duration.ms"
	ShareDeliveries  = "share.delivery.count.limit"
	ShareLocks       = "share.partition.max.record.locks"
	ShareReset       = "share.auto.offset.reset"
	ShareIsolation   = "share.isolation.level"
	ShareRenewals    = "share.renew.acknowledge.enable"
	ShareDeadLetters = "errors.deadletterqueue.topic.name"
	ShareCopies      = "errors.deadletterqueue.copy.record.enable"
)

// shareNumber defines a numeric share group config whose default and bounds are broker configs.
type shareNumber struct {
	name      string
	standard  int64
	low, high int64 // defaults of the broker's minimum and maximum
	least     int64 // the smallest valid value
	doc       string
}

var shareNumbers = []shareNumber{
	{
		name: ShareSession, standard: 45000, low: 45000, high: 60000, least: 1,
		doc: "A member of a share group that sends nothing for this long is removed.",
	},
	{
		name: ShareHeartbeat, standard: 5000, low: 5000, high: 15000, least: 1,
		doc: "How often members of share groups are told to send heartbeats.",
	},
	{
		name: ShareInterval, standard: 1000, low: 0, high: 15000,
		doc: "Shortest time between two assignments of a share group.",
	},
	{
		name: ShareLock, standard: 30000, low: 15000, high: 60000, least: 1,
		doc: "How long a member may keep a record before another one gets it.",
	},
	{
		name: ShareDeliveries, standard: 5, low: 2, high: 10, least: 1,
		doc: "Maximum number of delivery attempts before a record is archived.",
	},
	{
		name: ShareLocks, standard: 2000, low: 100, high: 4000, least: 1,
		doc: "Most records of a partition that a share group may have acquired at once.",
	},
}

// bounds returns the names of the broker configs that bound a group config.
func (n *shareNumber) bounds() (low, high string) {
	rest := strings.TrimPrefix(n.name, "share.")
	return "group.share.min." + rest, "group.share.max." + rest
}

func shareBounds() []groupBound {
	bounds := make([]groupBound, 0, len(shareNumbers))
	for i := range shareNumbers {
		low, high := shareNumbers[i].bounds()
		bounds = append(bounds, groupBound{shareNumbers[i].name, low, high})
	}
	return bounds
}

// shareBrokers returns the broker configs for share groups.
func shareBrokers() []Definition {
	definitions := []Definition{
		{
			Name: ShareMaxSize, Type: Int, Default: "200", Dynamic: true, accept: between(1, 1000),
			Doc: "Most members in a share group.",
		},
		{
			Name: ShareMaxSessions, Type: Int, Default: "2000", Dynamic: true, accept: atLeast(1),
			Doc: "Most sessions in which members of share groups read from this broker.",
		},
		{
			Name: "group.share.assignors", Type: List, Default: "simple", Effect: Fixed,
			Doc: "How the partitions of a share group are divided.",
		},
	}
	for i := range shareNumbers {
		n := &shareNumbers[i]
		low, high := n.bounds()
		for _, one := range []struct {
			name  string
			value int64
			doc   string
		}{
			{"group." + n.name, n.standard, n.doc + " Groups can have another value."},
			{low, n.low, "Smallest " + n.name + " that a group may be configured with."},
			{high, n.high, "Largest " + n.name + " that a group may be configured with."},
		} {
			definitions = append(definitions, Definition{
				Name: one.name, Type: Int, Default: strconv.FormatInt(one.value, 10), Dynamic: true,
				accept: atLeast(n.least), Doc: one.doc,
			})
		}
	}
	return definitions
}

// shareGroups returns the group configs for share groups.
func shareGroups() []Definition {
	definitions := []Definition{
		{
			Name: "share.assignor.offload.enable", Type: Boolean, Default: "true", Effect: Inert,
			Doc: "Whether assignments are computed in the background. Here they never delay other groups.",
		},
		{
			Name: ShareReset, Type: String, Default: "latest", accept: reset,
			Doc: "Where a share group begins to read a partition: latest, earliest, or by_duration:<ISO 8601>, " +
				"with the records of that time.",
		},
		{
			Name: ShareIsolation, Type: String, Default: "read_uncommitted",
			accept: oneOf("read_uncommitted", "read_committed"),
			Doc:    "Whether a share group waits for the end of transactions and leaves out aborted ones.",
		},
		{
			Name: ShareRenewals, Type: Boolean, Default: "true",
			Doc: "Whether a member may keep a record for longer by renewing its lock.",
		},
		{
			Name: ShareDeadLetters, Type: String, Default: "", accept: deadLetters,
			Doc: "Dead-letter topic for the records that a share group cannot process; empty: none.",
		},
		{
			Name: ShareCopies, Type: Boolean, Default: "false",
			Doc: "Whether that topic gets the key and the value of such a record, or only where it is.",
		},
	}
	for i := range shareNumbers {
		n := &shareNumbers[i]
		definitions = append(definitions, Definition{
			Name: n.name, Type: Int, Default: strconv.FormatInt(n.standard, 10), accept: atLeast(n.least),
			Synonyms: []Synonym{{Name: "group." + n.name}}, Doc: n.doc,
		})
	}
	return definitions
}

// deadLetters refuses internal topics.
func deadLetters(value string) string {
	if strings.HasPrefix(value, "__") {
		return "The name must not begin with __"
	}
	return ""
}

// Start says where a share group begins to read a partition.
type Start struct {
	Earliest bool
	Since    time.Duration // if not 0, start this long before now
}

const byDuration = "by_duration:"

// duration is an ISO 8601 duration without years and months, which have no fixed length.
var duration = lazy.Regexp(
	`^P(?:(\d{1,6})D)?(?:T(?:(\d{1,6})H)?(?:(\d{1,6})M)?(?:(\d{1,9})(\.\d{1,9})?S)?)?$`)

// parseStart reads the value of ShareReset.
func parseStart(value string) (Start, bool) {
	switch value {
	case "latest":
		return Start{}, true
	case "earliest":
		return Start{Earliest: true}, true
	}
	text, is := strings.CutPrefix(value, byDuration)
	parts := duration().FindStringSubmatch(strings.ToUpper(text))
	if !is || parts == nil {
		return Start{}, false
	}
	since := time.Duration(0)
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		number, _ := strconv.Atoi("0" + parts[i+1]) // digits alone, or nothing
		since += time.Duration(number) * unit
	}
	fraction, _ := strconv.ParseFloat("0"+parts[5], 64)
	since += time.Duration(fraction * float64(time.Second))
	return Start{Since: since}, since > 0
}

func reset(value string) string {
	if _, valid := parseStart(value); !valid {
		return "Must be latest, earliest, or " + byDuration + " and a duration above 0 like PT24H"
	}
	return ""
}

// Share has the values of all configs of a share group on a broker.
type Share struct {
	Session, Heartbeat, Interval time.Duration
	MaxSize                      int           // members
	Lock                         time.Duration // duration of an acquisition lock
	Deliveries                   int16         // delivery count limit
	Locks                        int           // limit on record locks per share-partition
	Start                        Start
	Committed                    bool // the isolation level is read_committed
	Renewals                     bool
	DeadLetters                  string // the dead-letter topic, or ""
	Copies                       bool   // whether records are copied to that topic
}

// ShareOf returns the configs of a share group as they are on a broker; own are those of the image for the
// group. It looks up many values: keep them until the image has another version.
func ShareOf(i *image.Image, broker int32, own map[string]string) Share {
	l := LayersOf(i, broker, nil, nil)
	l.Group = own
	millis := func(name string) time.Duration { return time.Duration(l.groupInt(name)) * time.Millisecond }
	is := func(name, value string) bool { return strings.EqualFold(l.groupValue(name), value) }
	start, _ := parseStart(l.groupValue(ShareReset)) // it was checked when it was set
	return Share{
		Session: millis(ShareSession), Heartbeat: millis(ShareHeartbeat), Interval: millis(ShareInterval),
		MaxSize: int(l.BrokerInt(ShareMaxSize)),
		Lock:    millis(ShareLock), Deliveries: int16(l.groupInt(ShareDeliveries)),
		Locks: int(l.groupInt(ShareLocks)), Start: start, Committed: is(ShareIsolation, "read_committed"),
		Renewals:    is(ShareRenewals, "true"),
		DeadLetters: l.groupValue(ShareDeadLetters), Copies: is(ShareCopies, "true"),
	}
}
