package partitionlog

import "github.com/chronik-go/chronik/storage/wal"

// Condition says what the known damage of a log asks for.
type Condition int

const (
	// Intact is the condition of a log without known damage.
	Intact Condition = iota
	// Damaged says that some batches cannot be served until a Repair.
	Damaged
	// Unpatchable says that no Repair can help, so that the replica has to be copied again.
	Unpatchable
)

// MarkUnpatchable says that no copy of the batches fits in the place of d.
func (s *Shared) MarkUnpatchable(d *Damage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d.unpatchable = true
}

// DamagedGroups returns the conditions of the open logs that are not Intact.
func (s *Shared) DamagedGroups() map[wal.GroupID]Condition {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pruneDamage()
	groups := map[wal.GroupID]Condition{}
	for _, d := range s.damage {
		if groups[d.Group] = max(groups[d.Group], Damaged); d.unpatchable {
			groups[d.Group] = Unpatchable
		}
	}
	for f := range s.unlisted {
		groups[f.group] = Unpatchable
	}
	for group, doubts := range s.doubts {
		for _, d := range doubts {
			if condition := d.condition(); condition > groups[group] {
				groups[group] = condition
			}
		}
	}
	return groups
}

// RepairProgress returns a number that grows while a Repair or a Recopy advances. Attempts that fail at the
// same place again and again leave it as it is.
func (s *Shared) RepairProgress() int64 { return s.repairProgress.Load() }

// noteProgress takes how far an attempt has come, and the furthest of all attempts. s may be nil.
func (s *Shared) noteProgress(reached int64, furthest *int64) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if reached > *furthest {
		*furthest = reached
		s.repairProgress.Add(1)
	}
}

// ConditionOf returns the condition of the log. Any goroutine may call it.
func ConditionOf(l *Log) Condition {
	if l.files.shared == nil {
		return Intact
	}
	return l.files.shared.DamagedGroups()[l.files.group]
}
