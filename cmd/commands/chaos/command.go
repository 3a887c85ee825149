package chaos

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/dev"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
	"github.com/chronik-go/chronik/internal/spelling"
)

// Command is chronik-server chaos.
type Command struct {
	Feed     string `name:"feed" placeholder:"TOPIC" help:"Write the input of the program to this topic: JSON such as {\"id\":2000017,\"customer\":\"customer-7\",\"amount\":42}, with the customer as the key."`
	FeedFile string `name:"feed-file" placeholder:"FILE" help:"With --feed: write the lines of this file in the place of generated records. Give it about 200, each with its own id."`
	KeySep   string `name:"key-separator" placeholder:"TEXT" help:"In --feed-file, the key of a line comes before this text."`
	Rate     int    `name:"rate" default:"10" placeholder:"N" help:"Records that are fed in a second, at most (default 10)."`
	Sent     string `name:"sent" placeholder:"COMMAND" help:"For a producer, in the place of --feed: a shell command that prints each record that the program has confirmed, one on a line."`

	Expect string `name:"expect" placeholder:"TOPIC" help:"Expect each record in this topic."`
	Result string `name:"result" placeholder:"COMMAND" help:"Expect each record, or its id, in a line of this shell command's output."`
	ID     string `name:"id" default:".id" placeholder:"JQ" help:"What identifies a record that is sent (default .id). Where that is null, the whole text does."`
	OutID  string `name:"result-id" placeholder:"JQ" help:"The same for a record of the result (default: that of --id)."`

	ExactlyOnce bool `name:"exactly-once" help:"Also fail if a record arrives twice."`
	AtMostOnce  bool `name:"at-most-once" help:"Fail if a record arrives twice, and accept that records are lost."`
	Ordered     bool `name:"ordered" help:"Also fail if the records of a key arrive in another order."`

	Reset string   `name:"reset" placeholder:"COMMAND" help:"A shell command that empties the program's database before each run."`
	Check string   `name:"check" placeholder:"COMMAND" help:"A shell command that checks the program's state after each run, and fails if it is wrong."`
	Fault []string `name:"fault" sep:"none" placeholder:"COMMAND" help:"A fault of your own, such as a lock on the database: a shell command that gets SIGTERM when the fault is over. May be repeated."`

	Instances  int      `name:"instances" default:"1" placeholder:"N" help:"Processes of the program, 1 to 16 (default 1)."`
	Topics     []string `name:"topic" placeholder:"TOPIC" help:"Further topics to create."`
	Partitions int32    `name:"partitions" default:"4" placeholder:"N" help:"Partitions of each topic (default 4)."`
	dev.Flags

	Seeds    string        `name:"seeds" default:"1-10" placeholder:"RANGE" help:"One seed, or a range (default 1-10). Each takes about 40 seconds."`
	Faults   int           `name:"faults" default:"10" placeholder:"N" help:"Faults in each run (default 10)."`
	Only     string        `name:"only" placeholder:"N,..." help:"Inject only these faults of each schedule, or none."`
	Without  []string      `name:"without" placeholder:"KIND" help:"Leave out kinds of fault: kills, stops, freezes, rebalances, requests, refusals, network, nodes or actors."`
	Parallel int           `name:"parallel" default:"1" placeholder:"N" help:"Seeds that run at once, if the program keeps its state in $CHAOS_DIR (default 1)."`
	Patience time.Duration `name:"patience" default:"1m0s" placeholder:"TIME" help:"How long the program may take to connect, and to go on after the faults (default 1m)."`
	Linger   time.Duration `name:"linger" default:"5s" placeholder:"TIME" help:"How long records may still arrive when the program has committed all offsets, as from an outbox (default 5s)."`
	Shrink   time.Duration `name:"shrink" default:"3m0s" placeholder:"TIME" help:"Time for the search for a shorter failing schedule (default 3m); 0s skips it."`

	JSON    bool   `name:"json" help:"Print the report as JSON."`
	JUnit   string `name:"junit" placeholder:"FILE" help:"Also write the report to a file, as JUnit XML."`
	Verbose bool   `name:"verbose" short:"v" help:"Print the faults and all output of the program as they happen."`

	Program []string `arg:"" name:"command" help:"The program with its arguments, after --. It finds the cluster in $KAFKA_BOOTSTRAP_SERVERS."`
}

// Limits of the flags.
const maxInstances, maxPartitions, maxRate, maxParallel = 16, 1000, 10_000, 64

