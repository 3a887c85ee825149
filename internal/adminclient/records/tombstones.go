package records

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/jsonschema"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// Compaction removes a value only for a tombstone with the same bytes in the same partition. Clients differ
// in the partition that they choose, added partitions move keys, and the bytes of a key change with its
// schema. So no rule can tell where a key is, and the first tombstone has the whole topic read.

// maxIndexBytes bounds the memory of a keyIndex. Beyond it, tombstones are refused.
const (
	maxIndexBytes = 1 << 30
	placeBytes    = 48
)

// keyIndex has all places of the keys that have a value in a topic. With an encoder for the keys, two keys
// are the same if their JSON is, once the encoder's schema has filled in its defaults.
type keyIndex struct {
	keys   *topicKeys
	newest map[uint64]int32 // It has one more than the index of a key's last place, by the key's identity.
	places []place
	bytes  int
	until  map[int32]int64 // It has the offset up to which each partition is indexed.

	misfits    map[schema.Identifier]serde.Field // It has a key of each schema whose keys the encoder refuses.
	unreadable bool                              // Some keys name a schema and are not decoded.
}

// place is a partition and a spelling that a key has.
type place struct {
	partition int32
	earlier   int32        // It is like the values of keyIndex.newest, and 0 for the first place of a key.
	spelling  *serde.Field // It is nil if keys are compared by their bytes.
}

func (p place) isSame(other place) bool {
	return p.partition == other.partition && (p.spelling == nil || other.spelling == nil ||
		bytes.Equal(p.spelling.Data, other.spelling.Data))
}

// tombstone is a record without a value.
type tombstone struct {
	*kgo.Record
	typedKey []byte // It is the key before the encoding.
	isCopy   bool
	isPinned bool // The user has chosen its partition.
}

// appendTombstones appends a tombstone for each place that its key has.
func (p *placement) appendTombstones(result []*kgo.Record, t tombstone) ([]*kgo.Record, error) {
	const advice = "; --as-is writes the tombstone all the same"
	index, err := p.to.keys.index()
	if err != nil {
		return nil, fmt.Errorf("the keys of topic %q cannot be looked up: %v"+advice, p.to.topic, err)
	}
	places, err := index.find(t)
	if err != nil {
		return nil, fmt.Errorf("%v"+advice, err)
	}
	own := place{partition: t.Partition, spelling: new(serde.KeyOf(t.Record))}
	isElsewhere := func(other place) bool { return other.partition != t.Partition }
	if other := slices.IndexFunc(places, isElsewhere); t.isPinned && other >= 0 {
		partition := places[other].partition
		if places = slices.DeleteFunc(places, isElsewhere); len(places) == 0 {
			return nil, fmt.Errorf("its key is in partition %d, and not in %d: name no partition"+advice,
				partition, t.Partition)
		}
		p.noteOnce("warning: a key is also in partition %d, where it is not deleted", partition)
	}
	written, isWritten := p.written[p.to.keys.hash(t.Key)]
	if len(places) == 0 && !isWritten && !t.isCopy && p.to.keys.scan != nil {
		p.noteOnce("Note: topic %s has no value for some of the keys, so their tombstones delete nothing.",
			show.Text(p.to.topic))
	}
	if t.isCopy || len(places) == 0 && (t.isPinned || !isWritten) || len(p.written) == maxWrittenKeys {
		places = addPlace(places, own)
	}
	if isWritten && !t.isCopy && (!t.isPinned || written == t.Partition) {
		places = addPlace(places, place{partition: written, spelling: own.spelling})
	}
	for _, one := range places {
		result = append(result, t.at(one))
	}
	return result, nil
}

func addPlace(places []place, one place) []place {
	if slices.ContainsFunc(places, one.isSame) {
		return places
	}
	return append(places, one)
}

// at returns a copy of the tombstone for a place.
func (t tombstone) at(where place) *kgo.Record {
	record := *t.Record
	if record.Partition = where.partition; where.spelling != nil && !bytes.Equal(where.spelling.Data, t.Key) {
		if record.Key = where.spelling.Data; where.spelling.Header != nil {
			header := kgo.RecordHeader{Key: schema.KeyRecordHeader, Value: where.spelling.Header}
			record.Headers = append(slices.Clip(record.Headers), header)
		}
	}
	return &record
}

