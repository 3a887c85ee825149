package quota

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/idle"
)

// The throttled producer and consumer of the benchmark run as a process of their own, which is this test binary
// started once more. So their garbage is not collected in the process that measures the neighbour. The process runs
// only when no other wants to, since real clients would have processors of their own.
const (
	heldAt = "CHRONIK_HELD_AT" // in the environment: the address of the node

	// filled is how many records there are to read; the consumer begins again at the end.
	filled = (32 << 20) / recordBytes
)

func TestMain(m *testing.M) {
	address := os.Getenv(heldAt)
	if address == "" {
		os.Exit(m.Run())
	}
	if err := beHeld(address, os.Stdin, os.Stdout); err != nil {
		fail(err)
	}
}

// fail ends the process of the clients, which fails the benchmark.
func fail(err error) {
	fmt.Fprintln(os.Stderr, "throttled clients:", err)
	os.Exit(1)
}

// Words that the process gets on its standard input. It answers each with a line of what was done so far.
const (
	workWord  = "work"
	restWord  = "rest"
	countWord = "count"
)

// done is what the clients have written and read, in bytes.
type done struct{ Written, Read int64 }

// clients are those of the process, as the test sees it.
type clients struct {
	t   testing.TB
	in  io.Writer
	out *json.Decoder
}

// startClients starts the process. The clients rest until they are told to work.
func startClients(t testing.TB, address string) *clients {
	t.Helper()
	program, err := os.Executable()
	must(t, err)
	command := exec.Command(program)
	command.Env, command.Stderr = append(os.Environ(), heldAt+"="+address), os.Stderr
	stdin, err := command.StdinPipe()
	must(t, err)
	stdout, err := command.StdoutPipe()
	must(t, err)
	must(t, command.Start())
	t.Cleanup(func() {
		_ = stdin.Close() // it ends by that, and also when the test is killed
		if err := command.Wait(); err != nil {
			t.Errorf("the clients that are held: %v", err)
		}
	})
	return &clients{t: t, in: stdin, out: json.NewDecoder(stdout)}
}

// tell gives an order and returns what was done before it.
func (c *clients) tell(word string) (d done) {
	c.t.Helper()
	_, err := fmt.Fprintln(c.in, word)
	must(c.t, err)
	must(c.t, c.out.Decode(&d))
	return d
}

// useCredit lets the clients work, and returns when they have used up what they could save while they rested. Who
// works all the time never has that.
func (c *clients) useCredit() {
	c.t.Helper()
	const longest = 5 * time.Second
	first, begun := c.tell(workWord), time.Now()
	for time.Since(begun) < longest {
		time.Sleep(credit / 20)
		now := c.tell(countWord)
		allowed := int64(*rate * (credit + time.Since(begun)).Seconds() * 0.95)
		if now.Written-first.Written >= allowed && now.Read-first.Read >= allowed {
			return
		}
	}
}

// beHeld is the life of the process.
func beHeld(address string, orders io.Reader, answers io.Writer) error {
	if err := idle.Become(); err != nil {
		return err
	}
	ctx := context.Background() // The clients end with the process.
	// The producer buffers little, so that what is counted is what has just been sent.
	options := append(smallBatches(), kgo.SeedBrokers(address), kgo.ClientID(held), kgo.MaxBufferedBytes(1<<20))
	writer, err := newLoad(options...)
	if err != nil {
		return err
	}
	from := map[string]map[int32]kgo.Offset{"read": {0: kgo.NewOffset().AtStart()}}
	reader, err := newLoad(append(options, kgo.ConsumePartitions(from))...)
	if err != nil {
		return err
	}
	go writer.write(ctx)
	go reader.read(ctx)
	out := json.NewEncoder(answers)
	for words := bufio.NewScanner(orders); words.Scan(); {
		if word := words.Text(); word != countWord {
			writer.paused.Store(word == restWord)
			reader.paused.Store(word == restWord)
		}
		if err := out.Encode(done{Written: writer.bytes.Load(), Read: reader.bytes.Load()}); err != nil {
			return err
		}
	}
	return nil
}

// restTime is how often a client that rests looks whether it is to work again.
const restTime = 10 * time.Millisecond

// load is a client that writes or reads as fast as it may.
type load struct {
	client *kgo.Client
	bytes  atomic.Int64
	paused atomic.Bool
}

func newLoad(options ...kgo.Opt) (*load, error) {
	client, err := kgo.NewClient(options...)
	l := &load{client: client}
	l.paused.Store(true)
	return l, err
}

func (l *load) write(ctx context.Context) {
	value := make([]byte, recordBytes)
	for ctx.Err() == nil {
		if l.paused.Load() {
			time.Sleep(restTime)
			continue
		}
		l.client.Produce(ctx, &kgo.Record{Topic: "written", Value: value}, func(_ *kgo.Record, err error) {
			if err != nil {
				fail(err)
			}
			l.bytes.Add(recordBytes)
		})
	}
}

func (l *load) read(ctx context.Context) {
	for ctx.Err() == nil {
		if l.paused.Load() {
			time.Sleep(restTime)
			continue
		}
		fetches := l.client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			fail(err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			l.bytes.Add(int64(len(r.Value)))
			if r.Offset+1 == filled {
				first := map[int32]kgo.EpochOffset{0: {Epoch: -1}}
				l.client.SetOffsets(map[string]map[int32]kgo.EpochOffset{"read": first})
			}
		})
	}
}
