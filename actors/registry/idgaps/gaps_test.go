package idgaps

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

// cluster is what a backup has of a registry: the config, and the highest ID in the topic.
type cluster struct {
	config  string
	highest schema.ID
	owner   int64
}

func (c *cluster) store(entries ...string) { c.config += "," + strings.Join(entries, ",") }

func (c *cluster) register() schema.ID {
	floor, entries := Parse(c.config).Floor(c.highest)
	c.store(entries...)
	if c.highest = max(c.highest, floor) + 1; Parse(c.config).Lags(c.highest) {
		c.store(Seen(c.highest))
	}
	return c.highest
}

func TestNoIDIsGivenTwiceInAnyOrderOfLossesAndRestores(t *testing.T) {
	for seed := range uint64(300) {
		random, given := rand.New(rand.NewPCG(seed, 0)), map[schema.ID]bool{}
		// Ids that were imported in the mode IMPORT may be far higher than any gap.
		now := cluster{owner: 1, highest: schema.ID(random.IntN(2) * 500_000_000)}
		given[now.register()] = true
		backups := []cluster{now}
		for step := range 60 {
			// A restore with --backup none, or a loss of all records, leaves no id in the topic.
			older := backups[random.IntN(len(backups))].highest * schema.ID(random.IntN(2))
			switch newest := backups[len(backups)-1]; random.IntN(6) {
			case 0:
				backups = append(backups, now)
			case 1:
				now.highest = min(older, now.highest)
				now.store(Due(fmt.Sprint("recovery:", step), Size))
			case 2:
				now = cluster{owner: now.owner + 1, highest: older}
				now.store(Parse(newest.config).Successor("restore", now.owner-newest.owner)...)
			default:
				id := now.register()
				if given[id] || id < 0 {
					t.Fatalf("seed %d: got the id %d again, with %s", seed, id, now.config)
				}
				given[id] = true
			}
		}
	}
}

func TestFloor(t *testing.T) {
	for _, test := range []struct {
		config  string
		highest schema.ID
		want    string
	}{
		{"", 7, "0 []"},
		{"900000, a later version's entry, a+x, b+-1", 7, "0 []"},
		{"b+100,a+10", 7, "107 [a=107 b=107]"},
		{"a=107,a+10,a=108", 500, "108 []"},
		{"a=107,900,b+10", 7, "910 [b=910]"},
		{Due("a", 1<<40), 7, fmt.Sprintf("%d [a=%[1]d]", math.MaxInt32)},
	} {
		if got := fmt.Sprint(Parse(test.config).Floor(test.highest)); got != test.want {
			t.Errorf("%q: got %s, want %s", test.config, got, test.want)
		}
	}
}
