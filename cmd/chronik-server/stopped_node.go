package main

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/adminclient/show"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/redact"
)

// changeStoppedNode changes the data directory of a stopped node and returns the exit status.
func changeStoppedNode(p process, line *commandLine, command string) int {
	out := show.NewPrinter(p.stdout, line.Storage.Sort.JSON, false)
	status := exitOK
	settings, _, err := line.settings(p.environ, false)
	if err != nil {
		printSettingsError(p.stderr, err)
		status = exitUsage
	} else if err = changeDataDir(p, line, command, &settings, out); err != nil {
		printError(p, err)
		status = exitFailed
	}
	if err != nil && out.JSON {
		_ = out.Value(map[string]string{"error": redact.Text(err.Error())}) // The command fails anyway.
	}
	return status
}

func changeDataDir(
	p process, line *commandLine, command string, settings *config.Config, out *show.Printer,
) error {
	if _, there := storedNode(settings.DataDir); !there {
		return fmt.Errorf("%s contains no data of a node", settings.DataDir)
	}
	if command == "recover" {
		return line.Recover.Run(settings, out)
	}
	ctx, cancel := untilSignal(p)
	defer cancel()
	return line.Storage.Sort.Run(ctx, settings, out)
}
