package catalog

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

func proposalOf(subject string, format schema.Type, text string, normalize bool) *Proposal {
	return &Proposal{
		Subject: subject, Type: format, Text: text, Normalize: normalize,
		Limits: schema.DefaultLimits, DefaultLevel: schema.Backward,
	}
}

func TestOnlyTextsWithTheSameMessageIndexesShareAnID(t *testing.T) {
	const (
		short   = `syntax = "proto3"; message E { map<string, string> m = 1; message D {} }`
		spelled = `syntax = "proto3"; message E { repeated MEntry m = 1;
			message MEntry { option map_entry = true; string key = 1; string value = 2; } message D {} }`
	)
	served := func(text string) string {
		p := newTopic(t)
		v := p.register(proposalOf("s", schema.Protobuf, text, false))
		parsed, _ := p.Snapshot().ParsedVersion(v)
		descriptor, err := parsed.(interface{ Serialized() (string, error) }).Serialized()
		if err != nil {
			t.Fatal(err)
		}
		return descriptor
	}
	clients := []struct {
		text      string
		normalize bool
		index     int // of D
	}{
		{short, false, 0}, {short, true, 0}, {spelled, false, 1}, {spelled, true, 0},
		{served(spelled), false, 1}, {served(spelled), true, 1}, {served(short), false, 0},
	}
	for _, config := range []string{`{"normalize":false}`, `{"normalize":true}`} {
		for i, first := range clients {
			for j, second := range clients {
				for _, subject := range []string{"a", "b"} {
					p := newTopic(t, Record{Key: []byte(`{"keytype":"CONFIG","subject":null,"magic":0}`), Value: []byte(config)})
					p.register(proposalOf("a", schema.Protobuf, first.text, first.normalize))
					v := p.register(proposalOf(subject, schema.Protobuf, second.text, second.normalize))
					parsed, _ := p.Snapshot().ParsedVersion(v)
					if payload, err := parsed.Encode([]byte("{}"), "E.D"); err != nil || int(payload[2]/2) != second.index {
						t.Errorf("%s, client %d after %d: got %v, %v, want the index %d", config, j, i, payload, err, second.index)
					}
					if i == j && v.ID != 1 {
						t.Errorf("%s: client %d gets a second ID", config, i)
					}
				}
			}
		}
	}
	p := newTopic(t)
	p.register(proposalOf("a", schema.Protobuf, short, false))
	if _, err := p.Snapshot().Lookup(proposalOf("a", schema.Protobuf, served(short), false), Live); err != nil {
		t.Errorf("the served descriptor does not find its version: %v", err)
	}
}

func TestAClientFindsTheSchemaThatKarapaceHasSorted(t *testing.T) {
	for format, texts := range map[schema.Type][2]string{
		schema.JSON: {
			`{"description":"\u00e9","properties":{"a":{"maximum":1.5},"b":{}},"type":"object"}`,
			`{"type":"object","description":"é","properties":{"b":{},"a":{"maximum":1.50}}}`,
		},
		schema.Avro: {
			`{"connect.name":"R","connect.version":1,"fields":[],"name":"R","type":"record"}`,
			`{"type":"record","name":"R","fields":[],"connect.version":1,"connect.name":"R"}`,
		},
	} {
		value := map[string]any{"subject": "s", "version": 1, "id": 7, "schemaType": format, "schema": texts[0]}
		p := newTopic(t, key{kind: kindSchema, subject: "s", version: 1}.record(value))
		if v, err := p.Snapshot().Lookup(proposalOf("s", format, texts[1], false), Live); err != nil || v.ID != 7 {
			t.Errorf("%s: the lookup gives %v, %v", format, v, err)
		}
		if v := p.register(proposalOf("s", format, texts[1], false)); v.ID != 7 || v.Text() != texts[0] {
			t.Errorf("%s: the registration gives the ID %d with %s", format, v.ID, v.Text())
		}
	}
}

func TestClientsKeepTheProtobufVersionsThatAnEarlierRegistryGaveThem(t *testing.T) {
	const (
		short   = `syntax = "proto3"; message E { map<string, string> m = 1; message D {} }`
		spelled = `syntax = "proto3"; message E { repeated MEntry m = 1;
			message MEntry { option map_entry = true; string key = 1; string value = 2; } message D {} }`
	)
	protobuf := func(text string, normalize bool) *Proposal { return proposalOf("s", schema.Protobuf, text, normalize) }
	p := newTopic(t)
	v := p.register(protobuf(spelled, false))
	parsed, _ := p.Snapshot().ParsedVersion(v)
	descriptor, _ := parsed.(interface{ Serialized() (string, error) }).Serialized()
	for stored, client := range map[string]*Proposal{short: protobuf(descriptor, false), spelled: protobuf(spelled, true)} {
		old := key{kind: kindSchema, subject: "s", version: 1}.record(map[string]any{"id": 7, "schemaType": "PROTOBUF", "schema": stored})
		want := func(what string, v *Version, id schema.ID) {
			t.Helper()
			if v == nil || v.ID != id {
				t.Errorf("%s: got %+v, want the ID %d for %s", what, v, id, stored)
			}
		}
		p = newTopic(t, old)
		v, _ = p.Snapshot().Lookup(client, Live)
		want("lookup", v, 7)
		want("registration", p.register(client), 8)
		v, _ = p.Snapshot().Lookup(client, Live)
		want("lookup after the registration", v, 8)

		p = newTopic(t, old, key{kind: kindMode}.record(modeValue{Mode: ReadOnly}))
		want("read-only", p.register(client), 7)

		p = newTopic(t, old)
		p.register(protobuf(stored+" message Later {}", false))
		want("behind a later version", p.register(client), 7)

		p = newTopic(t)
		p.register(protobuf(stored, false))
		if _, err := p.Snapshot().Lookup(client, Live); !strings.Contains(fmt.Sprint(err), "version 1 gives other indexes") {
			t.Errorf("a new version is found with other indexes: %v", err)
		}
	}
}
