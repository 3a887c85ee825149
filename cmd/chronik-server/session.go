package main

import (
	"context"
	"errors"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/cmd/commands/cluster"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// whereGroup has the titles of the flags that commands in sessions share.
var whereGroup = kong.ExplicitGroups([]kong.Group{{
	Key: session.Group, Title: "Where the cluster is, and who asks:",
}, {
	Key: session.RegistryGroup, Title: "Where the schema registry is:",
}})

// sessionFlags finds the flags of a command that works in a session; nil if it does not.
func sessionFlags(parsed *kong.Context) *session.Flags {
	for _, step := range parsed.Path {
		node := step.Node()
		if node == nil || !node.Target.CanAddr() {
			continue
		}
		if has, ok := node.Target.Addr().Interface().(interface{ Where() *session.Flags }); ok {
			return has.Where()
		}
	}
	return nil
}

// inSession runs a command of package commands and returns the exit status.
func inSession(p process, parsed *kong.Context, flags *session.Flags) int {
	return runInterruptibly(p, func(ctx context.Context) int {
		err := session.Run(session.World{
			Context: ctx, Environ: p.environ, Stdin: p.stdin, Stdout: p.stdout, Stderr: p.stderr,
		}, flags, func(s *session.Session) error {
			if command, ok := parsed.Selected().Target.Addr().Interface().(cluster.AdminCommand); ok {
				return cluster.Run(s, command)
			}
			return parsed.Run(s)
		})
		switch {
		case err == nil:
			return exitOK
		case ctx.Err() != nil && errors.Is(err, context.Canceled):
			return exitFailed // who ended it knows why
		}
		printError(p, ops.Explain(err))
		if ops.IsMisuse(err) {
			return exitUsage
		}
		return exitFailed
	})
}

// runInterruptibly runs a command and returns its exit status. The first signal cancels the command's
// context. A second signal returns at once, since the command may be stuck disconnecting from an unresponsive
// cluster.
func runInterruptibly(p process, command func(context.Context) int) int {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	listening, stopListening := context.WithCancel(context.Background())
	defer stopListening()
	signals := debounceSignals(listening, p.signals)
	done := make(chan int, 1)
	go func() { done <- command(ctx) }()
	for {
		select {
		case status := <-done:
			return status
		case <-signals:
			if ctx.Err() != nil {
				return exitFailed
			}
			cancel()
		}
	}
}

// untilSignal returns a context that ends when the process is told to stop.
func untilSignal(p process) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		select {
		case <-p.signals:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}
