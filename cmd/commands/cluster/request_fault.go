package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// requestFaultCommand has the commands for faults on Kafka requests. They act on all nodes that run.
type requestFaultCommand struct {
	Add    addRequestFaultCommand    `cmd:"" help:"Arm a fault that fails, delays or drops Kafka requests, on all nodes."`
	List   listRequestFaultsCommand  `cmd:"" help:"Print the faults on requests, and how often each has fired."`
	Check  checkRequestFaultsCommand `cmd:"" help:"Exit with status 1 if a fault on requests has never fired."`
	Remove removeRequestFaultCommand `cmd:"" help:"Remove one fault on requests, and end its delays."`
	Clear  clearRequestFaultsCommand `cmd:"" help:"Remove all faults on requests, and end their delays."`
}

// addRequestFaultCommand has pointers for its filters, because an empty value from an unset shell variable
// must be an error and not a wider selection.
type addRequestFaultCommand struct {
	Action    string        `arg:"" name:"action" help:"fail, fail-after, delay, delay-response, drop-request or drop-response."`
	API       string        `arg:"" name:"api" help:"Name or key of the Kafka API, such as Produce or OffsetCommit."`
	Code      string        `name:"code" placeholder:"CODE" help:"With fail and fail-after: name or number of the error code, such as NOT_LEADER_OR_FOLLOWER."`
	For       time.Duration `name:"for" placeholder:"TIME" help:"With delay and delay-response: length of the delay."`
	Topic     *string       `name:"topic" placeholder:"TOPIC" help:"Only requests for this topic."`
	Partition *int32        `name:"partition" placeholder:"N" help:"Only requests for this partition of --topic."`
	Group     *string       `name:"group" placeholder:"GROUP" help:"Only requests for this group."`
	ClientID  *string       `name:"client-id" placeholder:"ID" help:"Only requests with this client id."`
	Node      *int32        `name:"node" placeholder:"ID" help:"Only on this node."`
	Skip      int           `name:"skip" placeholder:"N" help:"How many matching requests each node lets pass first."`
	Times     int           `name:"times" placeholder:"N" default:"1" help:"How many requests are hit on each node (default 1); --times=-1 for no limit."`
	Name      string        `name:"name" placeholder:"NAME" help:"Name of the fault for check and remove (default a random one)."`
}

type (
	listRequestFaultsCommand  struct{}
	clearRequestFaultsCommand struct{}
)

type checkRequestFaultsCommand struct {
	Names []string      `arg:"" optional:"" name:"name" help:"Names of the faults (default all)."`
	Wait  time.Duration `name:"wait" placeholder:"TIME" help:"Wait this long for the faults to fire."`
}

type removeRequestFaultCommand struct {
	Name string `arg:"" name:"name" help:"Name of the fault."`
}

func (f *addRequestFaultCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	fault, err := f.fault()
	if err != nil {
		return err
	}
	if f.Node != nil {
		node = node.Of(*f.Node)
	}
	armed, err := node.RequestFaults(ctx, http.MethodPost, "", &fault)
	if err != nil {
		return err
	}
	return printRequestFaultChange(out, armed, "is armed on")
}

func (f *addRequestFaultCommand) fault() (fault admin.RequestFault, err error) {
	value := func(flag string, given *string) string {
		if given == nil {
			return ""
		}
		if *given == "" {
			err = ops.Misuse("%s is empty", flag)
		}
		return *given
	}
	if f.Times == 0 {
		err = ops.Misuse("a fault with --times 0 would never fire; --times=-1 means no limit")
	}
	fault = admin.RequestFault{
		Name: f.Name, Action: f.Action, API: admin.NameOrNumber(f.API), Code: admin.NameOrNumber(f.Code),
		Topic: value("--topic", f.Topic), Partition: f.Partition, Group: value("--group", f.Group),
		ClientID: value("--client-id", f.ClientID), DelayMillis: f.For.Milliseconds(), Skip: f.Skip, Times: f.Times,
	}
	return fault, err
}

func (r *removeRequestFaultCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	if r.Name == "" {
		return ops.Misuse("the name is empty; fault request clear removes all faults")
	}
	removed, err := node.RequestFaults(ctx, http.MethodDelete, "/"+url.PathEscape(r.Name), nil)
	if err != nil {
		return err
	}
	return printRequestFaultChange(out, removed, "is removed from")
}

