package main

import (
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"
)

// target is a system that there are programs for.
type target struct{ os, arch string }

func (t target) String() string { return t.os + "/" + t.arch }

var targets = []target{{"linux", "amd64"}, {"linux", "arm64"}, {"darwin", "amd64"}, {"darwin", "arm64"}}

// choose returns the targets to build for.
func choose(only string) ([]target, error) {
	var names []string
	for _, t := range targets {
		if t.String() == only {
			return []target{t}, nil
		}
		names = append(names, t.String())
	}
	if only != "" {
		return nil, fmt.Errorf("-only %s: there are %s", only, strings.Join(names, ", "))
	}
	return targets, nil
}

// release is one version of the program, compiled.
type release struct {
	version  string    // as semantic versioning writes it, without the v: "0.1.0"
	next     string    // the number in the first heading of the changelog
	revision string    // the commit
	time     time.Time // of the commit. Each file gets it, so that the same sources give the same bytes
	notices  []byte    // the licences of what is linked in
	targets  []target
	work     string // a folder for what is made on the way
	out      string // the folder for the results
}

// newRelease compiles the program for all targets and asks it for its version.
func newRelease(targets []target, work, out string) (*release, error) {
	r := &release{targets: targets, work: work, out: out}
	for _, t := range targets {
		fmt.Fprintln(os.Stderr, "compile for", t)
		if err := r.compile(t); err != nil {
			return nil, err
		}
	}
	if err := r.identify(r.program(targets[0])); err != nil {
		return nil, err
	}
	var err error
	r.notices, err = notices()
	return r, err
}

// program is the file of the compiled program.
func (r *release) program(t target) string {
	return filepath.Join(r.work, "chronik-server-"+t.os+"-"+t.arch)
}

func (r *release) compile(t target) error {
	program, err := filepath.Abs(r.program(t))
	if err != nil {
		return err
	}
	// Debug symbols are stripped: they are a third of the binary, and stack traces do not need them.
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=true", "-gcflags=all=-dwarf=false",
		"-tags=grpcnotrace", "-ldflags=-s -w", "-o", program, "./cmd/chronik-server")
	build.Dir, build.Stdout, build.Stderr = root, os.Stderr, os.Stderr
	// The builder's Go environment must not affect the result.
	build.Env = append(os.Environ(), "GOOS="+t.os, "GOARCH="+t.arch, "CGO_ENABLED=0", "GOFLAGS=", "GOWORK=off",
		"GOEXPERIMENT=", "GOAMD64=v1", "GOARM64=v8.0")
	if err := build.Run(); err != nil {
		return fmt.Errorf("compile for %s: %w", t, err)
	}
	return nil
}

// identify reads from the program what Go has written into it about the checkout.
func (r *release) identify(program string) error {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return err
	}
	for _, setting := range info.Settings {
		switch setting.Key {
		case "vcs.revision":
			r.revision = setting.Value
		case "vcs.time":
			if r.time, err = time.Parse(time.RFC3339, setting.Value); err != nil {
				return fmt.Errorf("time of the commit: %w", err)
			}
		}
	}
	if r.time.IsZero() {
		return errors.New("the sources are in no git checkout, so nobody knows their version; clone the repository")
	}
	changelog, err := os.ReadFile(filepath.Join(root, "CHANGELOG.md"))
	if err != nil {
		return err
	}
	_, heading, _ := strings.Cut(string(changelog), "\n## [")
	r.next, _, _ = strings.Cut(heading, "]")
	r.version = r.versionOf(info.Main.Version)
	fmt.Fprintln(os.Stderr, "version", r.version)
	return nil
}

// untagged matches the time and the commit in the version that Go gives to a commit without a tag.
var untagged = regexp.MustCompile(`\d{14}-[0-9a-f]{12}.*`)

// versionOf turns the version of the module into the one that the program prints, without the v.
func (r *release) versionOf(module string) string {
	if commit := untagged.FindString(module); commit != "" {
		return r.next + "-" + commit
	}
	return strings.TrimPrefix(module, "v")
}

// packageVersion converts a version for dpkg and rpm, in which a tilde sorts a pre-release before its
// release.
func packageVersion(version string) string {
	version, build, changed := strings.Cut(version, "+")
	number, before, early := strings.Cut(version, "-")
	if early {
		number += "~" + strings.ReplaceAll(before, "-", ".")
	}
	if changed {
		number += "+" + build
	}
	return number
}

// ask runs the program on this machine and returns what it prints.
func (r *release) ask(arguments ...string) ([]byte, error) {
	here := target{runtime.GOOS, runtime.GOARCH}
	if _, err := os.Stat(r.program(here)); err != nil {
		if err := r.compile(here); err != nil {
			return nil, err
		}
	}
	return exec.Command(r.program(here), arguments...).Output()
}

// save puts a file into the folder for the results.
func (r *release) save(name string, text []byte) error {
	return os.WriteFile(filepath.Join(r.out, name), text, 0o644)
}
