package main

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strconv"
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
	line, _ := json.Marshal(map[string]any{
		"consoles": []string{cluster.Console(1), cluster.Console(2), cluster.Console(3)},
		"user":     stage.Admin, "password": stage.Password, "hostile": stage.Hostile,
	})
	fmt.Println(string(line))
	commands := bufio.NewScanner(os.Stdin)
	for commands.Scan() {
		fmt.Println(answer(ctx, cluster, observer, commands.Text()))
	}
	cancel()
	return cluster.Stop()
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
	if command == "abandon" {
		if err := cluster.AbandonTransaction(ctx); err != nil {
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
