package streams

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/grouptest"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// TestScripts plays the scripts in testdata: a command is a call, and below it is what it brings about: the
// answer, the records, the state of the group.
//
//	group [max=N] [standbys=N] [warmups=N] [delay=3s] [interval=1s] [tags=a,b]    a new group, or other rules
//	topic NAME N                                        a topic has N partitions, 0: it is gone
//	hb ID EPOCH [owned=0:0,1/1:0/] [process=] [instance=] [v=1] [timeout=10s] [tags=a:x,b:y]
//	   [endpoint=] [seen=N] [app=NAME] [topology=EPOCH] [at=0:5] [end=0:9] [shutdown]
//	commit ID EPOCH [on=a:0] [v=9]
//	fetch ID EPOCH
//	at TIME                                             time passes
//	fail                                                what the last call wrote is not committed
//	restore                                             the group is read from the log
//	remove
//
// Tasks are shown as subtopology:partitions, active ones / standby ones / warm-up ones.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		p := &player{t: t, now: time.Unix(1000, 0), topics: grouptest.NewCluster(), log: grouptest.Log{}}
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
			line := d.Cmd
			for _, argument := range d.CmdArgs {
				line += " " + argument.String()
			}
			return strings.Join(p.call(line), "\n")
		})
	})
}

type player struct {
	t        *testing.T
	group    *Group
	settings Settings
	now      time.Time
	topics   *grouptest.Cluster
	log      grouptest.Log
	before   grouptest.Log
}

func (p *player) call(line string) []string {
	words := strings.Fields(line)
	names, args := grouptest.Line(words[1:])
	switch words[0] {
	case "group":
		p.configure(args)
		return nil
	case "topic":
		p.topics.Set(names[0], p.number(names[1]))
		return nil
	case "restore":
		restored, err := Restore("g", p.log, &p.settings, p.now)
		if err != nil {
			p.t.Fatal(err)
		}
		p.group = restored
		return []string{p.state()}
	case "fail":
		p.log = p.before
		p.group.Settle(false)
		return []string{p.state()}
	}
	p.group.Settle(true)
	output := p.ask(words[0], names, args)
	p.before = maps.Clone(p.log)
	written := p.group.Take()
	p.log.Append(written)
	for _, one := range written {
		output = append(output, p.shownRecord(one))
	}
	return append(output, p.state())
}

func (p *player) configure(args map[string]string) {
	p.settings = Settings{
		Session: 45 * time.Second, Heartbeat: 5 * time.Second, OffsetsEvery: time.Minute, MaxSize: 100,
		AcceptableLag: 100, Delay: p.duration(args["delay"]), Interval: p.duration(args["interval"]),
		Standbys: int(p.number(args["standbys"])), Warmups: int(p.number(args["warmups"])),
	}
	if size, set := args["max"]; set {
		p.settings.MaxSize = int(p.number(size))
	}
	if tags, set := args["tags"]; set {
		p.settings.Tags = strings.Split(tags, ",")
	}
	if p.group == nil {
		p.group = New("g", &p.settings)
	}
}

func (p *player) number(text string) int32 {
	if text == "" {
		return 0
	}
	number, err := strconv.Atoi(text)
	if err != nil {
		p.t.Fatal(err)
	}
	return int32(number)
}

func (p *player) duration(text string) time.Duration {
	if text == "" {
		return 0
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		p.t.Fatal(err)
	}
	return d
}

func (p *player) ask(command string, names []string, args map[string]string) []string {
	switch command {
	case "hb":
		return p.heartbeat(names, args)
	case "at":
		p.now = time.Unix(1000, 0).Add(p.duration(names[0]))
		p.group.Tick(p.now, p.topics)
		return nil
	case "commit":
		version, epoch := int16(9), p.number(names[1])
		if v, set := args["v"]; set {
			version = int16(p.number(v))
		}
		code := p.group.CheckCommit(epoch, names[0], version)
		if topic, index, set := strings.Cut(args["on"], ":"); set && code == protocol.None &&
			p.group.StaleCommit(epoch, names[0], topic, p.number(index)) {
			return []string{"late"}
		}
		return []string{code.String()}
	case "fetch":
		return []string{p.group.CheckFetch(p.number(names[1]), &names[0]).String()}
	case "remove":
		p.group.Remove()
		return nil
	}
	p.t.Fatalf("unknown command %s", command)
	return nil
}

