package main

import (
	"context"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/kubernetes"
)

// podCommand is a command that the Helm chart runs.
type podCommand interface {
	Run(context.Context, kubernetes.Pod) error
}

// runPodCommand returns the exit status.
func runPodCommand(p process, line *commandLine, command podCommand) int {
	ctx, cancel := untilSignal(p)
	defer cancel()
	err := command.Run(ctx, kubernetes.Pod{
		Environ: p.environ, Account: line.Kubernetes.Account, Out: p.stdout,
		Settings: func() (config.Config, error) {
			settings, _, err := line.settings(p.environ, true)
			return settings, err
		},
	})
	if err != nil {
		printError(p, err)
		return exitFailed
	}
	return exitOK
}
