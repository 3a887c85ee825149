package chaos

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/chaos/ledger"
)

const (
	// watchTime is how long a run waits for duplicates from a program whose offsets do not show its progress.
	watchTime = 10 * time.Second
	// lastWorkTime lets a producer go on after the faults.
	lastWorkTime = 2 * time.Second
	// staleRecords is how many records of the feed must be missing from the result before the run.
	staleRecords = 1000
)

// comparison checks the result of one run. A record is the ledger.Entry of its key in the input and its id.
type comparison struct {
	*run
	outcome *outcome
	topic   *topicReader      // is nil without --expect
	keys    map[string]string // has the key of each id that was sent
}

// prepare resets the program's state. The records of an earlier run in it would hide a loss in this one.
func (c *comparison) prepare() (err error) {
	if err := c.runHook("--reset", c.Reset); err != nil || c.Result == "" {
		return err
	}
	var first []record
	for next, found := c.at(0); found && len(first) < staleRecords; next, found = c.at(len(first)) {
		first = append(first, next)
	}
	sent := c.sentEntries(first)
	if got, err := c.readResult(); err == nil && ledger.Overlap(sent, got) { // Its table may not exist yet.
		return errors.New("the command of --result prints records of the feed before the program has started; " +
			"delete them with --reset, or keep the program's state in $CHAOS_DIR")
	}
	return nil
}

func (c *comparison) close() {
	if c.topic != nil {
		c.topic.client.Close()
	}
}

func (c *comparison) sentEntries(records []record) (sent []ledger.Entry) {
	c.keys = map[string]string{}
	for _, r := range records {
		id := c.sentID.of(r)
		if _, found := c.keys[id]; !found {
			c.keys[id] = string(r.key)
		}
		sent = append(sent, ledger.Entry{Key: c.keys[id], Value: id})
	}
	return sent
}

func (c *comparison) readRecords() (_ []record, err error) {
	if c.Expect == "" {
		return c.readHook("--result", c.Result)
	}
	if c.topic == nil {
		if c.topic, err = c.newTopicReader(); err != nil {
			c.topic = nil
			return nil, err
		}
	}
	return c.topic.read(c.ctx)
}

func (c *comparison) readResult() (got []ledger.Entry, err error) {
	records, err := c.readRecords()
	for _, r := range records {
		id := c.resultID.of(r)
		got = append(got, ledger.Entry{Key: c.keys[id], Value: id})
	}
	return got, err
}

// compare waits for the program, stops it, and returns what is wrong with its result.
func (c *comparison) compare() (problem, err error) {
	awaitProgram := c.awaitConsumer
	if c.Sent != "" {
		awaitProgram = c.awaitProducer
	}
	sent, err := awaitProgram()
	if err != nil {
		return nil, err
	}
	if c.outcome.Sent = len(sent); c.Expect != "" || c.Result != "" {
		got, err := c.readResult()
		if err != nil {
			return nil, err
		}
		c.outcome.Received = new(len(got))
		if problem = c.check(sent, got); errors.Is(problem, ledger.ErrNothingSent) {
			return nil, errors.New("the command of --sent prints no record, so the run proves nothing")
		}
	}
	err = c.runCheck()
	if _, hasFailed := errors.AsType[*exec.ExitError](err); hasFailed {
		return errors.Join(problem, err), nil
	}
	return problem, err
}

func (c *comparison) awaitConsumer() (sent []ledger.Entry, err error) {
	if err := c.endFeed(); err != nil {
		return nil, err
	}
	sent = c.sentEntries(c.feed.records)
	if c.Expect == "" && c.Result == "" {
		c.awaitCommits()
		err = backoff.Sleep(c.ctx, c.Linger)
	} else {
		wait := ledger.Wait{Patience: c.Patience, Pause: burstPause, IsCaughtUp: c.isCaughtUp, Linger: c.Linger}
		if c.ExactlyOnce || c.AtMostOnce {
			wait.Watch = watchTime
		}
		var got []ledger.Entry
		_, _, err = wait.Until(c.ctx, func() ([]ledger.Entry, []ledger.Entry, error) {
			if latest, err := c.readResult(); err == nil { // The program may have locked its database.
				got = latest
			}
			return sent, got, nil
		})
	}
	if err != nil {
		return nil, err
	}
	c.stopProgram()
	return sent, c.awaitTransactions()
}

// awaitProducer takes the keys from the topic, because the lines of --sent have none.
func (c *comparison) awaitProducer() ([]ledger.Entry, error) {
	if err := backoff.Sleep(c.ctx, lastWorkTime); err != nil {
		return nil, err
	}
	c.stopProgram()
	if err := c.awaitTransactions(); err != nil {
		return nil, err
	}
	confirmed, err := c.readHook("--sent", c.Sent)
	if err != nil {
		return nil, err
	}
	stored, err := c.readRecords()
	keys := map[string][]byte{}
	for _, r := range stored {
		keys[c.resultID.of(r)] = r.key
	}
	for i, r := range confirmed {
		confirmed[i].key = keys[c.sentID.of(r)]
	}
	return c.sentEntries(confirmed), err
}

func (c *comparison) check(sent, got []ledger.Entry) error {
	var rules []ledger.Rule
	if !c.AtMostOnce {
		rules = append(rules, ledger.NoneLost)
	}
	if c.AtMostOnce || c.ExactlyOnce {
		rules = append(rules, ledger.NoneDoubled)
	}
	if c.Ordered {
		rules = append(rules, ledger.HasKeys, ledger.OrderByKey)
	}
	problem := ledger.Check(sent, got, rules...)
	if errors.Is(problem, ledger.ErrNothingArrived) && len(got) > 0 {
		return fmt.Errorf("%w. The first that was sent has the id %.80q, and the first of the result %.80q; "+
			"--id and --result-id say where the id is", problem, sent[0].Value, got[0].Value)
	}
	if errors.Is(problem, ledger.ErrNothingArrived) && c.Expect != "" {
		return fmt.Errorf("%w in the topic %q; the timeline has the program's output", problem, c.Expect)
	}
	if violation, found := errors.AsType[*ledger.Violation](problem); found && c.Feed != "" {
		if at := slices.Index(sent, violation.First); at >= 0 {
			c.outcome.wrongAt = c.feed.seconds[at]
		}
	}
	return problem
}

// runCheck gives the command of --check a file with the values of the feed.
func (c *comparison) runCheck() error {
	if c.Check == "" {
		return nil
	}
	var lines []byte
	for _, r := range c.feed.records {
		lines = append(append(lines, r.value...), '\n')
	}
	path := filepath.Join(c.cluster.Scope.Dir, "feed.txt")
	if err := os.WriteFile(path, lines, 0o600); err != nil {
		return err
	}
	return c.runHook("--check", c.Check, "CHAOS_FEED="+path)
}
