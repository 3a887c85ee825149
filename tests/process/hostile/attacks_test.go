package hostile

import (
	"maps"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// bigTopic holds much to fetch.
const bigTopic = "big"

// greedyFetch asks for as much as there is.
func greedyFetch() *kmsg.FetchRequest {
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.MaxBytes, r.MaxWaitMillis, r.MinBytes = 12, 1<<30, 0, 1
	p := kmsg.NewFetchRequestTopicPartition()
	p.PartitionMaxBytes, p.CurrentLeaderEpoch = 1<<30, -1
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.Partitions = bigTopic, append(t.Partitions, p)
	r.SessionEpoch, r.Topics = -1, append(r.Topics, t)
	return r
}

// attack is what one kind of hostile client does with a connection.
type attack struct {
	begin   func(*attacker) error // may be nil; the connection counts as held after it
	act     func(*attacker)       // returns when the broker or the end of the assault has closed the connection
	pace    time.Duration         // a connection does one deed in so long
	guesses bool                  // connections are not held, but opened at a rate
}

// slowPace is how often slow readers and writers act.
const slowPace = 5 * time.Second

// Attacks by name. A crowd of ten thousand does some 1,700 actions a second: each costs the broker as much as a
// small request or more, so that more of them would be load, not malice.
const (
	silentKind  = "silent"       // says nothing
	greetedKind = "greeted"      // asks for the versions, as clients do, and says nothing more
	readerKind  = "slow readers" // asks for gigabytes and takes some bytes now and then
	writerKind  = "slow writers" // announces a large request and sends it in crumbs
	garbageKind = "garbage"      // noise, other protocols, lies about sizes, requests cut off
)

var attacks = map[string]attack{
	silentKind:  {act: (*attacker).awaitClose},
	greetedKind: {begin: (*attacker).greet, act: (*attacker).awaitClose},
	readerKind:  {begin: (*attacker).want, act: (*attacker).readSlowly, pace: slowPace},
	writerKind:  {begin: (*attacker).announce, act: (*attacker).writeSlowly, pace: slowPace},
	garbageKind: {act: (*attacker).sendGarbage, pace: 3 * time.Second},

	plainKind:       {act: (*attacker).guess, guesses: true},
	scramKind:       {act: (*attacker).guessScram, guesses: true},
	secureKind:      {act: (*attacker).guessSecure, guesses: true},
	secureScramKind: {act: (*attacker).guessSecureScram, guesses: true},
}

// turn waits for the next deed; false at the end of the assault. The first comes after a random part of the
// pace, so that connections opened together do not act together.
func (a *attacker) turn(first bool) bool {
	wait := a.kind.pace
	if first {
		wait = time.Duration(a.random.Int64N(int64(wait)))
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-a.assault.ctx.Done():
		return false
	}
}

// awaitClose waits until the connection is closed: unasked, the broker says nothing.
func (a *attacker) awaitClose() { _, _ = a.Read(make([]byte, 1)) }

func (a *attacker) greet() error {
	_, err := a.Ask(kmsg.NewPtrApiVersionsRequest())
	_ = a.SetReadDeadline(time.Time{}) // Ask has set one
	return err
}

// want asks for more than the socket's buffers hold, several times.
func (a *attacker) want() error {
	request := a.Frame(greedyFetch())
	for range 8 {
		if _, err := a.Write(request); err != nil {
			return err
		}
	}
	return nil
}

// readSlowly takes little of what was asked for.
func (a *attacker) readSlowly() {
	some := make([]byte, 4096)
	for first := true; a.turn(first); first = false {
		if _, err := a.Read(some); err != nil {
			return
		}
		a.countAction()
	}
}

// crumb is what a slow writer sends at a time.
const crumb = 100

// largeProduce is shared by all slow writers, who only read it.
var largeProduce = new(clients.Socket).Frame(clients.ProduceOf(clients.SteadyTopic, clients.BatchOf(500_000)))

// announce begins a large request.
func (a *attacker) announce() error {
	_, err := a.Write(largeProduce[:crumb])
	return err
}

// writeSlowly sends the rest of it in crumbs, but never the last byte: nothing of it may be appended.
func (a *attacker) writeSlowly() {
	rest := largeProduce[crumb : len(largeProduce)-1]
	for first := true; a.turn(first) && len(rest) > 0; first = false {
		size := min(crumb, len(rest))
		if _, err := a.Write(rest[:size]); err != nil {
			return
		}
		rest = rest[size:]
		a.countAction()
	}
}

// sendGarbage sends what is no request, and goes on while the broker bears it.
func (a *attacker) sendGarbage() {
	for first := true; a.turn(first); first = false {
		if _, err := a.Write(a.nonsense()); err != nil {
			return
		}
		a.countAction()
		_ = a.SetReadDeadline(time.Now().Add(a.kind.pace / 10))
		for {
			if _, err := a.Read(make([]byte, 4096)); os.IsTimeout(err) {
				break
			} else if err != nil {
				return
			}
		}
	}
}

// nonsense returns one of many sorts.
func (a *attacker) nonsense() []byte {
	switch a.random.IntN(4) {
	case 0:
		return noise(a.random)
	case 1:
		names := slices.Sorted(maps.Keys(greetings))
		return greetings[names[a.random.IntN(len(names))]]
	case 2:
		broken := clients.BatchOf(4000)
		broken[17] ^= 1 // of its CRC: what is sent next may complete the request, which must not be valid
		whole := a.Frame(clients.ProduceOf(clients.SteadyTopic, broken))
		return whole[:a.random.IntN(len(whole))]
	}
	list := lies(a.Frame(filled(int16(kmsg.Metadata), 9)))
	return list[a.random.IntN(len(list))]
}