// index returns the keys that the topic had when the latest input arrived. So it lists the offsets once for
// all tombstones that have arrived together.
func (k *topicKeys) index() (_ *keyIndex, err error) {
	index, logs := k.indexed, k.logs
	if k.hasNewInput.Swap(false) && k.scan != nil {
		if logs, err = k.listLogs(); err != nil {
			return nil, err
		}
	} else if index != nil {
		return index, nil
	}
	if index == nil {
		index = &keyIndex{
			keys: k, newest: map[uint64]int32{}, until: map[int32]int64{},
			misfits: map[schema.Identifier]serde.Field{},
		}
	}
	var unread []Range
	for _, log := range logs {
		log.From = k.skipOwn(log.Partition, max(log.From, index.until[log.Partition]))
		if index.until[log.Partition] = log.Until; log.From < log.Until {
			unread = append(unread, log)
		}
	}
	var failed error
	if err := k.read(unread, func(record *kgo.Record) bool {
		failed = index.add(record)
		return failed == nil
	}); err != nil || failed != nil {
		return nil, errors.Join(err, failed)
	}
	k.indexed = index
	return index, nil
}

func (x *keyIndex) add(record *kgo.Record) error {
	key, one := serde.KeyOf(record), place{partition: record.Partition}
	identity, err := x.identify(key)
	if x.keys.encoder != nil {
		one.spelling = &serde.Field{IsKey: true, Data: bytes.Clone(key.Data), Header: bytes.Clone(key.Header)}
	}
	if err != nil || slices.ContainsFunc(x.appendPlaces(make([]place, 0, 4), identity), one.isSame) {
		return err
	}
	if x.bytes += placeBytes; one.spelling != nil {
		x.bytes += 2*placeBytes + len(key.Data) + len(key.Header)
	}
	if x.bytes > maxIndexBytes {
		return fmt.Errorf("they take more than %s of memory", show.Bytes(maxIndexBytes))
	}
	one.earlier = x.newest[identity]
	x.places = append(x.places, one)
	x.newest[identity] = int32(len(x.places))
	return nil
}

func (x *keyIndex) appendPlaces(places []place, identity uint64) []place {
	for at := x.newest[identity]; at > 0; at = x.places[at-1].earlier {
		places = addPlace(places, x.places[at-1])
	}
	return places
}

// identify returns a hash that all spellings of a key share. It fails only if the registry does.
func (x *keyIndex) identify(key serde.Field) (uint64, error) {
	frame, hasSchema := frameOf(key)
	if !hasSchema || x.keys.encoder == nil {
		x.unreadable = x.unreadable || hasSchema
		return x.keys.hash(key.Data), nil
	}
	json, err := x.keys.to.schemas.decode(key)
	if errors.Is(err, serde.ErrUnavailable) {
		return 0, err
	}
	if err != nil {
		x.unreadable = true
		return x.keys.hash(key.Data), nil
	}
	if complete, err := x.keys.encoder.Complete(json); err == nil {
		json = complete
	} else if _, known := x.misfits[frame.Identifier]; !known {
		x.misfits[frame.Identifier] = serde.Field{
			IsKey: true, Data: bytes.Clone(key.Data), Header: bytes.Clone(key.Header),
		}
	}
	if normal := jsonschema.NormalJSON(string(json)); normal != "" {
		json = []byte(normal)
	}
	return ^x.keys.hash(json), nil // The complement differs from the identity of a plain key with this text.
}

// frameOf reports whether a key or a value names a schema.
func frameOf(field serde.Field) (schema.Frame, bool) {
	frame, err := field.Frame()
	return frame, err == nil && !serde.MayBeNumber(frame)
}

// find returns the places of a tombstone's key. It fails if there are none, and the key may be among those
// that cannot be compared with it.
func (x *keyIndex) find(t tombstone) (places []place, err error) {
	key := serde.KeyOf(t.Record)
	if x.keys.encoder == nil {
		places = x.appendPlaces(nil, x.keys.hash(key.Data))
		if _, err := key.Frame(); err != nil && len(places) == 0 && x.unreadable && !t.isCopy {
			return nil, errors.New("the topic lacks this key, and has keys with a schema: give --key-subject")
		}
		return places, nil
	}
	spellings, isUnsure := []serde.Field{key}, x.unreadable
	for _, misfit := range x.misfits {
		if misfit.Data, err = x.keys.to.schemas.encodeLike(misfit, t.typedKey); err == nil {
			spellings = append(spellings, misfit)
		}
		isUnsure = isUnsure || err != nil
	}
	for _, spelling := range spellings {
		identity, err := x.identify(spelling)
		if err != nil {
			return nil, err
		}
		places = x.appendPlaces(places, identity)
	}
	if len(places) == 0 && isUnsure {
		return nil, errors.New("the topic lacks this key, and has keys of another schema that cannot be " +
			"compared with it: give their --key-version or --key-subject")
	}
	return places, nil
}
