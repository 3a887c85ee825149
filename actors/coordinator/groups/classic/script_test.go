package classic

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// TestScripts plays the scripts in testdata: a command is a call, and below it is what it brings about. Run
// with -rewrite to accept the present output.
//
//	group [delay=3s] [max=N]                       a new group
//	join T [id=] [v=5] [instance=] [protocols=a,b] [meta=] [topics=a,b] [session=10s] [rebalance=60s]
//	     [type=consumer]
//	sync T id= [gen=] [instance=] [assign=member:text,...]
//	heartbeat id= [gen=] [instance=]
//	leave [id=] [instance=] [v=3]
//	commit [id=] [gen=] [instance=]
//	saved N [CODE number]
//	describe                                       what DescribeGroups shows
//	at TIME                                        time passes
//	restore                                        the group is read from what it last saved
//	kill
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		p := &player{now: time.Unix(1000, 0), tickets: map[Ticket]string{}}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string { return p.play(t, d) })
	})
}

func (p *player) play(t *testing.T, d *datadriven.TestData) string {
	line := d.Cmd
	for _, argument := range d.CmdArgs {
		line += " " + argument.String()
	}
	return strings.Join(p.call(t, line), "\n")
}

type player struct {
	group    *Group
	settings Settings
	now      time.Time
	begun    time.Time
	tickets  map[Ticket]string
	last     Ticket
	ids      int
	saved    []byte
}

func (p *player) call(t *testing.T, line string) []string {
	words := strings.Fields(line)
	args := map[string]string{}
	for _, word := range words[1:] {
		key, value, found := strings.Cut(word, "=")
		if !found {
			args["name"] = args["name"] + word
			continue
		}
		args[key] = value
	}
	var output []string
	switch words[0] {
	case "group":
		p.truncateUTF8(args)
	case "restore":
		restored, err := Restore("g", p.saved, &p.settings, p.now)
		if err != nil {
			t.Fatal(err)
		}
		p.group = restored
	case "at":
		p.now = p.begun.Add(duration(t, args["name"]))
		p.group.Tick(p.now)
	case "join":
		p.group.Join(p.now, Client{ID: "c", Host: "/h"}, joinOf(t, args), p.ticket(args["name"]))
	case "sync":
		p.group.Sync(p.now, p.syncOf(t, args), p.ticket(args["name"]))
	case "heartbeat":
		r := kmsg.NewPtrHeartbeatRequest()
		r.MemberID, r.InstanceID, r.Generation = args["id"], instanceOf(args), p.generation(t, args)
		output = append(output, p.group.Heartbeat(p.now, r).String())
	case "leave":
		output = append(output, p.leave(t, args)...)
	case "commit":
		generation := int32(-1)
		if args["gen"] != "" {
			generation = number(t, args["gen"])
		}
		output = append(output, p.group.CheckCommit(p.now, generation, args["id"], instanceOf(args)).String())
	case "saved":
		p.group.Saved(p.now, uint64(number(t, words[1])), protocol.Code(number(t, args["code"]+"")))
	case "describe":
		for _, m := range p.group.Describe().Members {
			output = append(output, fmt.Sprintf("%s has %q", m.MemberID, m.MemberAssignment))
		}
	case "kill":
		p.group.Kill(p.now)
	default:
		t.Fatalf("unknown call %q", line)
	}
	return append(append(output, p.effects()...), p.state())
}

func (p *player) truncateUTF8(args map[string]string) {
	delay, _ := time.ParseDuration(args["delay"])
	size, _ := strconv.Atoi(args["max"])
	if size == 0 {
		size = 100
	}
	p.settings = Settings{
		MinSession: 6 * time.Second, MaxSession: 30 * time.Minute, InitialDelay: delay, MaxSize: size,
		NewID: func() string { p.ids++; return strconv.Itoa(p.ids) },
	}
	p.begun = p.now
	p.group = New("g", &p.settings, p.now)
}

func (p *player) ticket(name string) Ticket {
	p.last++
	p.tickets[p.last] = name
	return p.last
}

func (p *player) generation(t *testing.T, args map[string]string) int32 {
	if args["gen"] == "" {
		return p.group.generation
	}
	return number(t, args["gen"])
}