// application is what the members of the scripts run: it reads "in", writes to its repartition topic and
// counts what comes from there. Another name is that of another application.
func application(name string, epoch int32) *records.Topology {
	topic := func(suffix string) kmsg.TopicInfo { return kmsg.TopicInfo{Topic: name + suffix} }
	return &records.Topology{Epoch: epoch, Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
		{
			SubtopologyID: "1", RepartitionSourceTopics: []kmsg.TopicInfo{topic("-words")},
			StateChangelogTopics: []kmsg.TopicInfo{topic("-counts")},
		},
		{SubtopologyID: "0", SourceTopics: []string{"in"}, RepartitionSinkTopics: []string{name + "-words"}},
	}}
}

func (p *player) heartbeat(names []string, args map[string]string) []string {
	r := p.request(names, args)
	if err := Check(r); err != nil {
		return []string{fmt.Sprintf("%v", err)}
	}
	answer := p.group.Heartbeat(p.now, classic.Client{ID: "c", Host: "/h"}, r, p.topics)
	if answer.ErrorCode != 0 {
		return []string{fmt.Sprintf("%v: %s", protocol.Code(answer.ErrorCode), *answer.ErrorMessage)}
	}
	line := fmt.Sprintf("member=%s epoch=%d", answer.MemberID, answer.MemberEpoch)
	if answer.ActiveTasks != nil {
		line += " " + shown(records.Roles{
			Active: tasksIn(answer.ActiveTasks), Standby: tasksIn(answer.StandbyTasks),
			Warmup: tasksIn(answer.WarmupTasks),
		})
	}
	if again := time.Duration(answer.HeartbeatIntervalMillis) * time.Millisecond; again != p.settings.Heartbeat {
		line += fmt.Sprint(" again in ", again)
	}
	output := []string{line}
	for _, status := range answer.Status {
		output = append(output, fmt.Sprintf("status %d: %s", status.StatusCode, status.StatusDetail))
	}
	for _, one := range answer.Create {
		output = append(output, fmt.Sprintf("create %s/%d", one.Name, one.Partitions))
	}
	for _, one := range answer.PartitionsByUserEndpoint {
		output = append(output, fmt.Sprintf("ask %s about %d topics, copies of %d", one.UserEndpoint.Host,
			len(one.ActivePartitions), len(one.StandbyPartitions)))
	}
	return output
}

func (p *player) request(names []string, args map[string]string) *kmsg.StreamsGroupHeartbeatRequest {
	r := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	r.Version, r.Group, r.MemberID, r.MemberEpoch = 1, "g", names[0], p.number(names[1])
	r.ShutdownApplication = slices.Contains(names, "shutdown")
	if v, set := args["v"]; set {
		r.Version = int16(p.number(v))
	}
	if r.MemberEpoch == 0 {
		process := names[0]
		r.ProcessID, r.RebalanceTimeoutMillis = &process, 10000
		r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
		name := args["app"]
		if name == "" {
			name = "app"
		}
		r.Topology = application(name, p.number(args["topology"]))
	}
	if process, set := args["process"]; set {
		r.ProcessID = &process
	}
	if instance, set := args["instance"]; set {
		r.InstanceID = &instance
	}
	if owned, set := args["owned"]; set {
		roles := strings.Split(owned+"//", "/")
		r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = p.tasks(roles[0]), p.tasks(roles[1]), p.tasks(roles[2])
	}
	if host, set := args["endpoint"]; set {
		r.UserEndpoint = &kmsg.StreamsGroupHeartbeatRequestUserEndpoint{Host: host, Port: 1}
	}
	if tags, set := args["tags"]; set {
		for _, tag := range strings.Split(tags, ",") {
			key, value, _ := strings.Cut(tag, ":")
			r.ClientTags = append(r.ClientTags, kmsg.StreamsGroupHeartbeatRequestClientTag{Key: key, Value: value})
		}
	}
	if seen, set := args["seen"]; set {
		r.EndpointInformationEpoch = p.number(seen)
	}
	r.TaskOffsets, r.TaskEndOffsets = p.offsets(args["at"]), p.offsets(args["end"])
	return r
}

