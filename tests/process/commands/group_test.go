package commands

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// clientOf returns a client of the shared node, which may do everything.
func clientOf(t testing.TB, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(open), kgo.MetadataMinAge(100 * time.Millisecond), kgo.UnknownTopicRetries(-1),
		kgo.RequestTimeoutOverhead(node.Deadline),
	}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// makeTopic makes a topic with so many records in each partition; record i was written i minutes after began.
func makeTopic(t testing.TB, topic string, partitions int32, records int, began time.Time) {
	t.Helper()
	client := clientOf(t, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(1<<10))
	admin := kadm.NewClient(client)
	if _, err := admin.CreateTopic(bounded(t), partitions, 1, nil, topic); err != nil {
		t.Fatal(err)
	}
	for partition := range partitions {
		for i := range records {
			record := &kgo.Record{
				Topic: topic, Partition: partition, Value: fmt.Append(nil, i),
				Timestamp: began.Add(time.Duration(i) * time.Minute),
			}
			if err := client.ProduceSync(bounded(t), record).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// commit gives a group positions in the partitions of a topic.
func commit(t testing.TB, group, topic string, positions ...int64) {
	t.Helper()
	offsets := make(kadm.Offsets)
	for partition, position := range positions {
		offsets.Add(kadm.Offset{Topic: topic, Partition: int32(partition), At: position, LeaderEpoch: -1})
	}
	if err := kadm.NewClient(clientOf(t)).CommitAllOffsets(bounded(t), group, offsets); err != nil {
		t.Fatal(err)
	}
}

// positions returns where a group is in the partitions of a topic.
func positions(t testing.TB, group, topic string, partitions int32) []int64 {
	t.Helper()
	found, err := kadm.NewClient(clientOf(t)).FetchOffsets(bounded(t), group)
	if err != nil {
		t.Fatal(err)
	}
	all := make([]int64, partitions)
	for partition := range partitions {
		one, has := found.Lookup(topic, partition)
		if all[partition] = one.At; !has {
			all[partition] = -1
		}
	}
	return all
}

// join makes a member of a group and waits until it has read something.
func join(t testing.TB, group, topic string, next bool) {
	t.Helper()
	options := []kgo.Opt{
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.ClientID("client of " + group),
		kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
	}
	if next {
		options = append(options, kgo.ServerSideBalancer())
	}
	awaitRecords(t, clientOf(t, options...))
}

// awaitRecords polls until a consumer has read something.
func awaitRecords(t testing.TB, client *kgo.Client) {
	t.Helper()
	for ctx, read := bounded(t), 0; read == 0; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatal(err)
		}
		read = fetches.NumRecords()
	}
}

// groupShown is what group show --json prints about one.
type groupShown struct {
	Name    string   `json:"name"`
	Type    string   `json:"type"`
	State   string   `json:"state"`
	Lag     *int64   `json:"lag"`
	Behind  *float64 `json:"lag_seconds"`
	Members []struct {
		Client     string             `json:"client"`
		Host       string             `json:"host"`
		Partitions map[string][]int32 `json:"partitions"`
	} `json:"members"`
	Partitions []struct {
		Partition int32    `json:"partition"`
		Position  *int64   `json:"position"`
		Lag       *int64   `json:"lag"`
		Behind    *float64 `json:"lag_seconds"`
	} `json:"partitions"`
}

// The lag of a group is told in records, and in seconds by the time of the oldest record that it has not read.
func TestGroupsAreListedWithTheirLag(t *testing.T) {
	t.Parallel()
	begun := time.Now()
	makeTopic(t, "lag", 2, 10, begun.Add(-time.Hour))
	commit(t, "lag-some", "lag", 10, 5)
	commit(t, "lag-none", "lag", 10, 10)
	var groups []groupShown
	chronik(t, "group", "show", "lag-*", "--json").decodes(t, &groups)
	if len(groups) != 2 || groups[0].Name != "lag-none" || *groups[0].Lag != 0 || *groups[0].Behind != 0 {
		t.Fatalf("got %+v, want a group that has read everything first", groups)
	}
	one := groups[1]
	const want = 55 * 60 // record 5 was written 55 minutes ago
	if one.State != "Empty" || one.Type != "classic" || *one.Lag != 5 || *one.Behind < want || *one.Behind > want+time.Since(begun).Seconds()+1 {
		t.Errorf("got %+v with lag %d, %f s", one, *one.Lag, *one.Behind)
	}
	list := chronik(t, "group", "list", "lag-*").succeeds(t)
	_, age, _ := strings.Cut(list, "lag-some  classic  Empty        0       1    5 ")
	var minutes float64
	if _, err := fmt.Sscanf(age, "%fm", &minutes); err != nil || !strings.Contains(list, "GROUP") ||
		minutes < 55 || minutes > 55+time.Since(begun).Minutes()+0.1 {
		t.Errorf("got\n%s", list)
	}
}

// Members are shown with their client, host and partitions, in groups of both protocols.
func TestMembersOfGroupsAreShown(t *testing.T) {
	t.Parallel()
	makeTopic(t, "members", 3, 1, time.Now())
	join(t, "members-old", "members", false)
	join(t, "members-new", "members", true)
	var groups []groupShown
	chronik(t, "group", "show", "members-old", "members-new", "--json").decodes(t, &groups)
	for i, kind := range []string{"consumer", "classic"} {
		one := groups[i]
		if one.Type != kind || one.State != "Stable" || len(one.Members) != 1 ||
			one.Members[0].Client != "client of "+one.Name || one.Members[0].Host != "127.0.0.1" ||
			len(one.Members[0].Partitions["members"]) != 3 || len(one.Partitions) != 3 || one.Partitions[0].Position != nil ||
			one.Lag == nil || *one.Lag != 3 {
			t.Errorf("got %+v, want a group of type %s", one, kind)
		}
	}
	shown := chronik(t, "group", "show", "members-new").atTerminal(t, 60)
	if status, text := shown.ends(); status != 0 || !strings.Contains(text, "members 0-2") {
		t.Errorf("got %d, %s", status, text)
	}
	for _, change := range [][]string{
		{"seek", "members-new", "--to", "end", "--yes"}, {"delete", "members-old", "--yes"},
	} {
		chronik(t, append([]string{"group"}, change...)...).fails(t, 1, "has 1 member (client of members-", "when they have stopped")
	}
}

// Each way to say where a group goes leads there, and is shown before it is done.
func TestGroupsAreMoved(t *testing.T) {
	t.Parallel()
	began := time.Now().Add(-time.Hour).Truncate(time.Second)
	makeTopic(t, "moved", 2, 10, began)
	commit(t, "moved-like", "moved", 3)
	for _, one := range []struct {
		to   []string
		want [2]int64
	}{
		{[]string{"--to", "start"}, [2]int64{0, 0}},
		{[]string{"--to", "end"}, [2]int64{10, 10}},
		{[]string{"--to", "7"}, [2]int64{7, 7}},
		{[]string{"--to", "99"}, [2]int64{10, 10}},
		{[]string{"--to", "+2"}, [2]int64{6, 8}},
		{[]string{"--to", "-5"}, [2]int64{0, 1}},
		{[]string{"--to", began.Add(150 * time.Second).Format("2006-01-02T15:04:05")}, [2]int64{3, 3}},
		{[]string{"--to", fmt.Sprint(began.Add(150 * time.Second).UnixMilli())}, [2]int64{3, 3}},
		{[]string{"--to", "0s"}, [2]int64{10, 10}},
		{[]string{"--like", "moved-like"}, [2]int64{3, 6}},
		{[]string{"--to", "end", "--topic", "moved:1"}, [2]int64{4, 10}},
		{[]string{"--to", "end", "-t", "mov*:0-0"}, [2]int64{10, 6}},
	} {
		commit(t, "moved", "moved", 4, 6)
		arguments := append([]string{"group", "seek", "moved"}, one.to...)
		chronik(t, arguments...).fails(t, 2, "nothing was changed", "--yes")
		if got := positions(t, "moved", "moved", 2); got[0] != 4 || got[1] != 6 {
			t.Fatalf("%q has moved the group to %v without --yes", one.to, got)
		}
		shown := chronik(t, append(arguments, "--yes")...).succeeds(t)
		if got := positions(t, "moved", "moved", 2); [2]int64(got) != one.want {
			t.Errorf("%q: got %v, want %v\n%s", one.to, got, one.want, shown)
		}
	}
	commit(t, "moved", "moved", 4, 6)
	want := "TOPIC  PARTITION  NOW  THEN     RECORDS\nmoved          0    4     5   1 skipped\nmoved          1    6     5  1 repeated\n"
	if got := chronik(t, "group", "seek", "moved", "--to", "5", "--yes").succeeds(t); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	asked := chronik(t, "group", "seek", "moved", "--to", "start").atTerminal(t, 80)
	asked.sees("Reset the offsets of group moved?")
	asked.types("y\r")
	if status, _ := asked.ends(); status != 0 || positions(t, "moved", "moved", 2)[0] != 0 {
		t.Errorf("a yes at the terminal did not move the group (status %d)", status)
	}
}

// What cannot be done is refused with a sentence, and a new group can be given a place.
func TestSeekRefusesWhatCannotBe(t *testing.T) {
	t.Parallel()
	makeTopic(t, "refused", 1, 1, time.Now())
	seek := func(arguments ...string) *call {
		return chronik(t, append([]string{"group", "seek", "refused"}, arguments...)...)
	}
	seek("--to", "end").fails(t, 1, "there is no group refused")
	seek("--to", "end", "--topic", "nowhere").fails(t, 1, "topic nowhere")
	seek("--to", "end", "--topic", "refused:5").fails(t, 1, "has no partition 5")
	seek("--to", "end", "--topic", "refused:x").fails(t, 2, "is no partition")
	seek("--to", "then").fails(t, 2, "is no place")
	seek("--to", "end", "--like", "x").fails(t, 2, "--to", "--like")
	seek().fails(t, 2, "--to")
	seek("--like", "nobody", "--yes").fails(t, 1, "there is no group")
	seek("--to", "end", "--topic", "refused", "--yes").succeeds(t)
	if got := positions(t, "refused", "refused", 1); got[0] != 1 {
		t.Errorf("got %v", got)
	}
	seek("--like", "nobody", "--yes").fails(t, 1, "group nobody has no positions")
}

// Deleting says what is forgotten; names of any kind are text to a terminal.
func TestGroupsAreDeleted(t *testing.T) {
	t.Parallel()
	makeTopic(t, "deleted", 1, 2, time.Now())
	names := []string{"deleted größe 尺寸", "deleted \x1b[2J\nx"}
	for _, name := range names {
		commit(t, name, "deleted", 1)
	}
	list := chronik(t, "group", "list", "deleted*").succeeds(t)
	if !strings.Contains(list, names[0]) || !strings.Contains(list, `deleted \x1b[2J\nx`) {
		t.Errorf("got %q", list)
	}
	chronik(t, "group", "delete", "deleted*").fails(t, 2, "nothing was changed")
	if got := chronik(t, "group", "delete", "deleted*", "--yes").succeeds(t); !strings.Contains(got, "POSITIONS") {
		t.Errorf("got %q", got)
	}
	chronik(t, "group", "delete", "deleted*", "--yes").fails(t, 1, "there is no group deleted*")
}

// Who lacks a permission sees only what is allowed, and learns what is missing.
func TestGroupsNeedPermissions(t *testing.T) {
	t.Parallel()
	makeTopic(t, "guarded", 1, 3, time.Now())
	commit(t, "guarded", "guarded", 1)
	makeUser(t, "group-guest", "secret")
	guest := func(arguments ...string) *call {
		return chronik(t, append([]string{"group"}, arguments...)...).as("group-guest", "secret")
	}
	if list := guest("list").succeeds(t); strings.Contains(list, "guarded") {
		t.Errorf("a stranger sees\n%s", list)
	}
	guest("show", "guarded").fails(t, 1, "GROUP_AUTHORIZATION_FAILED", "acl --help")
	guest("delete", "guarded", "--yes").fails(t, 1, "GROUP_AUTHORIZATION_FAILED")
	allow(t, "group-guest", kadm.NewACLs().Groups("guarded").Topics("guarded").Operations(kadm.OpDescribe))
	got := guest("show", "guarded").run(t)
	if got.status != 0 || !strings.Contains(got.out, "2 records behind") || !strings.Contains(got.errors, "right to read") {
		t.Errorf("without the right to read: got %+v", got)
	}
	guest("seek", "guarded", "--to", "end", "--yes").fails(t, 1, "AUTHORIZATION_FAILED")
}

// makeUser makes somebody who may log in and do nothing else.
func makeUser(t testing.TB, name, secret string) {
	t.Helper()
	for _, mechanism := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} {
		answers, err := kadm.NewClient(clientOf(t)).AlterUserSCRAMs(bounded(t), nil, []kadm.UpsertSCRAM{{
			User: name, Mechanism: mechanism, Iterations: 4096, Password: secret,
		}})
		if err == nil {
			err = answers.Error()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// allow gives a user permissions.
func allow(t testing.TB, user string, permissions *kadm.ACLBuilder) {
	t.Helper()
	made, err := kadm.NewClient(clientOf(t)).CreateACLs(bounded(t),
		permissions.Allow("User:"+user).ResourcePatternType(kadm.ACLPatternLiteral))
	if err == nil {
		for _, one := range made {
			if one.Err != nil {
				err = one.Err
			}
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}
