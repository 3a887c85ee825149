package groupactor

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Settings are the configs that apply to a group.
type Settings struct {
	Classic          classic.Settings
	Consumer         consumer.Settings
	Image            func() *image.Image
	NodeID           int32
	Leader           Leader      // finds the partition leaders for share-state RPCs
	Brokers          kit.Address // the actor "brokers", which sends those RPCs
	Metrics          *Metrics
	Account          *capacity.Account
	Retention        func() time.Duration // retention time of committed offsets
	MaxMetadataBytes int                  // size limit of the metadata string of an offset
}

// State is the state of a group as loaded from the log.
type State struct {
	Record       []byte                           // record of a classic group, or nil
	EpochRecords map[records.EpochGroupKey][]byte // records of a consumer, share or streams group
	Since        time.Time                        // timestamp of the group epoch record; zero if unknown
	Offsets      offsets.Table
	Pending      offsets.Pending // offsets of open transactions

	observed time.Time // history.since of a group that was idle; zero after a load
}

// Empty reports whether the log has no state for the group.
func (s *State) Empty() bool {
	return s.Record == nil && len(s.EpochRecords) == 0 && s.Offsets.Len() == 0 && s.Pending.Len() == 0
}

// answer is the response to the request with the given ticket.
type answer struct {
	ticket classic.Ticket
	code   protocol.Code
	result any
}

// write is a Write without its address.
type write struct {
	token       uint64
	records     []batch.Record
	transaction *Transaction
}

// core is the pure state machine of a group. It takes requests and produces responses and writes.
//
// Invariant: the writes in open have been sent to the log and are not known to be committed; they are
// committed in the order in which they were sent.
type core struct {
	events []events.Event // until the actor publishes them

	id         string
	settings   *Settings
	classic    *classic.Group // nil if the group is epoch-based
	epochBased epochBased
	regexes    regexes
	offsets    offsets.Table
	pending    offsets.Pending
	history    history
	size       groupSize
	open       map[uint64]change
	last       uint64 // last token of a write
	ending     bool   // the group is being removed: no request changes it any more

	answers []answer
	writes  []write
}

// change describes an uncommitted write: what to apply, and whom to respond to, when it ends.
type change struct {
	ticket     classic.Ticket
	save       uint64 // id of the classic.Save; 0 if none
	puts       []put
	removes    []offsets.TopicPartition
	ends       bool // the write deletes the group
	codes      []protocol.Code
	plain      bool // the response is only an error code
	in         *Transaction
	epochBased bool // the write is a batch of an epoch-based group
	held       []answer
	records    []batch.Record // of such a batch
}

// changesMembers reports whether the write is about more than offsets.
func (w *change) changesMembers() bool { return w.save != 0 || w.epochBased }

type put struct {
	at     offsets.TopicPartition
	offset records.Offset
	item   int // index in Commit.Items
}

func newCore(id string, settings *Settings, state State, now time.Time) (*core, error) {
	c := &core{id: id, settings: settings, open: map[uint64]change{}, history: history{since: now}}
	c.offsets, c.pending, c.size.isStale = state.Offsets, state.Pending, true
	if !state.observed.IsZero() {
		c.history.since = state.observed
	}
	if len(state.EpochRecords) > 0 {
		for key, value := range state.EpochRecords {
			c.epochBased.noteStored(key, value)
		}
		group, err := kindIn(state.EpochRecords).restore(c, state.EpochRecords, now)
		c.epochBased.group, c.epochBased.since = group, state.Since
		if c.epochBased.epoch = group.Epoch(); state.Since.IsZero() {
			c.epochBased.since = now
		}
		c.followAll()
		return c, err
	}
	if state.Record == nil {
		c.classic = classic.New(id, &settings.Classic, now)
		return c, nil
	}
	group, err := classic.Restore(id, state.Record, &settings.Classic, now)
	c.classic = group
	return c, err
}

// ask handles a request.
func (c *core) ask(now time.Time, client classic.Client, body any, t classic.Ticket) {
	switch {
	case body == DescribeHistory{}:
		c.answer(t, protocol.None, c.describeHistory(now))
	case !c.admit(queued{client, body, t}):
	case c.isBatched(body):
		c.askBatched(now, client, body, t)
	case c.ended():
		c.answer(t, ended(body), nil)
	default:
		c.askClassic(now, client, body, t)
	}
}

