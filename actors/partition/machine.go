package partition

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Machine applies committed entries to the log of one replica. It belongs to the applier's turn.
type Machine struct {
	replica *Replica
	log     *partitionlog.Log
	config  *Config // the configuration of the log
	run     []batch.Batch
	scarce  func() bool // Options.Scarce

	shares shares.Table // the state of share groups, see shares_machine.go
	copied copiedShares
}

var _ applier.Machine = (*Machine)(nil)

// OpenMachine opens the log of a replica at the state of its last checkpoint and publishes its view.
// rebuild says that this process wrote the files itself and readers may be looking at them.
func OpenMachine(replica *Replica, options *Options, state []byte, rebuild bool) (*Machine, error) {
	config := replica.Config()
	// The host of the groups knows which replicas it has opened itself. A rebuilt host does not know those of
	// its predecessor, nor whether the log belonged to a former group.
	rebuild = rebuild || replica.Log() != nil || replica.Reopens && state != nil
	how := partitionlog.Boot
	if rebuild {
		how = partitionlog.Rebuild
	}
	if state == nil && !rebuild {
		if err := options.clearPredecessor(replica); err != nil {
			return nil, fmt.Errorf("make room for %s: %w", replica.Name(), err)
		}
	}
	scarce := options.Scarce
	if scarce == nil {
		scarce = func() bool { return false }
	}
	if state != nil && !rebuild {
		if err := options.checkPresent(replica); err != nil {
			return nil, err
		}
	}
	logState, table, err := openState(state)
	if err != nil {
		return nil, fmt.Errorf("open checkpoint of %s: %w", replica.Name(), err)
	}
	log, err := partitionlog.Open(options.FS, replica.Dir, options.logConfig(replica, config), logState, how)
	if err != nil {
		err = fmt.Errorf("open log of %s: %w", replica.Name(), err)
		if !rebuild && isForgotten(err) {
			err = options.forgotten(replica, err)
		}
		return nil, err
	}
	if rebuild {
		replica.unlead()
	}
	replica.publishLog(log)
	return &Machine{replica: replica, log: log, config: config, scarce: scarce, shares: table}, nil
}

// Apply implements applier.Machine. Neighbouring batches become one write; the result of a batch is an
// Appended or an EndedTransaction, that of a command what its request says, that of Raft's empty entry nil.
//
// Commands about share groups come first. They and the log do not depend on each other, and in between they
// would make many small writes out of one.
func (m *Machine) Apply(entries []applier.Entry) ([]any, error) {
	if err := m.reconfigure(); err != nil {
		return nil, err
	}
	results := make([]any, len(entries))
	if err := m.applyShares(entries, results); err != nil {
		return nil, err
	}
	for i := 0; i < len(entries); {
		data := entries[i].Data
		var err error
		switch {
		case len(data) == 0, isShares(data):
			i++
		case isCommand(data):
			results[i], err = m.applyCommand(data)
			i++
		default:
			i, err = m.applyBatches(entries, i, results)
		}
		if err != nil {
			return nil, err
		}
	}
	m.replica.wake()
	return results, nil
}

// applyBatches appends the batches from entries[first] up to the next other entry that concerns the log,
// except those that a restore has brought before, and returns where that is.
func (m *Machine) applyBatches(entries []applier.Entry, first int, results []any) (int, error) {
	m.run = m.run[:0]
	next, inherited := first, entries[first].Term < m.replica.FirstTerm // terms never fall
	for ; next < len(entries) && len(entries[next].Data) > 0; next++ {
		data := entries[next].Data
		if isShares(data) {
			continue
		}
		if isCommand(data) || inherited && next > first { // the heir of a lost group looks at each by itself
			break
		}
		m.run = append(m.run, batch.Batch(data))
	}
	if inherited && m.log.Contradicts(m.run[0]) {
		return next, nil // it was never committed, and others have taken its place
	}
	if missing := m.log.Repeat(m.run); len(missing) > 0 {
		if err := m.log.Append(missing); err != nil {
			return 0, fmt.Errorf("append %s at %d: %w", m.replica.Name(), missing[0].BaseOffset(), err)
		}
		m.replica.received(missing)
	}
	start := m.log.View().Start()
	at := first
	for _, one := range m.run {
		for isShares(entries[at].Data) {
			at++
		}
		results[at] = resultOf(one, start)
		at++
	}
	clear(m.run)
	return next, nil
}

