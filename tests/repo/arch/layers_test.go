package arch

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// layerOf returns the index of a package's group in layers, or -1.
func layerOf(folder string) int {
	if folder == "actors" { // This package only embeds the cards, so every group may import it.
		return len(layers)
	}
	closest := -1
	for at, group := range layers {
		if within(folder, group) && (closest < 0 || len(group) > len(layers[closest])) {
			closest = at
		}
	}
	return closest
}

func TestImportsOnlyGoDown(t *testing.T) {
	for _, d := range everything(t) {
		if isHelper(d.path) {
			continue
		}
		if layerOf(d.path) < 0 {
			t.Errorf("%s is in none of the layers in table_test.go: move it into one", d.path)
		}
		for _, f := range d.files {
			for _, imported := range f.imports() {
				switch folder, own := ours(imported); {
				case !own:
				case layerOf(d.path) >= layerOf("internal") && within(d.path, "internal") && within(folder, "actors"):
					t.Errorf("%s imports %s, and the libraries of internal import nothing from actors", f.path, folder)
				case f.test:
				case isHelper(folder):
					t.Errorf("%s imports %s, which is for tests only", f.path, folder)
				case layerOf(folder) < layerOf(d.path):
					t.Errorf("%s imports %s, which is in a higher layer: turn the dependency round", f.path, folder)
				}
			}
		}
	}
}

func TestLayersNameOnlyWhatExists(t *testing.T) {
	for _, group := range layers {
		if !slices.ContainsFunc(everything(t), func(d *directory) bool { return within(d.path, group) }) {
			t.Errorf("the layers in table_test.go name %s, which does not exist", group)
		}
	}
}

func TestFoldersAreFew(t *testing.T) {
	for parent, limit := range maxFolders {
		entries, err := os.ReadDir(filepath.Join(root, parent))
		if err != nil {
			t.Fatal(err)
		}
		folders := slices.DeleteFunc(entries, func(entry os.DirEntry) bool { return !entry.IsDir() })
		if len(folders) > limit {
			t.Errorf("%s has %d folders, more than %d: put the new one into a group", parent, len(folders), limit)
		}
	}
}

// TestReservedLibraries leaves out examples: they show what a host application writes.
func TestReservedLibraries(t *testing.T) {
	for _, d := range everything(t) {
		for _, f := range d.files {
			if f.base() == "example_test.go" {
				continue
			}
			for _, imported := range f.imports() {
				for library, only := range reserved {
					permitted := slices.ContainsFunc(only.by, func(by string) bool { return within(d.path, by) })
					if within(imported, library) && !permitted && !isHelper(d.path) {
						t.Errorf("%s imports %s: only %s may, %s", f.path, imported, strings.Join(only.by, " and "), only.why)
					}
				}
			}
		}
	}
}

func TestEveryPackageHasOneDoc(t *testing.T) {
	for _, d := range everything(t) {
		documented := slices.ContainsFunc(d.files, func(f *source) bool {
			return f.base() == "doc.go" && f.tree.Doc.Text() != ""
		})
		if !documented {
			t.Errorf("%s has no doc.go with a package comment: say what it is, what it refuses to be, who imports it",
				d.path)
		}
		for _, f := range d.files {
			if f.base() != "doc.go" && !f.generated && strings.TrimSpace(f.tree.Doc.Text()) != "" {
				t.Errorf("%s has a package comment: it belongs into doc.go", f.path)
			}
		}
	}
}
