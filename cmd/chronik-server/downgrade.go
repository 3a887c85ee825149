package main

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// storingNothing are the words of the commands that store nothing in a cluster, or only records and offsets
// as any client does. A new command is watched until it is listed here, which costs it some requests.
var storingNothing = []string{
	"list", "show", "get", "check", "diff", "explain", "status", "plan", "verify", "read", "tree", "ready",
	"live", "can-stop", "scrub", "format", "backup", "client", "debug", "fault", "profile", "completion",
	"write", "seek",
}

// mayPreventDowngrade reports whether a command may store something that an older release cannot read.
func mayPreventDowngrade(parsed *kong.Context) bool {
	isDryRun := func(flag *kong.Flag) bool { return flag.Name == "dry-run" && !flag.Target.IsZero() }
	isListed := func(word string) bool { return slices.Contains(storingNothing, word) }
	return !slices.ContainsFunc(parsed.Flags(), isDryRun) &&
		!slices.ContainsFunc(strings.Fields(pathOf(parsed.Selected())), isListed)
}
