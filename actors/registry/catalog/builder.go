package catalog

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/schema"
)

// Builder applies the records of the topic in order. Only one goroutine may use it at a time.
type Builder struct {
	state     Catalog
	snapshot  *Catalog            // nil if a record was applied after it
	latest    map[string]*Version // the highest live version of each subject; saves a search for each record
	scanner   scanner
	texts     textEncoder
	keyBuffer []byte

	lastSequence   int64 // the seq of the last accepted Redpanda record, or -1
	offsetsAligned bool  // whether that record's seq was its offset
}

// NewBuilder returns a builder with an empty catalog.
func NewBuilder() *Builder {
	return &Builder{lastSequence: -1, latest: map[string]*Version{}, state: Catalog{
		live: newVersionSet(), deleted: newVersionSet(),
		byID: newIndex(), referrers: newIndex(),
		byContent: newContentIndex(contentKeyOf), byGUID: newContentIndex(guidKeyOf),
		configs: newTable[Config](), modes: newTable[Mode](),
		contexts: newTable[struct{}](), maxIDs: newTable[schema.ID](),
		reservations: newTable[reservation](), unwritten: newTable[struct{}](),
		spellings: newTable[struct{}](), orphans: newTable[struct{}](),
		associations: newTable[Association](), cache: newCaches(),
	}}
}

// Snapshot returns the state after the records applied so far, in constant time.
func (b *Builder) Snapshot() *Catalog {
	if b.snapshot == nil {
		c := &b.state
		b.snapshot = &Catalog{
			live: c.live.clone(), deleted: c.deleted.clone(),
			byID: c.byID.clone(), byContent: c.byContent, byGUID: c.byGUID,
			referrers: c.referrers.clone(),
			configs:   c.configs.clone(), modes: c.modes.clone(),
			contexts: c.contexts.clone(), maxIDs: c.maxIDs.clone(),
			reservations: c.reservations.clone(), unwritten: c.unwritten.clone(),
			spellings: c.spellings.clone(), orphans: c.orphans.clone(),
			associations: c.associations.clone(), highestID: c.highestID, idFloor: c.idFloor,
			counts: Counts{len(b.latest), c.live.Len(), c.counts.Schemas}, cache: c.cache,
			versionBytes: c.versionBytes,
		}
	}
	return b.snapshot
}

// HighestID returns the highest ID of the records applied so far, in any context.
func (b *Builder) HighestID() schema.ID { return b.state.highestID }

// SetIDFloor makes the snapshots give out only IDs above floor, because lost records may have had lower ones.
func (b *Builder) SetIDFloor(floor schema.ID) {
	if floor != b.state.idFloor {
		b.state.idFloor, b.snapshot = floor, nil
	}
}

// SetCacheBytes lowers the memory of the parsed schemas that the snapshots keep. 0 lowers nothing.
func (b *Builder) SetCacheBytes(bytes int64) {
	if bytes > 0 {
		textBytes := int(min(bytes/(parsedFactor+1), maxCachedTextBytes))
		b.state.cache.stored.maxTextBytes, b.state.cache.proposed.maxTextBytes = textBytes, textBytes
	}
}

// Apply applies the record at an offset, and keeps no reference to its bytes. It fails, leaving the catalog
// unchanged, if the record is unreadable or gives an ID a second meaning. A tombstone is accepted with any
// key, because it is how an operator removes such a record.
func (b *Builder) Apply(offset int64, r Record) error {
	k, sequence, err := b.scanner.decodeKey(r.Key)
	b.snapshot = nil
	if err == nil && k.kind == kindAssociation {
		b.applyAssociation(k, r)
		return nil
	}
	if len(r.Value) == 0 {
		if err == nil {
			b.applyTombstone(k)
			b.trackSpelling(k, r)
		}
		return nil
	}
	if err == nil {
		if sequence >= 0 && !b.acceptSequence(sequence, offset) {
			return nil
		}
		err = b.applyValue(k, r)
	}
	if err != nil {
		return fmt.Errorf("record at offset %d with key %#.200q: %w", offset, r.Key, err)
	}
	b.trackSpelling(k, r)
	return nil
}

// acceptSequence reports whether a record of Redpanda's registry took effect there. Its key holds the offset
// that the writer expected. A record at a later offset lost a race, and was never acknowledged. In a copy of
// the topic with other offsets, such a record is recognized by a seq that does not increase.
func (b *Builder) acceptSequence(sequence, offset int64) bool {
	if sequence != offset && sequence <= b.lastSequence || sequence < offset && b.offsetsAligned {
		return false
	}
	b.lastSequence, b.offsetsAligned = sequence, sequence == offset
	return true
}

func (b *Builder) applyValue(k key, r Record) error {
	switch value := r.Value; k.kind {
	case kindSchema:
		return b.applyVersion(k, r)
	case kindConfig:
		return b.applyConfig(k.subject, value)
	case kindMode:
		return b.applyMode(k.subject, value)
	case kindDeleteSubject:
		return b.applyDeleteSubject(k.subject, value)
	case kindNoop:
		return b.applyReservation(k.subject, value)
	case kindClearSubject:
		b.clearSubject(k.subject)
	case kindContext:
		b.state.contexts.set(canonicalContext(k.subject), struct{}{})
	default:
		return fmt.Errorf("unknown keytype %.40q", k.kind)
	}
	return nil
}

