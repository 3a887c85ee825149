package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

const apiKey = "the-key-of-these-tests"

// keptLast is the default of remote.backup_keep_last.
const keptLast = 12

// cluster is a cluster in memory with its bucket in a folder. It writes backups on request only.
// Backups and restores give up on what does not answer within seconds, so most tests run inside testing/synctest.
type cluster struct {
	*chroniktest.Broker
	t      *testing.T
	ctx    context.Context
	bucket string
	asked  int32 // the node that commands ask
	client *kgo.Client
	admin  *kadm.Client
}

func start(t *testing.T, bucket string, nodes int, more ...func(*config.Config)) *cluster {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	t.Cleanup(cancel)
	c := &cluster{t: t, ctx: ctx, bucket: bucket, asked: int32(nodes)}
	onDisk := chroniktest.Folder(t.TempDir()) // nodes have the bucket on the file system of their data
	c.Broker = chroniktest.Start(t, chroniktest.Nodes(nodes), onDisk, chroniktest.Configure(func(s *config.Config) {
		s.Remote.URL, s.Remote.Lag, s.Remote.BackupInterval = bucket, 20*time.Millisecond, config.Unlimited
		s.Log.RetentionCheckInterval = 50 * time.Millisecond
		s.Bind.Metrics, s.Admin.APIKey = fmt.Sprintf("node-%d:10001", s.NodeID), apiKey
		s.Access.ACLs, s.Access.SuperUsers = true, "User:ANONYMOUS"
		s.Remote.AgeKeyFile = encrypted.KeyFile()
		for _, change := range more {
			change(s)
		}
		if s.Remote.URL == "" {
			s.Remote.AgeKeyFile = ""
		}
	}))
	c.client = c.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	c.admin = kadm.NewClient(c.client)
	return c
}

// withKey sends requests to the HTTP listener of a node.
type withKey struct {
	cluster *cluster
	key     string
}

func (w withKey) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Host += ":10001"
	r.Header.Set(admin.APIKeyHeader, w.key)
	return (&http.Transport{DialContext: w.cluster.Dial, DisableKeepAlives: true}).RoundTrip(r)
}

func (c *cluster) node() *nodeapi.Client { return nodeapi.Over(withKey{c, apiKey}, c.asked) }

type command interface{ Run(*session.Session) error }

// run runs a command and returns all that it has printed. Questions go to decide.
func (c *cluster) run(one command, asJSON bool, decide func(string) error) (string, error) {
	var out bytes.Buffer
	notes := io.Writer(&out)
	if asJSON {
		notes = io.Discard
	}
	s := session.New(session.World{
		Context: c.ctx, Stdin: strings.NewReader(""), Stdout: &out, Stderr: notes, Decide: decide,
		Ask:     func() (*nodeapi.Client, error) { return c.node(), nil },
		Connect: func(...kgo.Opt) (*kgo.Client, error) { return c.client, nil },
	}, &session.Flags{JSON: asJSON})
	err := one.Run(s)
	return out.String(), err
}

func result[T any](c *cluster, one command) *T {
	c.t.Helper()
	text, err := c.run(one, true, nil)
	c.must(err)
	value := new(T)
	c.must(json.Unmarshal([]byte(text), value))
	return value
}

func (c *cluster) backup() *jobs.Written { c.t.Helper(); return result[jobs.Written](c, &Backup{}) }

func (c *cluster) restore() *jobs.Report {
	c.t.Helper()
	return result[jobs.Report](c, &Restore{From: c.bucket, Yes: true})
}

func (c *cluster) fails(one command, want string) {
	c.t.Helper()
	if _, err := c.run(one, false, nil); err == nil || !strings.Contains(err.Error(), want) {
		c.t.Fatalf("got %v, want an error with %q", err, want)
	}
}

func (c *cluster) must(errs ...error) {
	c.t.Helper()
	if err := errors.Join(errs...); err != nil {
		c.t.Fatal(err)
	}
}

// until asks again and again, for what no event tells.
func (c *cluster) until(what string, holds func() bool) {
	c.t.Helper()
	for !holds() {
		if backoff.Sleep(c.ctx, 10*time.Millisecond) != nil {
			c.t.Fatalf("waited in vain until %s", what)
		}
	}
}

const tiered, optedOut = "remote.storage.enable=true", "remote.backup.enable=false"

func (c *cluster) create(topic string, partitions int32, configs ...string) {
	c.t.Helper()
	all := map[string]*string{}
	for _, one := range configs {
		key, value, _ := strings.Cut(one, "=")
		all[key] = &value
	}
	_, err := c.admin.CreateTopic(c.ctx, partitions, -1, all, topic)
	c.must(err)
}

func (c *cluster) set(topic, key, value string) {
	c.t.Helper()
	answers, err := c.admin.AlterTopicConfigs(c.ctx, []kadm.AlterConfig{{Name: key, Value: &value}}, topic)
	c.must(err)
	c.must(answers[0].Err)
}

