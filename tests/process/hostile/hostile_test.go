package hostile

import (
	"encoding/binary"
	"flag"
	"math/rand/v2"
	"runtime/metrics"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

var seedFlag = flag.Uint64("seed", 0, "seed of the random bytes; 0: a new one")

func newRandom(t *testing.T) *rand.Rand {
	seed := *seedFlag
	if seed == 0 {
		seed = rand.Uint64()
	}
	t.Logf("seed %d", seed)
	return rand.New(rand.NewPCG(seed, 1))
}

// moment is how long a test in virtual time waits for an outcome. Whatever the broker does without waiting for a
// timer is done by then, on any machine.
const moment = 8 * time.Millisecond

// inVirtualTime runs an attack on a broker beside the normal client, which must get all of its records back.
// Afterwards nothing of the attack may be left in the broker.
func inVirtualTime(t *testing.T, attack func(*testing.T, *victim, *clients.Steady)) {
	synctest.Test(t, func(t *testing.T) {
		v := startVirtual(t)
		client := v.startSteady()
		attack(t, v, client)
		client.Check()
		v.awaitQuiet()
	})
}

// hit sends bytes on a new connection and returns the outcome.
func (v *victim) hit(data []byte) (clients.Outcome, []byte) {
	s := v.dial()
	defer s.Close()
	return s.Send(data, moment)
}

func TestNonsenseClosesOnlyItsConnection(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *victim, client *clients.Steady) {
		random := newRandom(t)
		for name, greeting := range greetings {
			if outcome, reply := v.hit(greeting); outcome != clients.Closed {
				t.Errorf("%s: got outcome %d and %x, want a closed connection", name, outcome, reply)
			}
		}
		for range 200 {
			if outcome, reply := v.hit(noise(random)); outcome == clients.Replied {
				t.Errorf("noise was answered with %x", reply)
			}
		}
		checkNeverWaited(t, client)
	})
}

// sample returns at most count elements, evenly spread over the list.
func sample[T any](list []T, count int) []T {
	var some []T
	for i := 0; i < len(list); i += 1 + len(list)/count {
		some = append(some, list[i])
	}
	return some
}

// allocated returns how many bytes this process has allocated since it started.
func allocated() uint64 {
	total := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(total)
	return total[0].Value.Uint64()
}

// TestLiesAboutCountsOfEveryAPI changes every place of every request that is served. A broker that believes a false
// count allocates gigabytes for that one request.
func TestLiesAboutCountsOfEveryAPI(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *victim, _ *clients.Steady) {
		before, most := memoryInUse(), uint64(0)
		outcomes, s := map[clients.Outcome]int{}, v.dial()
		for _, api := range protocol.Versions() {
			for _, version := range []int16{api.Min, (api.Min + api.Max) / 2, api.Max} {
				list := lies(new(clients.Socket).Frame(filled(api.Key, version)))
				if testing.Short() {
					list = sample(list, 40)
				}
				for _, lie := range list {
					begun := allocated()
					outcome, _ := s.Send(lie, moment) // A fetch may wait for longer, and some requests want no reply.
					most = max(most, allocated()-begun)
					outcomes[outcome]++
					if outcome != clients.Replied {
						_ = s.Close()
						s = v.dial()
					}
				}
			}
		}
		_ = s.Close()
		grown := memoryInUse() - before
		t.Logf("%d replies, %d closed, %d silent; one request allocated at most %d KiB; memory grew by %d MiB",
			outcomes[clients.Replied], outcomes[clients.Closed], outcomes[clients.Silent], most>>10, grown>>20)
		if most > requestMemory || grown > 2*requestMemory {
			t.Errorf("one request allocated %d bytes and memory grew by %d: a count was believed", most, grown)
		}
	})
}

