package catalog

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

var randomSubjects = []string{"a", "b", "c", ":.x:a", ":.x:b"}

func pick[T any](random *rand.Rand, items ...T) T { return items[random.IntN(len(items))] }

// foreignHistory returns the log of a registry that spells its keys in several ways and reserves no IDs.
func foreignHistory(random *rand.Rand) (log []Record) {
	for id := 1; id < 12; id++ {
		subject := pick(random, randomSubjects...)
		spell := func(kind string, version int) string {
			return key{kind, subject, int32(version)}.String() + pick(random, "", " ", "  ")
		}
		log = append(log, raw(spell(kindSchema, id), fmt.Sprintf(`{"id":%d,"schema":%q}`, id, fixed(id%5+1))), pick(random,
			raw(spell(kindSchema, id), fmt.Sprintf(`{"id":%d,"schema":%q,"deleted":true}`, id, fixed(id%5+1))),
			raw(spell(kindConfig, 0), `{"compatibilityLevel":"NONE"}`),
			raw(spell(kindMode, 0), `{"mode":"READWRITE"}`),
			raw(spell(kindDeleteSubject, 0), fmt.Sprintf(`{"version":%d}`, id)),
			raw(spell(kindClearSubject, 0), `{}`),
			Record{Key: []byte(spell(kindSchema, id))},
			Record{Key: []byte(spell(kindConfig, 0))},
			Record{Key: []byte(`{"keytype":"NOOP","magic":0}`)},
		))
	}
	return log
}

// randomChange returns no records if the catalog refuses the change.
func randomChange(random *rand.Rand, c *Catalog) (records []Record) {
	subject, permanent := pick(random, randomSubjects...), pick(random, false, true)
	switch random.IntN(12) {
	case 0, 1:
		records, _, _ = c.DeleteSubject(subject, permanent)
	case 2, 3:
		records, _, _ = c.DeleteVersion(subject, pick(random, Latest, 1, 2), permanent)
	case 4:
		records, _ = c.SetMode(subject, pick(random, Import, ReadWrite), true)
	case 5:
		records, _ = c.UpdateConfig(pick(random, subject, ""), Config{Normalize: &permanent}, nil)
	case 6:
		records, _ = c.DeleteConfig(subject)
		records = pick(random, records, c.ClearMode(subject, false), c.ClearMode("", true))
	case 7:
		records, _ = c.DeleteContext("x")
	default:
		p := propose(subject, fixed(1+random.IntN(7)))
		if random.IntN(4) == 0 {
			p = propose(subject, `["null","F"]`, Reference{"F", pick(random, randomSubjects...), Latest})
		}
		if c.EffectiveMode(subject) == Import {
			p.ID, p.Version = new(schema.ID(random.IntN(20))), random.Int32N(4)
		}
		records, _, _ = c.Register(p)
	}
	return records
}

func TestCompactionChangesNeitherTheStateNorTheMeaningOfAnID(t *testing.T) {
	seeds := uint64(300)
	if testing.Short() {
		seeds = 30
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			p := newTopic(t, foreignHistory(random)...)
			initial, initialState := p.Snapshot(), describe(p.Snapshot())
			meanings := map[string]string{}
			for range 120 {
				checkInvariants(t, p.Snapshot(), meanings)
				records := randomChange(random, p.Snapshot())
				if p.append(records...); len(records) == 0 || random.IntN(5) > 0 {
					continue
				}
				replayed := p.compacted(pick(random, always, func() bool { return random.IntN(2) == 0 }))
				if got, want := describe(replayed.Snapshot()), describe(p.Snapshot()); got != want {
					t.Fatalf("after compaction:\n%s\nbefore:\n%s\nlog: %s", got, want, p.log)
				}
				p = pick(random, p, replayed)
			}
			if describe(initial) != initialState {
				t.Error("later records changed a snapshot")
			}
		})
	}
}

func checkInvariants(t *testing.T, c *Catalog, meanings map[string]string) {
	t.Helper()
	subjects, ids, live := map[string]bool{}, map[string]bool{}, 0
	for v := range c.WithPrefix(":*:", All) {
		r := resolver{catalog: c, limit: 100}
		_, err := r.resolve(v.context(), v.References, All)
		id, meaning := fmt.Sprint(v.context(), v.ID), fmt.Sprint(v.Text(), r.dependencies)
		if old, found := meanings[id]; err != nil || found && old != meaning {
			t.Fatalf("id %s was %s, and is now %s, %v", id, old, meaning, err)
		}
		if !slices.Contains(c.byContent.idsLike(v.context(), v.Text()), v.ID) {
			t.Fatalf("id %s cannot be found by content", id)
		}
		meanings[id], ids[id] = meaning, true
		if !v.Deleted {
			subjects[v.Subject] = true
			live++
		}
	}
	if want := (Counts{len(subjects), live, len(ids)}); c.Counts() != want {
		t.Fatalf("got %+v, want %+v", c.Counts(), want)
	}
}