func (c *cluster) config(topic, key string) string {
	c.t.Helper()
	answers, err := c.admin.DescribeTopicConfigs(c.ctx, topic)
	c.must(err)
	c.must(answers[0].Err)
	for _, one := range answers[0].Configs {
		if one.Key == key {
			return one.MaybeValue()
		}
	}
	return ""
}

// write writes records whose keys and values are their offsets, and checks that they get those.
func (c *cluster) write(topic string, partition int32, from, to int64) {
	c.t.Helper()
	var records []*kgo.Record
	for offset := from; offset < to; offset++ {
		text := fmt.Append(nil, offset)
		records = append(records, &kgo.Record{Topic: topic, Partition: partition, Key: text, Value: text})
	}
	c.must(c.client.ProduceSync(c.ctx, records...).FirstErr())
	if records[0].Offset != from {
		c.t.Fatalf("%s-%d: got offset %d for a new record, want %d", topic, partition, records[0].Offset, from)
	}
}

// upload writes records and waits until they are in the bucket.
func (c *cluster) upload(topic string, partition int32, from, to int64) {
	c.t.Helper()
	c.write(topic, partition, from, to)
	c.until("records are uploaded", func() bool {
		listed, _ := c.admin.ListLatestRemoteOffsets(c.ctx, topic) // what did not answer is missing
		last, found := listed.Lookup(topic, partition)
		return found && last.Err == nil && last.Offset == to-1
	})
}

// gap is the number of offsets that a restore skips.
const gap = partition.SkippedOffsets

// skipped returns the gap of a partition whose records end at one offset, and had reached another.
func skipped(end, reached int64) jobs.Range { return jobs.Range{Start: end, End: reached + gap} }

// reads checks that a partition begins with these records.
func (c *cluster) reads(topic string, partition int32, from, to int64, gaps ...jobs.Range) {
	c.t.Helper()
	reader := c.Client(c.t, kgo.FetchMaxWait(100*time.Millisecond), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {partition: kgo.NewOffset().AtStart()}}))
	defer reader.Close()
	for next := from; next < to; {
		fetches := reader.PollRecords(c.ctx, int(min(to-next, 1000)))
		c.must(fetches.Err())
		for _, one := range fetches.Records() {
			if one.Offset != next || string(one.Value) != fmt.Sprint(next) {
				c.t.Fatalf("%s-%d: got %q at %d, want record %d", topic, partition, one.Value, one.Offset, next)
			}
			if next++; len(gaps) > 0 && next == gaps[0].Start {
				next, gaps = gaps[0].End, gaps[1:]
			}
		}
	}
}

func (c *cluster) commit(group, topic string, partition int32, at int64) {
	c.t.Helper()
	var offsets kadm.Offsets
	offsets.Add(kadm.Offset{Topic: topic, Partition: partition, At: at, LeaderEpoch: -1, Metadata: "of " + group})
	c.must(c.admin.CommitAllOffsets(c.ctx, group, offsets))
}

func (c *cluster) isAt(group, topic string, partition int32, want int64) {
	c.t.Helper()
	offsets, err := c.admin.FetchOffsets(c.ctx, group)
	c.must(err)
	if got, _ := offsets.Lookup(topic, partition); got.At != want || got.Metadata != "of "+group {
		c.t.Errorf("group %s: got %+v in %s-%d, want offset %d", group, got, topic, partition, want)
	}
}

// files returns the files of the bucket whose paths have some text.
func (c *cluster) files(part string) (paths []string) {
	c.t.Helper()
	c.must(filepath.WalkDir(c.bucket, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && strings.Contains(strings.TrimPrefix(path, c.bucket), part) {
			paths = append(paths, path)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}))
	return paths
}

func (c *cluster) damage(backup string) {
	c.t.Helper()
	path := c.files("/backups/" + backup)[0]
	data, err := os.ReadFile(path)
	c.must(err)
	data[len(data)/2]++
	c.must(os.WriteFile(path, data, 0o600))
}

// has checks the offsets of a partition in a report: "5 to 20 without 20-29".
func has(t *testing.T, report *jobs.Report, topic string, partition int, want string) {
	t.Helper()
	at := slices.IndexFunc(report.Topics, func(one *jobs.Topic) bool { return one.Name == topic })
	if at < 0 || partition >= len(report.Topics[at].Partitions) {
		t.Fatalf("the report lacks %s-%d", topic, partition)
	}
	p := report.Topics[at].Partitions[partition]
	got := fmt.Sprintf("%d to %d", p.Start, p.End)
	if len(p.Missing) > 0 {
		got += " without " + ranges(p.Missing)
	}
	if got != want {
		t.Errorf("%s-%d: got %s, want %s", topic, partition, got, want)
	}
}

func says(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("got\n%s\nwant %q in it", text, part)
		}
	}
}
