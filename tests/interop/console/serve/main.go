package main

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

var (
	logins   = flag.Bool("logins", false, "have people log in")
	many     = flag.Bool("many", false, "make 10,000 partitions and 1,000 groups")
	issuer   = flag.String("issuer", "", "with -logins: offer single sign-on at this instance of ../provider")
	traffic  = flag.Bool("traffic", false, "run producers and consumers with varying rates, for screenshots")
	registry = flag.Bool("registry", false, "run the schema registry, with some subjects and encoded records")
	stuck    = flag.Bool("stuck", false, "with -logins: add groups that are stuck, one for each reason")
	still    = flag.Bool("still", false, "write nothing after the start, and add groups of more kinds")
)

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// startTime bounds how long the cluster takes to serve.
const startTime = time.Minute

func run() error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	starting, started := context.WithTimeout(ctx, startTime)
	defer started()
	log := zerolog.New(os.Stderr).Level(zerolog.WarnLevel)
	options := stage.Options{Logins: *logins, Issuer: *issuer, Registry: *registry, Log: log}
	cluster, err := stage.Start(options)
	if err != nil {
		return err
	}
	if err := furnish(ctx, starting, cluster); err != nil {
		return err
	}
	observer, err := cluster.NewObserver()
	if err != nil {
		return err
	}
	defer observer.Close()
	switch {
	case *still:
		if err := observer.AddGroups(ctx); err != nil {
			return err
		}
	case *traffic:
		go func() { log.Err(cluster.Traffic(ctx)).Msg("the traffic has ended") }()
	default:
		go func() { _ = cluster.Write(ctx) }() // Writes may fail, because tests kill nodes.
	}
	var stuckGroups *stage.StuckGroups
	if *stuck {
		if stuckGroups, err = stage.StartStuckGroups(ctx, cluster.Cluster); err != nil {
			return err
		}
	}
	line, _ := json.Marshal(map[string]any{
		"cases":    stage.GroupCases,
		"consoles": []string{cluster.Console(1), cluster.Console(2), cluster.Console(3)},
		"user":     stage.Admin, "password": stage.Password, "hostile": stage.Hostile,
	})
	fmt.Println(string(line))
	commands := bufio.NewScanner(os.Stdin)
	for commands.Scan() {
		if group, is := strings.CutPrefix(commands.Text(), "group show "); is && *stuck {
			line, _ := json.Marshal(stuckGroups.Group("show", group)) // A string can always be encoded.
			fmt.Println(string(line))
			continue
		}
		fmt.Println(answer(ctx, cluster, observer, commands.Text()))
	}
	cancel()
	return cluster.Stop()
}

// furnish adds what the flags ask for. starting bounds all steps but the slow one.
func furnish(ctx, starting context.Context, cluster *stage.Stage) error {
	if err := cluster.Furnish(starting); err != nil {
		return err
	}
	if *issuer != "" {
		if err := cluster.GrantGroups(starting); err != nil {
			return err
		}
	}
	if *registry {
		if err := cluster.FurnishSchemas(starting); err != nil {
			return err
		}
	}
	if *many {
		if err := cluster.Crowd(ctx); err != nil {
			return err
		}
	}
	return nil
}

// answer does what a command says.
func answer(ctx context.Context, cluster *stage.Stage, observer *stage.Observer, command string) string {
	if command == "figures" {
		figures, err := observer.Figures(ctx)
		if err != nil {
			return strconv.Quote(err.Error())
		}
		line, _ := json.Marshal(figures) // Maps of numbers can always be encoded.
		return string(line)
	}
	if act, known := map[string]func(context.Context) error{
		"abandon": cluster.AbandonTransaction, "mirror": cluster.Mirror,
		"kill source": func(context.Context) error { return cluster.KillSource() },
	}[command]; known {
		if err := act(ctx); err != nil {
			return err.Error()
		}
		return "done"
	}
	var verb string
	var number int
	if _, err := fmt.Sscan(command, &verb, &number); err != nil || number < 1 || number > 3 {
		return "no such command: " + command
	}
	err := fmt.Errorf("no such command: %s", verb)
	switch verb {
	case "kill":
		err = cluster.Nodes[number-1].Kill()
	case "run":
		err = cluster.Nodes[number-1].Start()
	}
	if err != nil {
		return err.Error()
	}
	return "done"
}
