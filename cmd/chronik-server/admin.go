package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/actors/admin/client/nodeapi"
	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/admin/client/show"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

// adminCommand is a command that uses only the admin API of a node.
type adminCommand interface {
	Run(context.Context, *nodeapi.Client, *show.Printer) error
}

// nodeFlags returns the connection flags of an adminCommand, and the value of its --config.
func (line *commandLine) nodeFlags(command string) (*session.NodeFlags, *string) {
	switch group, _, _ := strings.Cut(command, " "); group {
	case "tree":
		return &line.Tree.NodeFlags, line.Tree.Config
	case "fault":
		return &line.Fault.NodeFlags, line.Fault.Config
	}
	return &line.Cluster.NodeFlags, line.Cluster.Config
}

// runAdminCommand connects to the node, runs the command and returns the exit status.
func runAdminCommand(p process, line *commandLine, name string, command adminCommand) int {
	ctx, cancel := untilSignal(p)
	defer cancel()
	world := session.World{Context: ctx, Environ: p.environ, Stdin: p.stdin, Stdout: p.stdout, Stderr: p.stderr}
	flags, file := line.nodeFlags(name)
	node, err := flags.Connect(world, file, func() (config.Config, error) {
		settings, _, err := line.settings(p.environ, true)
		return settings, err
	})
	if err != nil {
		printSettingsError(p.stderr, err)
		return exitUsage
	}
	if err = command.Run(ctx, node, world.NewPrinter(false)); err == nil {
		return exitOK
	}
	if printError(p, err); ops.IsMisuse(err) {
		return exitUsage
	}
	return exitFailed
}

// recoverNode changes the data directory of a stopped node and returns the exit status.
func recoverNode(p process, line *commandLine) int {
	settings, _, err := line.settings(p.environ, false)
	if err != nil {
		printSettingsError(p.stderr, err)
		return exitUsage
	}
	if _, there := storedNode(settings.DataDir); !there {
		printError(p, fmt.Errorf("%s contains no data of a node", settings.DataDir))
		return exitFailed
	}
	if err := line.Recover.Run(&settings, p.stdout); err != nil {
		printError(p, err)
		return exitFailed
	}
	return exitOK
}
