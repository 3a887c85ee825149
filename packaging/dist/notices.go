package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// legal matches the names of licence files.
var legal = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice)`)

// notices returns the licences of all linked libraries, most of which must be distributed with the binary.
func notices() ([]byte, error) {
	list := exec.Command("go", "list", "-tags=grpcnotrace", "-deps", "-f",
		"{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}\t{{.Dir}}{{end}}{{end}}", "./cmd/chronik-server")
	list.Dir, list.Stderr = root, os.Stderr
	list.Env = append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0", "GOFLAGS=", "GOWORK=off")
	found, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("list the libraries: %w", err)
	}
	libraries := slices.Sorted(strings.Lines(string(found)))
	goRoot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return nil, fmt.Errorf("find the licence of Go: %w", err)
	}
	var out bytes.Buffer
	out.WriteString("Chronik is under the Apache License 2.0, see LICENSE. It contains these libraries:\n")
	standard := "The Go standard library " + runtime.Version() + "\t" + string(goRoot)
	libraries = append([]string{standard}, libraries...)
	for _, line := range slices.Compact(libraries) {
		name, folder, _ := strings.Cut(strings.TrimSpace(line), "\t")
		if err := addLicences(&out, name, folder); err != nil {
			return nil, err
		}
	}
	if err := addBrowserLicences(&out); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// addBrowserLicences adds the licences of the JavaScript libraries that the console embeds.
func addBrowserLicences(out *bytes.Buffer) error {
	folder := filepath.Join(root, "actors/console/pages/static/third_party")
	libraries, err := os.ReadDir(folder)
	if err != nil {
		return err
	}
	for _, library := range libraries {
		if err := addLicences(out, library.Name(), filepath.Join(folder, library.Name())); err != nil {
			return err
		}
	}
	return nil
}

var rule = strings.Repeat("-", 100)

func addLicences(out *bytes.Buffer, library, folder string) error {
	files, err := os.ReadDir(folder)
	if err != nil {
		return err
	}
	before := out.Len()
	for _, file := range files {
		if file.IsDir() || !legal.MatchString(file.Name()) {
			continue
		}
		text, err := os.ReadFile(filepath.Join(folder, file.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "\n%s\n%s: %s\n\n%s\n", rule, library, file.Name(), bytes.TrimSpace(text))
	}
	if out.Len() == before {
		return fmt.Errorf("%s has no licence in %s, so it must not be passed on", library, folder)
	}
	return nil
}
