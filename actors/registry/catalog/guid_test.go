package catalog

import (
	"crypto/md5"
	"fmt"
	"math"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

func TestAGUIDIsTheHashThatConfluentComputes(t *testing.T) {
	for fields, hashed := range map[string]string{
		``: ``,
		`,"references":[{"name":"N","subject":"t","version":258}]`:                                         "Nt\x00\x00\x01\x02",
		`,"metadata":{},"ruleSet":{}`:                                                                      "\x01\x01",
		`,"metadata":{"tags":{"b":["y","x"],"a":[]},"properties":{"～":"1","😀":"2"},"sensitive":["s","r"]}`: "\x01abxy😀2～1rs",
		`,"ruleSet":{"enableAt":"CLIENT","domainRules":[{"name":"d","type":"CEL","tags":["u","t"],"params":{"k":"v"},` +
			`"expr":"e","onFailure":"DLQ","disabled":true}],"migrationRules":[{"name":"m","doc":"x","kind":"CONDITION",` +
			`"mode":"UPGRADE","disabled":false}]}`: "\x01mxCONDITIONUPGRADEdTRANSFORMWRITEREADCELtukveDLQ\x01CLIENT",
	} {
		c := newTopic(t, raw(`{"keytype":"SCHEMA","subject":"s","version":1}`, `{"id":1,"schema":"text"`+fields+`}`)).Snapshot()
		if c.VersionWithGUID("s", md5.Sum([]byte("text"+hashed)), Live) == nil {
			t.Errorf("%s: got the GUID %s", fields, c.find("s", 1, Live).GUID())
		}
	}
}

func TestAStoredGUIDOutlastsDeletionAndCompaction(t *testing.T) {
	guid, _ := ParseGUID("00010203-0405-0607-0809-0a0b0c0d0e0f")
	p := newTopic(t, raw(`{"keytype":"SCHEMA","subject":"s","version":1,"magic":1}`,
		`{"id":1,"md5":"AAECAwQFBgcICQoLDA0ODw==","schema":"\"int\""}`))
	p.register(propose("t", `"int"`))
	p.must(p.Snapshot().DeleteVersion("t", 1, false))
	p.purge("s")
	c := p.compacted(always).Snapshot()
	if c.VersionWithGUID("t", guid, SoftDeleted) == nil || c.VersionWithGUID("t", guid, Live) != nil {
		t.Errorf("got %s", describe(c))
	}
	p.must(p.Snapshot().DeleteSubject("t", true))
	if v := first(p.Snapshot().UsagesOfGUID("", guid)); v != nil {
		t.Errorf("got %s after its removal", v.record().Value)
	}
}

func TestAGUIDStandsForOneSchemaInAllContexts(t *testing.T) {
	p, guids := newTopic(t), map[string]GUID{}
	for _, context := range []string{":.a:", ":.bb:", ":.c:"} {
		p.register(propose(context+"item", fixed(len(context))))
		guids[context] = p.register(propose(context+"list", `["null","F"]`, Reference{"F", "item", 1})).GUID()
	}
	if guids[":.a:"] != guids[":.c:"] || guids[":.a:"] == guids[":.bb:"] {
		t.Errorf("got %v, want another GUID only where the reference means another schema", guids)
	}
	if v := first(p.compacted(always).Snapshot().UsagesOfGUID("", guids[":.bb:"])); v == nil || v.Subject != ":.bb:list" {
		t.Errorf("got %v from the log", v)
	}
}

func TestNewIDsOfAllContextsBeginAboveTheFloor(t *testing.T) {
	p := newTopic(t, foreign("s", 1, 1, `"int"`), foreign(":.high:s", 1, 500, `"int"`))
	p.SetIDFloor(100)
	for subject, want := range map[string]schema.ID{"t": 101, ":.new:t": 101, ":.high:t": 501} {
		if v := p.register(propose(subject, `"long"`)); v.ID != want {
			t.Errorf("%s: got the id %d, want %d", subject, v.ID, want)
		}
	}
	p.SetIDFloor(math.MaxInt32)
	if _, _, err := p.Snapshot().Register(propose("u", `"bytes"`)); codeOf(err) != CodeNotPermitted {
		t.Errorf("got %v when no id is left", err)
	}
}

func TestAClashIsAnIDWithAnotherMeaning(t *testing.T) {
	source := newTopic(t, foreign("s", 1, 1, fixed(1))).Snapshot()
	purged := newTopic(t, foreign("t", 1, 1, fixed(2)))
	purged.purge("t")
	var got []bool
	for _, other := range []*topic{
		newTopic(t, foreign("t", 1, 1, `{"name": "F", "size": 1, "type": "fixed"}`)),
		newTopic(t, foreign("t", 1, 2, fixed(2)), foreign(":.eu:t", 1, 1, fixed(2))),
		newTopic(t, foreign("t", 1, 1, fixed(2))), purged,
	} {
		got = append(got, source.FindClash(other.Snapshot()) != nil)
	}
	if fmt.Sprint(got) != "[false false true true]" {
		t.Errorf("got %v", got)
	}
}
