package main

import "github.com/chronik-go/chronik/cmd/commands/settings"

// A start looks at data directories as the check of a configuration does.
var storedNode, overlookedData = settings.StoredNode, settings.OverlookedData
