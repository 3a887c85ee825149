package main

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/cmd/commands/session"
	checks "github.com/chronik-go/chronik/cmd/commands/settings"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// changeStoppedNode works on the data directory of a stopped node and returns the exit status.
func changeStoppedNode(p process, line *commandLine, command string) int {
	asJSON := line.Storage.Sort.JSON || line.Storage.Verify.JSON || line.Storage.Salvage.JSON
	out := show.NewPrinter(p.stdout, asJSON, false)
	status := exitOK
	settings, _, err := line.settings(p.environ, false)
	if err != nil {
		printSettingsError(p.stderr, err)
		status = exitUsage
	} else if err = changeDataDir(p, line, command, &settings, out); err != nil {
		printError(p, err)
		if status = exitFailed; ops.IsMisuse(err) {
			status = exitUsage
		}
	}
	if err != nil && out.JSON && !errors.Is(err, offline.ErrDamaged) { // Its report is the one document.
		_ = out.Value(map[string]string{"error": redact.Text(err.Error())}) // The command fails anyway.
	}
	return status
}

func changeDataDir(
	p process, line *commandLine, command string, settings *config.Config, out *show.Printer,
) error {
	isSalvageable := (command == "storage verify" || command == "storage salvage") &&
		datadir.LostOwner(vfs.OS(), settings.DataDir, settings.Disks()[1:]) != ""
	if _, there := checks.StoredNode(settings.DataDir); !there && !isSalvageable {
		return fmt.Errorf("%s contains no data of a node", settings.DataDir)
	}
	if command != "storage verify" && !line.Storage.Salvage.DryRun {
		restore, err := offline.BecomeOwner(settings.DataDir)
		defer restore()
		if err != nil {
			printError(p, err)
		}
	}
	ctx, cancel := untilSignal(p)
	defer cancel()
	prompt := &session.Session{Printer: out, World: session.World{
		Context: ctx, Environ: p.environ, Stdin: p.stdin, Stdout: p.stdout, Stderr: p.stderr,
	}}
	switch command {
	case "recover":
		if err := line.Recover.Consent(prompt.Ops()); err != nil {
			return err
		}
		return line.Recover.Run(vfs.OS(), settings, out)
	case "storage verify":
		return line.Storage.Verify.Run(prompt, settings)
	case "storage salvage":
		return line.Storage.Salvage.Run(prompt, settings)
	}
	return line.Storage.Sort.Run(ctx, settings, out)
}