func joinOf(t *testing.T, args map[string]string) *kmsg.JoinGroupRequest {
	r := kmsg.NewPtrJoinGroupRequest()
	r.Version = 9
	if args["v"] != "" {
		r.Version = int16(number(t, args["v"]))
	}
	r.MemberID, r.InstanceID = args["id"], instanceOf(args)
	r.ProtocolType = orElse(args["type"], "consumer")
	r.SessionTimeoutMillis = int32(duration(t, orElse(args["session"], "10s")).Milliseconds())
	r.RebalanceTimeoutMillis = int32(duration(t, orElse(args["rebalance"], "60s")).Milliseconds())
	for _, name := range strings.Split(orElse(args["protocols"], "range"), ",") {
		one := kmsg.NewJoinGroupRequestProtocol()
		one.Name, one.Metadata = name, []byte(args["meta"])
		if topics, given := args["topics"]; given {
			subscription := kmsg.NewConsumerMemberMetadata()
			subscription.Topics = strings.Split(topics, ",")
			one.Metadata = subscription.AppendTo(nil)
		}
		r.Protocols = append(r.Protocols, one)
	}
	return r
}

func (p *player) syncOf(t *testing.T, args map[string]string) *kmsg.SyncGroupRequest {
	r := kmsg.NewPtrSyncGroupRequest()
	r.MemberID, r.InstanceID, r.Generation = args["id"], instanceOf(args), p.generation(t, args)
	if args["protocol"] != "" {
		name := args["protocol"]
		r.Protocol = &name
	}
	for _, pair := range strings.Split(args["assign"], ",") {
		if member, value, found := strings.Cut(pair, ":"); found {
			one := kmsg.NewSyncGroupRequestGroupAssignment()
			one.MemberID, one.MemberAssignment = member, []byte(value)
			r.GroupAssignment = append(r.GroupAssignment, one)
		}
	}
	return r
}

func (p *player) leave(t *testing.T, args map[string]string) []string {
	r := kmsg.NewPtrLeaveGroupRequest()
	r.Version = 5
	if args["v"] != "" {
		r.Version = int16(number(t, args["v"]))
	}
	if r.MemberID = args["id"]; r.Version >= 3 {
		one := kmsg.NewLeaveGroupRequestMember()
		one.MemberID, one.InstanceID = args["id"], instanceOf(args)
		r.Members = append(r.Members, one)
	}
	response := p.group.Leave(p.now, r)
	output := []string{protocol.Code(response.ErrorCode).String()}
	for _, one := range response.Members {
		output = append(output, "left "+one.MemberID+" "+protocol.Code(one.ErrorCode).String())
	}
	return output
}

func instanceOf(args map[string]string) *string {
	if instance, named := args["instance"]; named {
		return &instance
	}
	return nil
}

func orElse(text, otherwise string) string {
	if text == "" {
		return otherwise
	}
	return text
}

func duration(t *testing.T, text string) time.Duration {
	d, err := time.ParseDuration(text)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func number(t *testing.T, text string) int32 {
	if text == "" {
		return 0
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return int32(n)
}

func (p *player) effects() []string {
	var output []string
	effects := p.group.Take()
	for _, reply := range effects.Replies {
		output = append(output, p.tickets[reply.Ticket]+": "+shown(reply.Response))
		delete(p.tickets, reply.Ticket)
	}
	for _, save := range effects.Saves {
		p.saved = save.Value
		output = append(output, fmt.Sprintf("save %d", save.ID))
	}
	return output
}

func shown(response kmsg.Response) string {
	switch r := response.(type) {
	case *kmsg.JoinGroupResponse:
		if r.ErrorCode != 0 {
			return fmt.Sprintf("%s member=%s", protocol.Code(r.ErrorCode), r.MemberID)
		}
		text := fmt.Sprintf("joined member=%s gen=%d leader=%s protocol=%s", r.MemberID, r.Generation, r.LeaderID,
			*r.Protocol)
		if r.SkipAssignment {
			text += " skip"
		}
		for _, m := range r.Members {
			text += " " + m.MemberID
		}
		return text
	case *kmsg.SyncGroupResponse:
		if r.ErrorCode != 0 {
			return protocol.Code(r.ErrorCode).String()
		}
		return "assigned " + strconv.Quote(string(r.MemberAssignment))
	}
	return fmt.Sprintf("%T", response)
}

func (p *player) state() string {
	var ids []string
	for _, m := range p.group.members {
		ids = append(ids, m.id)
	}
	text := fmt.Sprintf("%s gen=%d [%s]", p.group.State(), p.group.generation, strings.Join(ids, " "))
	if next := p.group.Next(); !next.IsZero() {
		text += " next=" + next.Sub(p.begun).String()
	}
	return text
}
