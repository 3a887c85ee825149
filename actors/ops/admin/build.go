package admin

import (
	"fmt"
	"runtime/debug"

	"github.com/chronik-go/chronik/internal/lazy"
)

const (
	module = "github.com/chronik-go/chronik"
	// nextRelease is the version that these sources lead to.
	nextRelease = "v0.6.0"
)

// Build says from which sources the running binary was built.
type Build struct {
	Version  string `json:"version"`  // of the main module; see versionOf
	Revision string `json:"revision"` // of the source, empty if the build did not record it
	Modified bool   `json:"modified"` // the source had changes that the revision lacks
	Go       string `json:"go"`       // the tool chain
}

// ReadBuild returns what the tool chain recorded in the binary.
func ReadBuild() Build {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Build{Version: "unknown"}
	}
	build := Build{Version: versionOf(info.Main), Go: info.GoVersion}
	for _, setting := range info.Settings {
		switch setting.Key {
		case "vcs.revision":
			build.Revision = setting.Value
		case "vcs.modified":
			build.Modified = setting.Value == "true"
		}
	}
	return build
}

// untagged matches the time and the commit in the version that Go gives to a commit without a tag.
var untagged = lazy.Regexp(`\d{14}-[0-9a-f]{12}.*`)

// versionOf makes a build without a tag a pre-release of nextRelease. A program that embeds a node keeps its
// own version.
func versionOf(main debug.Module) string {
	switch commit := untagged().FindString(main.Version); {
	case main.Path == module && commit != "":
		return nextRelease + "-" + commit
	case main.Path == module && main.Version == "(devel)":
		return nextRelease + "-dev"
	}
	return main.Version
}

// String returns one readable line.
func (b Build) String() string {
	text := fmt.Sprintf("chronik-server %s, %s", b.Version, b.Go)
	if b.Revision != "" {
		text += ", revision " + b.Revision
	}
	if b.Modified {
		text += " with changes"
	}
	return text
}