// Run returns an error unless all seeds have passed.
func (c *Command) Run(ctx context.Context, stdout, stderr io.Writer) error {
	if err := c.checkFlags(); err != nil {
		return err
	}
	campaign, err := newCampaign(c, stderr)
	if err != nil {
		return ops.Misuse("%v", err)
	}
	if err := c.writeJUnit(campaign.unfinished()); err != nil { // An old report must not outlive a kill.
		return ops.Misuse("%v", err)
	}
	report := campaign.run(ctx)
	if err := cmp.Or(report.print(stdout, c.JSON), c.writeJUnit(report)); err != nil {
		return err
	}
	return report.err()
}

func (c *Command) checkFlags() error {
	hasResult := c.Expect != "" || c.Result != ""
	for _, rule := range []struct {
		isBroken bool
		text     string
	}{
		{c.Feed == "" && c.Sent == "",
			"give --feed TOPIC for a program that consumes, or --sent for one that only produces"},
		{c.Feed != "" && c.Sent != "", "give either --feed or --sent"},
		{c.Expect != "" && c.Result != "", "give either --expect or --result"},
		{c.Sent != "" && c.Expect == "", "--sent needs --expect, the topic to which the program writes"},
		{!hasResult && c.Check == "",
			"give --expect TOPIC, --result COMMAND or --check COMMAND, or nothing is checked"},
		{!hasResult && (c.ExactlyOnce || c.AtMostOnce || c.Ordered || c.OutID != ""),
			"--exactly-once, --at-most-once, --ordered and --result-id need --expect or --result"},
		{c.Feed != "" && c.Feed == c.Expect, "--feed and --expect are the same topic, which would prove nothing"},
		{c.ExactlyOnce && c.AtMostOnce, "give either --exactly-once or --at-most-once"},
		{c.FeedFile != "" && c.Feed == "", "--feed-file needs --feed, the topic"},
		{c.KeySep != "" && c.FeedFile == "", "--key-separator needs --feed-file"},
		{c.Ordered && c.FeedFile != "" && c.KeySep == "", "--ordered needs keys; give --key-separator"},
		{c.Patience < time.Second, "--patience must be at least 1s"},
		{c.Shrink < 0 || c.Linger < 0, "--shrink and --linger must not be negative"},
		{c.Parallel > 1 && c.Reset != "", "with --parallel, --reset would delete the state of the other runs"},
		{len(c.Fault) > max(c.Faults, 1), "--faults must be at least the number of --fault commands"},
	} {
		if rule.isBroken {
			return ops.Misuse("%s", rule.text)
		}
	}
	for _, flag := range []struct {
		name        string
		value, most int
	}{
		{"instances", c.Instances, maxInstances}, {"partitions", int(c.Partitions), maxPartitions},
		{"rate", c.Rate, maxRate}, {"faults", c.Faults, schedule.MaxFaults}, {"parallel", c.Parallel, maxParallel},
	} {
		if flag.value < 1 || flag.value > flag.most {
			return ops.Misuse("--%s is %d, and must be 1 to %d", flag.name, flag.value, flag.most)
		}
	}
	if _, err := exec.LookPath(c.Program[0]); err != nil {
		return ops.Misuse("cannot run the program: %v", err)
	}
	return nil
}

// topics returns the topics that each run creates.
func (c *Command) topics() []string {
	names := append([]string{c.Feed, c.Expect}, c.Topics...)
	names = slices.DeleteFunc(names, func(s string) bool { return s == "" })
	slices.Sort(names)
	return slices.Compact(names)
}

// repeat returns the command line that runs some faults of one seed again.
func (c *Command) repeat(seed int, enabled []int) string {
	again := *c
	again.Seeds, again.Only = fmt.Sprint(seed), schedule.FormatFaults(enabled)
	again.Parallel, again.JSON, again.JUnit = 1, false, ""
	words := []string{"chronik-server", "chaos"}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Command]()) {
		name, value := "--"+field.Tag.Get("name"), reflect.ValueOf(again).FieldByIndex(field.Index)
		text := fmt.Sprint(value)
		switch {
		case field.Anonymous, field.Name == "Program", text == field.Tag.Get("default"):
		case value.Kind() == reflect.Slice:
			for _, element := range value.Seq2() {
				words = append(words, name+"="+spelling.ShellWord(element.String()))
			}
		case value.Kind() == reflect.Bool && value.Bool():
			words = append(words, name)
		case value.Kind() != reflect.Bool && text != "":
			words = append(words, name+"="+spelling.ShellWord(text))
		}
	}
	words = append(words, "--")
	for _, word := range c.Program {
		words = append(words, spelling.ShellWord(word))
	}
	return strings.Join(words, " ")
}