func (b *Builder) applyTombstone(k key) {
	switch k.kind {
	case kindSchema:
		if v := b.state.find(k.subject, k.version, All); v != nil {
			b.remove(v)
		}
	case kindConfig:
		b.state.configs.remove(k.subject)
	case kindMode:
		b.state.modes.remove(k.subject)
	case kindContext:
		b.state.contexts.remove(k.subject)
	}
}

func (b *Builder) applyVersion(k key, r Record) error {
	latest := b.latest[k.subject]
	v, err := b.decodeVersion(k, r.Value, latest)
	if err != nil {
		return err
	}
	v.Timestamp = max(0, r.Timestamp)
	c := &b.state
	var sameID *Version
	if v.ID <= c.MaxID(v.context()) {
		sameID = first(c.Usages(v.context(), v.ID))
	}
	if sameID != nil {
		if sameID.equal(v.Definition) && (v.guid.Load() == nil || v.GUID() == sameID.GUID()) {
			v.Definition = sameID.Definition
		} else if !c.isRespelling(sameID, v) {
			return fmt.Errorf("id %d already belongs to a different schema", v.ID)
		}
	}
	if latest != nil && latest.Number >= v.Number || c.deleted.find(v.Subject, v.Number) != nil {
		if old := c.find(v.Subject, v.Number, All); old != nil && old.ID == v.ID {
			b.unlink(old)
		} else if old != nil {
			b.remove(old)
		}
	}
	if latest != nil {
		v.Subject = latest.Subject // The versions of a subject share one string.
	}
	b.link(v)
	if sameID == nil {
		c.counts.Schemas++
		b.raiseMaxID(v.context(), v.ID)
		b.dropUnwrittenReservation(v)
	}
	if sameID == nil || sameID.Definition != v.Definition {
		c.byContent.enqueue(contentChange{version: v})
		c.byGUID.enqueue(contentChange{version: v})
	}
	return nil
}

func (b *Builder) applyDeleteSubject(subject string, data []byte) error {
	var value deleteSubjectValue
	if err := json.Unmarshal(data, &value); err != nil {
		return err
	}
	for _, v := range slices.Collect(b.state.live.newestFirst(subject)) {
		// A record without a version applies to all versions.
		if v.Number <= value.Version || value.Version <= 0 {
			b.unlink(v)
			b.link(v.softDeleted())
		}
	}
	return nil
}

func (b *Builder) clearSubject(subject string) {
	versions := b.state.deleted.newestFirst(subject)
	if IsScope(subject) {
		versions = b.state.WithPrefix(subject, SoftDeleted)
	}
	for _, v := range slices.Collect(versions) {
		b.remove(v)
		b.state.orphans.set(v.key().String(), struct{}{})
	}
}

// remove deletes a version permanently.
func (b *Builder) remove(v *Version) {
	c := &b.state
	b.unlink(v)
	if first(c.Usages(v.context(), v.ID)) == nil {
		c.counts.Schemas--
		c.byContent.enqueue(contentChange{version: v, isRemoval: true})
		c.byGUID.enqueue(contentChange{version: v, isRemoval: true})
		b.reserve(v)
	}
}

// link adds a version to the collections that hold every version.
func (b *Builder) link(v *Version) {
	b.charge(v, 1)
	c := &b.state
	if v.Deleted {
		c.deleted.ReplaceOrInsert(v)
	} else {
		c.live.ReplaceOrInsert(v)
		if latest := b.latest[v.Subject]; latest == nil || latest.Number < v.Number {
			b.latest[v.Subject] = v
		}
	}
	c.byID.ReplaceOrInsert(indexEntry{subjectIDHash(v.Subject, v.ID), v})
	for _, r := range v.References {
		c.referrers.ReplaceOrInsert(indexEntry{versionHash(Qualify(v.context(), r.Subject), r.Version), v})
	}
}

func (b *Builder) unlink(v *Version) {
	b.charge(v, -1)
	c := &b.state
	if v.Deleted {
		c.deleted.Delete(v)
	} else {
		c.live.Delete(v)
		if b.latest[v.Subject] = c.live.find(v.Subject, Latest); b.latest[v.Subject] == nil {
			delete(b.latest, v.Subject)
		}
	}
	c.byID.Delete(indexEntry{subjectIDHash(v.Subject, v.ID), v})
	for _, r := range v.References {
		c.referrers.Delete(indexEntry{versionHash(Qualify(v.context(), r.Subject), r.Version), v})
	}
}

// charge adds the memory of a version to the catalog, or removes it if change is -1.
func (b *Builder) charge(v *Version, change int32) {
	const versionBytes, referenceBytes = 300, 32
	bytes := int64(versionBytes + len(v.Subject) + len(v.References)*referenceBytes)
	if v.contract != nil || len(v.References) > 0 {
		bytes += capacity.SizeOf(v.contract, v.References)
	}
	b.state.versionBytes += int64(change)*bytes + v.text.use(change)
}

func (b *Builder) raiseMaxID(context string, id schema.ID) {
	b.state.highestID = max(b.state.highestID, id)
	if id >= b.state.MaxID(context) {
		b.state.maxIDs.set(context, id)
	}
}
