package history

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"
)

// seedOf returns the seed of a test, SEED from the environment or a new one, and prints it.
func seedOf(t *testing.T) uint64 {
	seed := uint64(time.Now().UnixNano())
	if text := os.Getenv("SEED"); text != "" {
		given, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		seed = given
	}
	t.Logf("SEED=%d", seed)
	return seed
}

// bug is a fault of a broker.
type bug int

const (
	none bug = iota
	drops
	deliversTwice
	forgetsToCount
	forgetsAccepts
	passesOver
	goesOnPastLimit
)

// planted are the bugs, each with the rule that it breaks.
var planted = map[bug]Kind{
	drops: Lost, deliversTwice: Shared, forgetsToCount: Miscounted, forgetsAccepts: Returned,
	passesOver: Overtaken, goesOnPastLimit: Miscounted,
}

const (
	lock  = 300 * time.Millisecond
	limit = 3
	most  = 40 // records
)

// record is one in the share group of a broker that is simulated here.
type record struct {
	holder   string // empty: nobody
	until    time.Duration
	count    int16
	durable  int16 // what of the count the next leader knows
	finished bool
}

// play is a broker with one partition, its consumers, and the history of what they saw.
type play struct {
	History
	random   *rand.Rand
	bug      bug
	now      time.Duration
	records  []*record
	ready    map[string]time.Duration // when a consumer does something again
	acquired map[string][]int         // what a consumer believes to hold
	next     int                      // number of the next consumer
}

// perform has a broker with a bug serve consumers until all is done, and returns what they saw.
func perform(random *rand.Rand, bug bug) *History {
	p := &play{random: random, bug: bug, ready: map[string]time.Duration{}, acquired: map[string][]int{}}
	p.Lock, p.Limit = lock, limit
	for len(p.ready) < 4 {
		p.join()
	}
	for !p.over() {
		p.now += time.Duration(random.IntN(4000)) * time.Microsecond
		p.expire()
		names := make([]string, 0, len(p.ready))
		for name, at := range p.ready {
			if at < p.now {
				names = append(names, name)
			}
		}
		if slices.Sort(names); len(names) > 0 {
			p.act(names[random.IntN(len(names))])
		}
	}
	return &p.History
}

func (p *play) over() bool {
	return len(p.records) == most && !slices.ContainsFunc(p.records, func(r *record) bool { return !r.finished })
}

func (p *play) join() {
	p.next++
	p.ready[fmt.Sprint("consumer-", p.next)] = p.now
}

// span is one around now, after all that a consumer did before.
func (p *play) span(consumer string) Span {
	early, late := time.Duration(p.random.IntN(20_000)), time.Duration(p.random.IntN(20_000))
	s := Span{max(p.ready[consumer]+1, p.now-early*time.Microsecond), p.now + late*time.Microsecond}
	p.ready[consumer] = s.To
	return s
}

func (p *play) act(consumer string) {
	switch chance := p.random.IntN(100); {
	case chance < 20 && len(p.records) < most:
		id := Record{"t", 0, int64(len(p.records))}
		p.records = append(p.records, &record{finished: p.bug == drops && p.random.IntN(10) == 0})
		p.Written = append(p.Written, Written{id, Span{p.now, p.now + time.Millisecond}})
	case chance < 22:
		p.die(consumer)
	case chance < 23:
		p.changeLeader()
	case chance < 30:
		p.ready[consumer] = p.now + lock/2 // it sleeps over its work
	case len(p.acquired[consumer]) > 0:
		p.acknowledge(consumer)
	default:
		p.fetch(consumer)
	}
}

// fetch delivers the lowest records that are free. The answer may be lost, with the connection.
func (p *play) fetch(consumer string) {
	when, lost := p.span(consumer), p.random.IntN(50) == 0
	for offset, r := range p.records {
		taken := r.holder != "" && !(p.bug == deliversTwice && p.random.IntN(20) == 0)
		passed := p.bug == passesOver && p.random.IntN(3) == 0
		if r.finished || taken || passed || len(p.acquired[consumer]) == 3 {
			continue
		}
		r.holder, r.until = consumer, p.now+lock
		if p.bug != forgetsToCount || p.random.IntN(5) > 0 {
			r.count++
		}
		p.acquired[consumer] = append(p.acquired[consumer], offset)
		if !lost {
			p.Deliveries = append(p.Deliveries, Delivery{Record{"t", 0, int64(offset)}, consumer, r.count, when})
		}
	}
	if lost {
		p.die(consumer)
	}
}

