package catalog

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/schema/formats"
)

// Record is a record of the topic _schemas. A nil Value is a tombstone.
type Record struct {
	Key, Value []byte
	Timestamp  int64 // in milliseconds; a change leaves it to the log
}

// The values of keytype.
const (
	kindSchema        = "SCHEMA"
	kindConfig        = "CONFIG"
	kindMode          = "MODE"
	kindDeleteSubject = "DELETE_SUBJECT"
	kindClearSubject  = "CLEAR_SUBJECT"
	kindContext       = "CONTEXT"
	kindAssociation   = "ASSOC"
	kindNoop          = "NOOP"
)

// key is the meaning of a record's key.
type key struct {
	kind    string
	subject string // for kindContext, the context
	version int32
}

// appendTo appends the canonical spelling of the key, which is Confluent's.
func (k key) appendTo(b []byte) []byte {
	b = append(append(b, `{"keytype":"`...), k.kind...)
	switch {
	case k.kind == kindContext:
		b = appendQuoted(append(b, `","tenant":"default","context":`...), k.subject)
	case k.subject == "" && k.kind != kindSchema:
		b = append(b, `","subject":null`...)
	default:
		b = appendQuoted(append(b, `","subject":`...), k.subject)
	}
	if k.kind == kindSchema {
		b = strconv.AppendInt(append(b, `,"version":`...), int64(k.version), 10)
		return append(b, `,"magic":1}`...)
	}
	return append(b, `,"magic":0}`...)
}

func (k key) String() string { return string(k.appendTo(nil)) }

// appendQuoted appends a JSON string. Unlike encoding/json, it escapes only what JSON requires.
func appendQuoted(b []byte, text string) []byte {
	b = append(b, '"')
	for i := range len(text) {
		switch c := text[i]; {
		case c == '"' || c == '\\':
			b = append(b, '\\', c)
		case c < ' ':
			b = fmt.Appendf(b, `\u%04X`, c)
		default:
			b = append(b, c)
		}
	}
	return append(b, '"')
}

func (k key) record(value any) Record { return Record{Key: k.appendTo(nil), Value: mustMarshal(value)} }

func mustMarshal(value any) []byte {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		panic(fmt.Sprintf("BUG: got %v, want JSON for a %T", err, value))
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

func (v *Version) record() Record {
	return v.key().record(struct {
		Subject    string      `json:"subject"`
		Version    int32       `json:"version"`
		ID         schema.ID   `json:"id"`
		GUID       []byte      `json:"md5,omitempty"`
		Type       schema.Type `json:"schemaType,omitempty"`
		References []Reference `json:"references,omitempty"`
		Contract
		Schema          string `json:"schema"`
		Deleted         bool   `json:"deleted"`
		HasExactIndexes bool   `json:"exactIndexes,omitempty"`
	}{
		v.Subject, v.Number, v.ID, v.storedGUID(), v.ExplicitType(), v.References, v.Contract(),
		v.Text(), v.Deleted, v.hasExactIndexes,
	})
}

// deleteSubjectValue is the value of a DELETE_SUBJECT record.
type deleteSubjectValue struct {
	Subject string `json:"subject"`
	Version int32  `json:"version"`
}

// decodeKey also returns the field seq of Redpanda's keys, or -1.
func (s *scanner) decodeKey(data []byte) (k key, sequence int64, err error) {
	sequence = -1
	err = s.eachField(data, func(f field) (ok bool) {
		switch string(f.name) {
		case "keytype":
			if k.kind = kindSchema; string(f.text) != kindSchema { // The usual kind needs no allocation.
				k.kind = string(f.text)
			}
		case "subject":
			k.subject = Qualify(DefaultContext, string(f.text))
		case "context":
			k.subject = canonicalContext(string(f.text))
		case "version":
			k.version, ok = f.int32()
			return ok
		case "seq":
			var err error
			sequence, err = strconv.ParseInt(string(f.raw), 10, 64)
			return err == nil
		default:
			return true
		}
		return f.isString()
	})
	if err == nil && k.kind == kindSchema && k.version < 1 {
		err = errors.New("the version is missing")
	}
	return k, sequence, err
}

// decodeVersion reads the value of a SCHEMA record. latest is the subject's latest version so far, or nil.
func (b *Builder) decodeVersion(k key, data []byte, latest *Version) (*Version, error) {
	var base *storedText
	if latest != nil {
		base = &latest.text
	}
	v := &Version{Subject: k.subject, Number: k.version, ID: -1, Definition: &Definition{Type: schema.Avro}}
	var hasText, hasContract bool
	err := b.scanner.eachField(data, func(f field) bool {
		switch string(f.name) {
		case "id":
			id, ok := f.int32()
			v.ID = schema.ID(id)
			return ok
		case "md5":
			// A field that is no GUID hides no ID, so the schema is kept with the GUID of its content.
			if sum, err := base64.StdEncoding.AppendDecode(nil, f.text); err == nil && len(sum) == len(GUID{}) {
				v.guid.Store(new(GUID(sum)))
			}
		case "guid":
			if guid, ok := ParseGUID(string(f.text)); ok {
				v.guid.Store(&guid)
			}
		case "schema":
			v.text, hasText = b.texts.encode(f.text, base), f.isString()
		case "schemaType":
			var err error
			v.Type, err = formats.ParseType(string(f.text))
			return err == nil && f.isString()
		case "deleted":
			v.Deleted = string(f.raw) == "true"
			return v.Deleted || string(f.raw) == "false"
		case "exactIndexes":
			v.hasExactIndexes = string(f.raw) == "true"
		case "references":
			return string(f.raw) == "[]" || json.Unmarshal(f.raw, &v.References) == nil
		case "metadata", "ruleSet":
			hasContract = true
		}
		return true
	})
	if err != nil {
		return nil, err
	}
	if !hasText || v.ID < 0 {
		return nil, errors.New("the schema or its id is missing")
	}
	if hasContract {
		v.contract = new(Contract)
		err = json.Unmarshal(data, v.contract)
	}
	return v, err
}
