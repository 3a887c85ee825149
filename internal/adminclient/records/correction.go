package records

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/schema/jsonschema"
	"github.com/chronik-go/chronik/internal/schema/serde"
)

// decodedJSON has the fields key_decoded, value_decoded and decoded_crc of a record. Each may be empty.
type decodedJSON struct{ key, value, crc []byte }

// appendCRC appends the checksum that tells whether the decoded fields are still as they were printed. A copy
// then needs no registry, and an edit of the stored bytes is not undone.
func appendCRC(b, key, value []byte) []byte {
	sum := crc32.Update(crc32.Update(0, crc32.IEEETable, key), crc32.IEEETable, []byte{0})
	return strconv.AppendUint(b, uint64(crc32.Update(sum, crc32.IEEETable, value)), 10)
}

// decodedFields makes records of lines that may have a key or a value both as stored and as decoded.
type decodedFields struct {
	encoders Encoders
	schemas  *schemas // If it is nil, the stored bytes count unless there is an encoder.
	note     func(format string, values ...any)
	isNoted  bool
}

// prefer replaces the stored key and value of a line by their decoded forms, where these are given and will
// be encoded with a subject.
func (d *decodedFields) prefer(l *line, decoded decodedJSON) error {
	if len(decoded.key) > 0 && d.encoders.Key != nil {
		l.Key, l.KeyBase64 = text{given: true, bytes: decoded.key}, encoded{}
	}
	if len(decoded.value) > 0 && d.encoders.Value != nil {
		l.Value, l.ValueBase64 = text{given: true, bytes: decoded.value}, encoded{}
	}
	switch {
	case len(decoded.key) > 0 && !l.Key.given && !l.KeyBase64.given:
		return errors.New("key_decoded without key needs --key-subject")
	case len(decoded.value) > 0 && !l.Value.given && !l.ValueBase64.given:
		return errors.New("value_decoded without value needs --value-subject")
	}
	return nil
}

// correct encodes the decoded fields that were edited and have no subject, each with the schema that it had.
func (d *decodedFields) correct(record *kgo.Record, decoded decodedJSON) (err error) {
	if len(decoded.key)+len(decoded.value) == 0 ||
		bytes.Equal(decoded.crc, appendCRC(make([]byte, 0, 10), decoded.key, decoded.value)) {
		return nil
	}
	if d.encoders.Key == nil {
		stored := record.Key
		if record.Key, err = d.corrected("key", serde.KeyOf(record), decoded.key); err != nil {
			return err
		}
		if record.Topic != "" && record.Partition >= 0 && !bytes.Equal(record.Key, stored) {
			record.Partition = likeItsKey
		}
	}
	if d.encoders.Value == nil {
		record.Value, err = d.corrected("value", serde.ValueOf(record), decoded.value)
	}
	return err
}

// corrected returns the stored bytes if json means the same, however it is spelled, and else json encoded.
func (d *decodedFields) corrected(name string, stored serde.Field, json []byte) ([]byte, error) {
	// Nothing is decoded for bytes that name no schema, so it is they that were edited.
	if _, err := stored.Frame(); err != nil || len(json) == 0 || d.schemas == nil {
		return stored.Data, nil
	}
	before, err := d.schemas.decode(stored)
	if err != nil {
		return nil, fmt.Errorf("%[1]s_decoded cannot be compared with the %[1]s (%[2]v): --%[1]s-subject encodes "+
			"it, and --no-decode writes the stored bytes", name, err)
	}
	if json, err = restoreRounded(before, json); err != nil {
		return nil, fmt.Errorf("%s_decoded was changed, and %v", name, err)
	}
	if bytes.Equal(before, json) {
		return stored.Data, nil
	}
	edited := stored
	if edited.Data, err = d.schemas.encodeLike(stored, json); err != nil {
		return nil, fmt.Errorf("%s_decoded was changed, and %v", name, err)
	}
	after, err := d.schemas.decode(edited)
	normal := jsonschema.NormalJSON(string(before))
	if err == nil && normal != "" && normal == jsonschema.NormalJSON(string(after)) {
		return stored.Data, nil
	}
	if !d.isNoted {
		d.isNoted = true
		d.note("Note: where key_decoded or value_decoded was changed, it is written with its own schema.")
	}
	return edited.Data, nil
}

// schemas converts keys and values with the schemas that they name. It looks for the registry at its first
// use.
type schemas struct {
	session *ops.Session
	to      *target
	serde   *serde.Serde
}

func (s *schemas) decode(field serde.Field) ([]byte, error) {
	if s.serde == nil {
		client, err := s.session.Registry()
		if err != nil {
			return nil, fmt.Errorf("%w: %v", serde.ErrUnavailable, err)
		}
		s.serde = serde.New(client)
	}
	decoded, err := s.serde.Decode(s.session.Context, s.to.subjects.For(field), field)
	return decoded.JSON, err
}

// encodeLike takes a field that decode has converted.
func (s *schemas) encodeLike(field serde.Field, json []byte) ([]byte, error) {
	return s.serde.EncodeLike(s.session.Context, s.to.subjects.For(field), field, json)
}