func (clearRequestFaultsCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	removed, err := node.RequestFaults(ctx, http.MethodDelete, "", nil)
	if err != nil {
		return err
	}
	return printRequestFaultChange(out, removed, "is removed from")
}

func (listRequestFaultsCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	armed, err := node.RequestFaults(ctx, http.MethodGet, "", nil)
	if err != nil {
		return err
	}
	return printRequestFaults(out, armed)
}

// firedEvery is how often check asks whether the faults have fired.
const firedEvery = 100 * time.Millisecond

func (k *checkRequestFaultsCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	for deadline := time.Now().Add(k.Wait); ; {
		armed, err := node.RequestFaults(ctx, http.MethodGet, "", nil)
		if err != nil {
			return err
		}
		if armed.Faults, err = k.choose(armed.Faults); err != nil {
			return err
		}
		err = neverFired(armed.Faults)
		left := time.Until(deadline)
		if err == nil || left <= 0 || backoff.Sleep(ctx, min(left, firedEvery)) != nil {
			return errors.Join(printRequestFaults(out, armed), err)
		}
	}
}

// choose returns the faults to check. Their absence is an error, since a node loses its faults when it stops.
func (k *checkRequestFaultsCommand) choose(all []admin.ArmedRequestFault) ([]admin.ArmedRequestFault, error) {
	const lost = "; a node loses its faults when it stops"
	if len(k.Names) == 0 && len(all) == 0 {
		return nil, errors.New("there is no fault on requests" + lost)
	}
	if len(k.Names) == 0 {
		return all, nil
	}
	var chosen []admin.ArmedRequestFault
	for _, name := range k.Names {
		i := slices.IndexFunc(all, func(fault admin.ArmedRequestFault) bool { return fault.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("no fault is named %q"+lost, name)
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}

func neverFired(faults []admin.ArmedRequestFault) error {
	var failures []error
	for _, fault := range faults {
		if fault.Fired == 0 {
			failures = append(failures, fmt.Errorf("fault %s has never fired; requests that matched it: %d",
				fault.Name, fault.Seen))
		}
	}
	return errors.Join(failures...)
}

func printRequestFaultChange(out *show.Printer, changed admin.RequestFaults, verb string) error {
	if out.JSON {
		return out.Value(changed)
	}
	for _, fault := range changed.Faults {
		noun := "node"
		if len(fault.Nodes) > 1 {
			noun = "nodes"
		}
		printLine(out, "fault %s %s %s %s", fault.Name, verb, noun, nodesOf(fault))
	}
	if len(changed.Faults) == 0 {
		printLine(out, "there is no fault on requests")
	}
	printDown(out, changed.Down)
	return nil
}

func printRequestFaults(out *show.Printer, armed admin.RequestFaults) error {
	if out.JSON {
		return out.Value(armed)
	}
	table := out.Table("NAME", "ACTION", "API", "WITH", "ONLY", "NODES", "SKIP", "TIMES", "SEEN", "FIRED")
	for _, fault := range armed.Faults {
		with := string(fault.Code)
		if fault.DelayMillis > 0 {
			with = (time.Duration(fault.DelayMillis) * time.Millisecond).String()
		}
		table.Row(fault.Name, fault.Action, string(fault.API), orDash(with), orDash(filtersOf(fault.RequestFault)),
			nodesOf(fault), fault.Skip, fault.Times, fault.Seen, fault.Fired)
	}
	err := table.End()
	printDown(out, armed.Down)
	return err
}

func printDown(out *show.Printer, down []int32) {
	for _, node := range down {
		printLine(out, "node %d is down, and was left out", node)
	}
}

func nodesOf(fault admin.ArmedRequestFault) string {
	var ids []string
	for _, count := range fault.Nodes {
		ids = append(ids, strconv.Itoa(int(count.NodeID)))
	}
	return strings.Join(ids, ",")
}

func filtersOf(fault admin.RequestFault) string {
	filters := []string{"topic=" + fault.Topic, "group=" + fault.Group, "client-id=" + fault.ClientID}
	if fault.Partition != nil {
		filters = slices.Insert(filters, 1, fmt.Sprintf("partition=%d", *fault.Partition))
	}
	isUnset := func(filter string) bool { _, value, _ := strings.Cut(filter, "="); return value == "" }
	return strings.Join(slices.DeleteFunc(filters, isUnset), " ")
}