func (c *core) askClassic(now time.Time, client classic.Client, body any, t classic.Ticket) {
	switch r := body.(type) {
	case *kmsg.JoinGroupRequest:
		c.classic.Join(now, client, r, t)
	case *kmsg.SyncGroupRequest:
		c.classic.Sync(now, r, t)
	case *kmsg.HeartbeatRequest:
		response := kmsg.NewPtrHeartbeatResponse()
		response.ErrorCode = int16(c.classic.Heartbeat(now, r))
		c.answer(t, protocol.None, response)
	case *kmsg.LeaveGroupRequest:
		c.size.isStale = true
		c.answer(t, protocol.None, c.classic.Leave(now, r))
	case Describe:
		c.answer(t, protocol.None, c.classic.Describe())
	default:
		c.askStored(now, client, body, t)
	}
	c.settle()
}

// askStored handles a request about offsets, or about the group as a whole, and refuses those that are for
// groups of another type.
func (c *core) askStored(now time.Time, client classic.Client, body any, t classic.Ticket) {
	if _, deletes := body.(Delete); !deletes && !c.keepsOffsets() {
		c.answer(t, cmp.Or(Missing(body), protocol.GroupIDNotFound), OtherType{})
		return
	}
	switch r := body.(type) {
	case Commit:
		c.commit(now, client, r, t)
	case Fetch:
		if code := c.checkFetch(r); code != protocol.None {
			c.answer(t, code, nil)
			return
		}
		c.noteNonMember(client, r)
		c.answer(t, protocol.None, c.fetch(r))
	case DeleteOffsets:
		c.deleteOffsets(r, t)
	case Delete:
		c.remove(t)
	default:
		c.answer(t, Missing(body), OtherType{})
	}
}

// ended returns the error code for a request to a group that is being deleted. A request that would create or
// join the group gets COORDINATOR_NOT_AVAILABLE, so that its retry creates a new group. A client that commits
// without being a member must not fail just because its previous offsets are expiring.
func ended(body any) protocol.Code {
	if _, joins := body.(*kmsg.JoinGroupRequest); joins || Creates(body) {
		return protocol.CoordinatorNotAvailable
	}
	return Missing(body)
}

// knowsMissingGroups is the first version of OffsetCommit that supports GROUP_ID_NOT_FOUND.
const knowsMissingGroups = 9

// Missing returns the code for a request to a group that does not exist; None if there is nothing wrong with
// that. See Creates for requests that make the group.
func Missing(body any) protocol.Code {
	switch r := body.(type) {
	case *kmsg.JoinGroupRequest, *kmsg.SyncGroupRequest, *kmsg.HeartbeatRequest, *kmsg.LeaveGroupRequest:
		return protocol.UnknownMemberID
	case Commit:
		if r.Version < knowsMissingGroups {
			return protocol.IllegalGeneration
		}
	case Fetch:
		return protocol.None
	}
	return protocol.GroupIDNotFound
}

// Creates reports whether a request creates its group if the group does not exist.
func Creates(body any) bool {
	switch r := body.(type) {
	case *kmsg.JoinGroupRequest:
		return r.MemberID == ""
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return r.MemberEpoch == 0
	case *kmsg.ShareGroupHeartbeatRequest:
		return r.MemberEpoch == 0
	case *kmsg.StreamsGroupHeartbeatRequest:
		return r.MemberEpoch == 0
	case share.AlterOffsets:
		return true
	case Commit:
		return r.Generation < 0
	}
	return false
}

// Absent is the answer to a Fetch from a group that does not exist.
func Absent(r Fetch) []Fetched {
	return (&core{}).fetch(r)
}

// tick handles the deadlines that have expired.
func (c *core) tick(now time.Time) {
	c.size.isStale = true
	if c.epochBased.group != nil {
		c.tickEpochGroup(now)
		return
	}
	c.classic.Tick(now)
	c.settle()
}

// endSessions removes the members of a group once all of its topics are sealed. They move to the standby
// without leaving, and would keep the group from getting its offsets back after mirror reverse.
func (c *core) endSessions(now time.Time, sealed []string) {
	consumed, current := c.consumedTopics(), c.settings.Image()
	isAmong := func(name string) bool { return slices.Contains(sealed, name) }
	isOpen := func(name string) bool {
		topic := current.Topic(name)
		return topic != nil && !topic.Copy.Is(image.Sealed)
	}
	if c.ended() || !slices.ContainsFunc(consumed, isAmong) || slices.ContainsFunc(consumed, isOpen) {
		return
	}
	if c.epochBased.group != nil {
		c.epochBased.group.EndSessions(now)
	} else {
		c.classic.EndSessions(now)
	}
	c.tick(now)
}

