package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// throwawayCommand is a command that starts a cluster of its own.
type throwawayCommand interface {
	Run(ctx context.Context, stdout, stderr io.Writer) error
}

// runThrowaway returns the exit status.
func runThrowaway(p process, line *commandLine, command throwawayCommand) int {
	if line.DataDir != nil || line.LogLevel != nil {
		fmt.Fprintln(p.stderr, "chronik-server: a throw-away cluster takes neither --data-dir nor --log-level: "+
			"it keeps no data, and --verbose prints more")
		return exitUsage
	}
	return runInterruptibly(p, func(ctx context.Context) int {
		err := command.Run(ctx, p.stdout, p.stderr)
		if err == nil {
			return exitOK
		}
		if printError(p, err); ops.IsMisuse(err) {
			return exitUsage
		}
		return exitFailed
	})
}

// relayedNetwork is TCP on which some addresses are dialled through relays. The command chaos cuts and delays
// the links between its nodes there.
type relayedNetwork struct {
	net.ListenConfig
	relays map[string]string
}

// DialContext implements broker.Network.
func (n *relayedNetwork) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, cmp.Or(n.relays[address], address))
}