// resultOf returns the result of a batch that was applied.
func resultOf(b batch.Batch, start protocol.Offset) any {
	if b.IsControl() {
		return EndedTransaction{Offset: b.BaseOffset()}
	}
	return Appended{BaseOffset: b.BaseOffset(), AppendTime: appendTime(b), LogStart: start}
}

// applyCommand applies a command and returns its result.
func (m *Machine) applyCommand(data []byte) (any, error) {
	if isRemote(data) {
		return m.applyRemote(data)
	}
	if before, at, ok := decodeExpireProducers(data); ok {
		return ExpiredProducers{Count: m.log.ExpireProducers(at, before)}, nil
	}
	start, err := decodeAdvanceStart(data)
	if err != nil {
		return nil, err
	}
	if err := m.log.AdvanceStart(start); err != nil {
		return nil, fmt.Errorf("advance log start of %s to %d: %w", m.replica.Name(), start, err)
	}
	return DeletedRecords{LowWatermark: m.log.View().Start()}, nil
}

// reconfigure hands a changed topic configuration to the log, which only this turn may touch.
func (m *Machine) reconfigure() error {
	config := m.replica.Config()
	if config == m.config {
		return nil
	}
	m.config = config
	return m.log.Reconfigure(config.Log) // the log keeps its topic id and handles
}

// Lead implements applier.Machine: the state that the new leader's Preparer starts from.
//
// Even a replica whose restore was interrupted has a complete producer table by now: to be elected its log
// had to have every committed entry, and those that the restore had skipped have been applied since. The only
// exception is the heir of a group that has lost all replicas with more data: it makes up for the missing
// part.
func (m *Machine) Lead(term uint64) applier.Preparer {
	if len(m.replica.Former) > 0 && m.log.Behind() {
		if err := m.log.FollowProducers(); err != nil {
			panic(err)
		}
	}
	if m.log.Behind() {
		panic(fmt.Sprintf("BUG: got to lead %s in term %d while its producers are behind, want all applied",
			m.replica.Name(), term))
	}
	producers := m.log.Producers()
	if planted.ForgetProducers {
		producers = new(partitionlog.Producers)
	}
	m.replica.transactions.reset(producers)
	return &Preparer{
		epoch:     protocol.LeaderEpoch(term),
		next:      m.log.View().End(),
		swept:     m.log.View().End(),
		start:     m.log.View().Start(),
		producers: producers,
		known:     &m.replica.transactions,
		shares:    m.shares.Tail(),
		remote:    remoteTailOf(m.log.View()),
		config:    m.replica.Config,
	}
}

// Capture implements applier.Machine.
func (m *Machine) Capture() (func() ([]byte, error), error) {
	flush, err := m.log.Capture()
	if err != nil {
		return nil, err
	}
	table := m.shares.Clone()
	return func() ([]byte, error) {
		state, err := flush()
		if err != nil {
			return nil, err
		}
		return closeState(state, &table), nil
	}, nil
}

// Checkpointed implements applier.Machine. If the log was copied into a new one, that replaces the old log
// now, since no later entry refers to the old one.
func (m *Machine) Checkpointed(state []byte) {
	m.adoptShares(state)
	state, _ = splitState(state)
	log, err := m.log.Renew(state)
	if err != nil {
		panic(fmt.Errorf("renew log of %s: %w", m.replica.Name(), err))
	}
	if log != m.log {
		m.log = log
		m.replica.publishLog(log)
		m.replica.wake()
	}
	m.log.Checkpointed(state)
}

// Close implements applier.Machine. Existing readers can still use the view.
func (m *Machine) Close() { _ = m.log.Close() } // the write-ahead log has all unsynced data

// appendTime returns the append time of a batch for the produce response.
func appendTime(b batch.Batch) int64 {
	if b.TimestampType() == batch.LogAppendTime {
		return b.MaxTimestamp()
	}
	return -1
}
