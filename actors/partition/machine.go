package partition

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Machine is the Raft state machine of one replica: it applies committed entries to the partition log. Only
// the group's applier may call it.
type Machine struct {
	replica *Replica
	options *Options
	log     *partitionlog.Log
	config  *Config // the configuration of the log
	run     []batch.Batch
	lowDisk func() bool // Options.Scarce: reports whether the disk is nearly full
	// refusing says that the present snapshot transfer is rejected for lack of disk space.
	refusing  bool
	leaderEnd protocol.Offset // the end of the log in the last snapshot transfer that was rejected

	tables
	incoming incomingTables

	recopy      *partitionlog.Recopy // nil unless the log is being copied again
	recopyBytes int64                // the expected size of that copy
}

var _ applier.Machine = (*Machine)(nil)

// OpenMachine opens the log of a replica at the state of its last checkpoint and publishes its view.
// rebuild says that this process wrote the files itself and readers may be looking at them.
func OpenMachine(replica *Replica, options *Options, state []byte, rebuild bool) (*Machine, error) {
	config := replica.Config()
	// The Raft host sets rebuild only for replicas that it has opened itself. It does not know what it
	// opened before a restart, nor whether the log was open under a former group.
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
	lowDisk := options.Scarce
	if lowDisk == nil {
		lowDisk = func() bool { return false }
	}
	logState, table, err := decodeState(state)
	if err != nil {
		return nil, fmt.Errorf("open checkpoint of %s: %w", replica.Name(), err)
	}
	if state != nil && !rebuild && partitionlog.HasDirectory(logState) {
		if err := options.checkPresent(replica); err != nil {
			return nil, options.openError(replica, state, rebuild, err)
		}
	}
	log, err := partitionlog.Open(options.FS, replica.Dir, options.logConfig(replica, config), logState, how)
	if err != nil {
		return nil, options.openError(replica, state, rebuild, err)
	}
	if rebuild {
		replica.clearLeadership()
	}
	replica.missed.Store(0)
	replica.publishTables(&table)
	replica.publishLog(log)
	return &Machine{
		replica: replica, options: options, log: log, config: config, lowDisk: lowDisk, tables: table,
	}, nil
}

// Apply implements applier.Machine. Consecutive batches are appended in one write. The result of a batch is
// Appended or EndedTransaction, that of a command is listed in the package comment, and that of Raft's
// empty entry is nil.
//
// Commands about share groups are applied first. They are independent of the log, and in their original
// order they would split one write into many small ones.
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

// applyBatches appends the batches from entries[first] up to the next empty entry or command that concerns
// the log, and returns the index of that entry. It skips batches that a snapshot transfer has already
// delivered.
func (m *Machine) applyBatches(entries []applier.Entry, first int, results []any) (int, error) {
	m.run = m.run[:0]
	next, adopted := first, entries[first].Term < m.replica.FirstTerm // terms never fall
	for ; next < len(entries) && len(entries[next].Data) > 0; next++ {
		data := entries[next].Data
		if isShares(data) {
			continue
		}
		// Entries of a former group are checked one by one.
		if isCommand(data) || adopted && next > first {
			break
		}
		m.run = append(m.run, batch.Batch(data))
	}
	if adopted && m.log.Contradicts(m.run[0]) {
		return next, nil // the batch was never committed, and others have its offsets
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
		m.copy.took(one)
		at++
	}
	if m.copy.Transactional && !m.replica.CopyState().Transactional {
		m.replica.publishCopyState(m.copy)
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
	if isCopyState(data) {
		return m.applyCopyState(data)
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

// reconfigure passes a changed topic configuration to the log, which only the applier may modify.
func (m *Machine) reconfigure() error {
	config := m.replica.Config()
	if config == m.config {
		return nil
	}
	m.config = config
	return m.log.Reconfigure(config.Log) // the log keeps its topic id and handles
}

// Lead implements applier.Machine. It returns the new leader's Preparer, which starts from the applied
// state.
//
// Even a replica whose snapshot transfer was interrupted has complete producer state by now: to be elected
// it needed every committed entry, and those that the transfer had skipped have been applied since. The
// only exception is a seed replica after an unclean recovery, when all replicas with more data are lost. It
// rebuilds the missing producer state here.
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
	m.replica.proposed.all.Store(int64(m.log.View().End()))
	m.replica.proposed.copied.Store(int64(m.log.View().End()))
	return &Preparer{
		epoch:     protocol.LeaderEpoch(term),
		latest:    m.log.View().LatestEpoch(),
		baseTerm:  m.replica.baseTerm(),
		copy:      m.copy,
		next:      m.log.View().End(),
		proposed:  &m.replica.proposed,
		swept:     m.log.View().End(),
		start:     m.log.View().Start(),
		producers: producers,
		known:     &m.replica.transactions,
		shares:    m.shares.Tail(),
		remote:    remoteTailOf(m.log.View()),
		config:    m.replica.Config,
		replica:   m.replica,
		topic:     m.replica.Topic,
		account:   m.options.Account,
	}
}

// Capture implements applier.Machine.
func (m *Machine) Capture() (func() ([]byte, error), error) {
	if m.replica.holding.Load() {
		return nil, nil
	}
	flush, err := m.log.Capture()
	if err != nil {
		return nil, err
	}
	table := m.tables.clone()
	return func() ([]byte, error) {
		state, err := flush()
		if err != nil {
			return nil, err
		}
		return encodeState(state, &table), nil
	}, nil
}

// Checkpointed implements applier.Machine. After a full re-replication the new log replaces the old one at
// this point, since no later entry refers to the old one.
func (m *Machine) Checkpointed(state []byte) {
	m.adoptTables(state)
	state, _ = splitState(state)
	log, err := m.log.PromoteFuture(state)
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
func (m *Machine) Close() {
	if m.recopy != nil {
		m.recopy.Close()
	}
	_ = m.log.Close() // the WAL has all unsynced data
}

// appendTime returns the append time of a batch for the produce response.
func appendTime(b batch.Batch) int64 {
	if b.TimestampType() == batch.LogAppendTime {
		return b.MaxTimestamp()
	}
	return -1
}