// acknowledge acknowledges each acquired record.
func (p *play) acknowledge(consumer string) {
	when := p.span(consumer)
	var kept []int
	for _, offset := range p.acquired[consumer] {
		r := p.records[offset]
		a := Acknowledgement{Record{"t", 0, int64(offset)}, consumer, AckType(1 + p.random.IntN(4)), Refused, when}
		if r.holder == consumer && !r.finished {
			a.Outcome = Done
			p.settle(r, a.Type)
		}
		if r.finished && r.holder != consumer {
			a.Outcome = Done // it is below the start of the group, and this has no effect
		}
		if r.holder == consumer && a.Type == Renew {
			kept = append(kept, offset)
		}
		if a.Outcome == Done && p.random.IntN(20) == 0 {
			a.Outcome = Unknown
		}
		p.Acknowledgements = append(p.Acknowledgements, a)
	}
	p.acquired[consumer] = kept
}

func (p *play) settle(r *record, ackType AckType) {
	switch {
	case ackType == Renew:
		r.until = p.now + lock
	case ackType.final() && !(p.bug == forgetsAccepts && p.random.IntN(5) == 0):
		r.finished = true
	default:
		p.free(r)
	}
}

// free ends a delivery, and the last one buries the record.
func (p *play) free(r *record) {
	r.holder, r.durable = "", r.count
	if r.count >= limit && p.bug != goesOnPastLimit || r.count > 2*limit {
		r.finished = true
		p.DeadLettered = append(p.DeadLettered, Record{"t", 0, int64(slices.Index(p.records, r))})
	}
}

func (p *play) expire() {
	for _, r := range p.records {
		if r.holder != "" && !r.finished && r.until < p.now {
			p.free(r)
		}
	}
}

func (p *play) die(consumer string) {
	for _, r := range p.records {
		if r.holder == consumer && !r.finished {
			p.free(r)
		}
	}
	p.Faults = append(p.Faults, Fault{consumer, Span{p.now, p.now}})
	delete(p.ready, consumer)
	delete(p.acquired, consumer)
	p.join()
}

func (p *play) changeLeader() {
	for _, r := range p.records {
		if r.holder != "" && !r.finished {
			r.holder, r.count = "", r.durable
		}
	}
	p.Faults = append(p.Faults, Fault{"", Span{p.now, p.now}})
}

// TestAPerfectHistoryHasNoAnomalies: whatever consumers do, and whoever dies, a broker without bugs is never
// accused.
func TestAPerfectHistoryHasNoAnomalies(t *testing.T) {
	random := rand.New(rand.NewPCG(seedOf(t), 0))
	for range 1000 {
		if found := Check(perform(random, none)); len(found) > 0 {
			t.Fatalf("got %v", found)
		}
	}
}

// TestEveryPlantedBugIsFound: for each rule there is a broker that breaks it, and most histories tell.
func TestEveryPlantedBugIsFound(t *testing.T) {
	random := rand.New(rand.NewPCG(seedOf(t), 1))
	rules := map[Kind]bool{}
	for bug, want := range planted {
		found := 0
		for range 100 {
			if slices.ContainsFunc(Check(perform(random, bug)), func(a Anomaly) bool { return a.Kind == want }) {
				found++
			}
		}
		t.Logf("%s: in %d of 100 histories", want, found)
		if found < 30 {
			t.Errorf("bug %d: it was %s in %d of 100 histories only", bug, want, found)
		}
		rules[want] = true
	}
	for _, kind := range []Kind{Lost, Shared, Miscounted, Returned, Overtaken} {
		if !rules[kind] {
			t.Errorf("nothing plants %s", kind)
		}
	}
}