// next returns the time of the next tick, or zero for none. If a tick is already scheduled, an epoch-based
// group considers only the deadlines set since the previous call, so that a heartbeat does not scan all
// members.
func (c *core) next(scheduled bool) time.Time {
	switch {
	case c.epochBased.writing:
		return time.Time{} // Deadlines are checked again after the write.
	case c.epochBased.group != nil && scheduled:
		return c.epochBased.group.NextNewDeadline()
	case c.epochBased.group != nil:
		return c.epochBased.group.Next()
	}
	return c.classic.Next()
}

// vacant reports whether the group has never been stored, or is gone for good.
func (c *core) vacant() bool {
	if len(c.regexes.parked) > 0 {
		return false
	}
	if c.epochBased.group != nil {
		return c.vacantEpochGroup()
	}
	if c.classic.State() == classic.Dead {
		return true
	}
	return !c.classic.Recorded() && c.classic.Vacant() && c.keepsNothing()
}

// keepsNothing reports whether the group has no committed or pending offsets and no writes in flight.
func (c *core) keepsNothing() bool {
	return c.offsets.Len() == 0 && c.pending.Len() == 0 && len(c.open) == 0
}

func (c *core) summary() Summary {
	if c.epochBased.group != nil {
		return Summary{
			Group: c.id, ProtocolType: c.epochBased.group.Type(), State: c.epochBased.group.StateName(),
			Type: c.epochBased.group.Type(), Members: c.epochBased.group.Size(), Epoch: c.epochBased.group.Epoch(),
		}
	}
	return Summary{
		Group: c.id, ProtocolType: c.classic.ProtocolType(), State: c.classic.State().String(), Type: "classic",
		Members: c.classic.Size(), Epoch: c.classic.Generation(),
	}
}

func (c *core) answer(t classic.Ticket, code protocol.Code, result any) {
	if t != 0 {
		c.answers = append(c.answers, answer{t, code, result})
	}
}

// queueWrite queues records for the log, together with the change to apply when they are committed.
func (c *core) queueWrite(what change, list []batch.Record) {
	c.last++
	c.open[c.last] = what
	c.size.isStale = c.size.isStale || what.changesMembers()
	c.writes = append(c.writes, write{c.last, list, what.in})
}

// settle collects the responses and writes of the classic group. That includes a classic group that is being
// converted, because a member may still wait for one of its writes.
func (c *core) settle() {
	for _, group := range []*classic.Group{c.epochBased.old, c.classic} {
		if group == nil {
			continue
		}
		effects := group.Take()
		for _, reply := range effects.Replies {
			c.answer(reply.Ticket, protocol.None, reply.Response)
		}
		for _, save := range effects.Saves {
			c.queueWrite(change{save: save.ID}, []batch.Record{records.GroupRecord(c.id, save.Value)})
		}
	}
}

// take returns the messages to be sent.
func (c *core) take() ([]answer, []write) {
	answers, writes := c.answers, c.writes
	c.answers, c.writes = nil, nil
	return answers, writes
}

// written applies a committed write, or reports why it was not committed.
func (c *core) written(now time.Time, m Written) {
	code := m.Code
	what, open := c.open[m.Token]
	if !open {
		return
	}
	delete(c.open, m.Token)
	c.size.isStale = c.size.isStale || what.changesMembers()
	switch {
	case what.save != 0:
		c.saved(now, what.save, codeOfSave(code))
		c.settle()
		return
	case what.epochBased:
		c.batchWritten(now, what, code, m.Offset)
		return
	case code == protocol.None:
		c.apply(now, what, m.Offset)
	case what.ends:
		c.ending = false
	}
	if what.plain {
		c.answer(what.ticket, code, nil)
		return
	}
	if code != protocol.None {
		for _, one := range what.puts {
			what.codes[one.item] = codeOfCommit(code)
		}
		if len(what.puts) == 0 {
			c.answer(what.ticket, code, nil)
			return
		}
	}
	c.answer(what.ticket, protocol.None, what.codes)
}

func (c *core) apply(now time.Time, what change, at int64) {
	for _, one := range what.puts {
		if one.offset.At = at; what.in != nil {
			c.pending.Put(what.in.ProducerID, one.at, one.offset)
		} else {
			c.offsets.Put(one.at, one.offset)
		}
	}
	for _, at := range what.removes {
		c.offsets.Remove(at)
		c.pending.Remove(at)
		delete(c.history.commits, at)
	}
	if what.ends {
		c.classic.Kill(now)
		c.settle()
	}
}

// codeOfSave and codeOfCommit are the codes for a record that is too large for the log.
func codeOfSave(code protocol.Code) protocol.Code {
	if code == protocol.MessageTooLarge {
		return protocol.UnknownServerError
	}
	return code
}

func codeOfCommit(code protocol.Code) protocol.Code {
	if code == protocol.MessageTooLarge {
		return protocol.InvalidCommitOffsetSize
	}
	return code
}
