package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// chart writes the Helm chart as helm package does, with the version of the release in it.
func (r *release) chart() error {
	folder := filepath.Join(root, "packaging", "helm")
	var entries []entry
	err := filepath.WalkDir(folder, func(path string, found fs.DirEntry, err error) error {
		if err != nil || found.IsDir() {
			return err
		}
		relative, err := filepath.Rel(folder, path)
		if err != nil {
			return err
		}
		text, err := os.ReadFile(path)
		if filepath.Base(path) == "Chart.yaml" {
			text = []byte(strings.ReplaceAll(string(text), r.next+"-dev", r.version))
		}
		entries = append(entries, entry{name: filepath.ToSlash(relative), text: text})
		return err
	})
	if err != nil {
		return err
	}
	text, err := pack(entries, r.time)
	if err != nil {
		return err
	}
	if text, err = compress(text); err != nil {
		return err
	}
	return r.save(fmt.Sprintf("chronik-%s-chart.tgz", r.version), text)
}