// tasks reads "0:0,1+1:2".
func (p *player) tasks(text string) []kmsg.TaskIDs {
	list := []kmsg.TaskIDs{}
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return r == '+' }) {
		subtopology, partitions, _ := strings.Cut(part, ":")
		one := kmsg.TaskIDs{SubtopologyID: subtopology}
		for _, partition := range strings.Split(partitions, ",") {
			one.Partitions = append(one.Partitions, p.number(partition))
		}
		list = append(list, one)
	}
	return list
}

// offsets reads "1.0:50,1.1:7": offsets of tasks of subtopology 1.
func (p *player) offsets(text string) []kmsg.TaskOffset {
	if text == "" {
		return nil
	}
	var list []kmsg.TaskOffset
	for _, one := range strings.Split(text, ",") {
		task, offset, _ := strings.Cut(one, ":")
		subtopology, partition, _ := strings.Cut(task, ".")
		list = append(list, kmsg.TaskOffset{
			SubtopologyID: subtopology, Partition: p.number(partition), Offset: int64(p.number(offset)),
		})
	}
	return list
}

func shown(tasks records.Roles) string {
	var roles []string
	for _, role := range []records.Tasks{tasks.Active, tasks.Standby, tasks.Warmup} {
		var parts []string
		for _, part := range role.BySubtopology() {
			var partitions []string
			for _, t := range part {
				partitions = append(partitions, fmt.Sprint(t.Partition))
			}
			parts = append(parts, part[0].Subtopology+":"+strings.Join(partitions, ","))
		}
		roles = append(roles, strings.Join(parts, "+"))
	}
	return "[" + strings.Join(roles, "/") + "]"
}

func (p *player) shownRecord(one batch.Record) string {
	key := records.Key(one.Key).(records.EpochGroupKey)
	what := map[records.Kind]string{
		records.StreamsEpochKind: "epoch", records.StreamsTargetEpochKind: "target epoch",
		records.StreamsMemberKind: "member", records.StreamsTargetKind: "target",
		records.StreamsCurrentKind: "current", records.StreamsTopologyKind: "topology",
	}[key.Kind]
	if key.Name != "" {
		what += " " + key.Name
	}
	if one.Value == nil {
		return "remove " + what
	}
	var err error
	switch key.Kind {
	case records.StreamsEpochKind:
		var e records.StreamsEpoch
		e, err = records.ReadStreamsEpoch(one.Value)
		what += fmt.Sprintf(" %d validated=%d", e.Epoch, e.Validated)
	case records.StreamsTargetEpochKind:
		var epoch int32
		epoch, _, err = records.ReadStreamsTargetEpoch(one.Value)
		what += fmt.Sprint(" ", epoch)
	case records.StreamsTargetKind:
		var target records.Roles
		target, err = records.ReadStreamsTarget(one.Value)
		what += " " + shown(target)
	case records.StreamsCurrentKind:
		var c records.StreamsCurrent
		c, err = records.ReadStreamsCurrent(one.Value)
		what += fmt.Sprintf(" epoch=%d before=%d %s %s", c.Epoch, c.Previous,
			[]string{"stable", "unrevoked", "unreleased"}[c.State], shown(c.Assigned))
		if !c.Revoking.Empty() {
			what += " revoking " + shown(c.Revoking)
		}
	}
	if err != nil {
		p.t.Error(err)
	}
	return "write " + what
}

// state is the state of the group, and when it has something to do.
func (p *player) state() string {
	members := p.group.MemberIDs()
	line := fmt.Sprintf("%v epoch=%d %v", p.group.State(), p.group.Epoch(), members)
	if next := p.group.Next(); !next.IsZero() {
		line += fmt.Sprint(" next=", next.Sub(time.Unix(1000, 0)))
	}
	return line
}