func TestUnknownKeysAndVersions(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *victim, client *clients.Steady) {
		for _, c := range []struct{ key, version int16 }{
			{-1, 0}, {4, 0}, {59, 0}, {999, 1}, {32767, 0}, {0, -1}, {0, 2}, {0, 14}, {1, 3}, {3, 14}, {19, 1}, {60, 77},
		} {
			frame := []byte{0, 0, 0, 0}
			frame = binary.BigEndian.AppendUint16(frame, uint16(c.key))
			frame = binary.BigEndian.AppendUint16(frame, uint16(c.version))
			frame = append(frame, 0, 0, 0, 1, 0xff, 0xff, 0, 0, 0, 0)
			binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
			if outcome, reply := v.hit(frame); outcome != clients.Closed {
				t.Errorf("key %d version %d: got outcome %d and %x, want a closed connection", c.key, c.version, outcome, reply)
			}
		}
		outcome, reply := v.hit([]byte{0, 0, 0, 10, 0, 18, 0, 99, 0, 0, 0, 7, 0xff, 0xff})
		if outcome != clients.Replied || binary.BigEndian.Uint32(reply) != 7 || reply[5] != byte(protocol.UnsupportedVersion) {
			t.Errorf("ApiVersions 99: got outcome %d and %x, want UNSUPPORTED_VERSION in version 0", outcome, reply)
		}
		checkNeverWaited(t, client)
	})
}

// TestBadBatchesAreRefusedWithTheirCode sends them to the topic of the normal client, which would read a record that
// it has not written if one of them were appended.
func TestBadBatchesAreRefusedWithTheirCode(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *victim, client *clients.Steady) {
		good := clients.BatchOf(1000)
		change := func(at int, to byte) []byte {
			b := slices.Clone(good)
			b[at] = to
			return b
		}
		s := v.dial()
		defer s.Close()
		for name, c := range map[string]struct {
			records []byte
			code    protocol.Code
		}{
			"CRC":           {change(len(good)-1, 1), protocol.CorruptMessage},
			"flipped CRC":   {change(17, good[17]^1), protocol.CorruptMessage},
			"cut off":       {good[:len(good)-10], protocol.InvalidRecord},
			"only a header": {good[:40], protocol.InvalidRecord},
			"magic 1":       {change(16, 1), protocol.InvalidRecord},
			"magic 0":       {change(16, 0), protocol.InvalidRecord},
			"magic 9":       {change(16, 9), protocol.CorruptMessage},
			"nothing":       {[]byte{}, protocol.InvalidRecord},
			"two batches":   {slices.Concat(good, good), protocol.InvalidRecord},
			"too large":     {clients.BatchOf(2 << 20), protocol.MessageTooLarge},
		} {
			response, err := s.Ask(clients.ProduceOf(clients.SteadyTopic, c.records))
			must(t, err)
			if got := protocol.Code(response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode); got != c.code {
				t.Errorf("%s: got %v, want %v", name, got, c.code)
			}
		}
		checkNeverWaited(t, client)
	})
}

// TestMemoryStaysWithinTheBudget has far more bytes announced and requested than the broker may hold, by senders that
// stop in the middle and by readers that never read. Those that get memory are disconnected after the stall time, and
// the others get the memory then and are disconnected in their turn.
func TestMemoryStaysWithinTheBudget(t *testing.T) {
	const longest, lookEvery = 3 * stallTime, stallTime / 6
	inVirtualTime(t, func(t *testing.T, v *victim, _ *clients.Steady) {
		v.fillBigTopic()
		format := new(clients.Socket)
		stalled := slices.Clone(format.Frame(clients.ProduceOf(clients.SteadyTopic, clients.BatchOf(7<<20)))[:600_000])
		greedy := slices.Repeat(format.Frame(greedyFetch()), 16)
		before, begun := memoryInUse(), time.Now()
		// The senders announce 420 MiB, and the readers ask for 6 GiB.
		for _, data := range append(slices.Repeat([][]byte{stalled}, 60), slices.Repeat([][]byte{greedy}, 100)...) {
			s := v.dial()
			defer s.Close()
			go func() { _, _ = s.Write(data) }() // The write fails when the broker disconnects.
		}
		var grown int64
		var held int
		for synctest.Wait(); v.connections() > steadyConnections; time.Sleep(lookEvery) {
			if time.Since(begun) > longest {
				t.Fatalf("%d connections are left after %v", v.connections(), longest)
			}
			grown, held = max(grown, memoryInUse()-before), max(held, v.requestMemory())
		}
		t.Logf("in %v requests held at most %d of %d MiB, and memory grew by at most %d MiB", time.Since(begun),
			held>>20, requestMemory>>20, grown>>20)
		if held < requestMemory/2 || held > requestMemory || grown > 3*requestMemory {
			t.Errorf("requests held %d bytes of %d, and memory grew by %d", held, requestMemory, grown)
		}
	})
}
