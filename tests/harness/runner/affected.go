package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// goPackage is a package of the module. Directories are relative to the module root, with slashes.
type goPackage struct {
	imports     []string // These are the directories of the packages that its code imports.
	testImports []string // These are the directories of the packages that its tests import.
	readsTree   bool     // A path in its source leads out of its directory, so it may read any other file.
}

// parentPath matches the start of a string literal that leads to the parent directory.
var parentPath = regexp.MustCompile(`"\.\.[/"]`)

// Dependencies that no import shows.
var (
	// builds maps a package to the programs that it builds and runs.
	builds = map[string][]string{"tests/harness/node": {"cmd/chronik-server"}}
	// sourceCheckers analyse the Go source of the whole module.
	sourceCheckers = []string{"tests/repo/arch", "tests/repo/docs", "tests/compat/released"}
	// buildFiles decide how all packages are built and tested.
	buildFiles = []string{"go.mod", "go.sum", "Makefile"}
)

// affectedSince returns the packages whose tests can be affected by the differences between a commit and the
// working tree, including untracked files.
func affectedSince(root, commit string) ([]string, error) {
	changed, err := output(root,
		"git", "diff", "--name-only", "--no-renames", "-z", "--end-of-options", commit, "--")
	if err != nil {
		return nil, err
	}
	untracked, err := output(root, "git", "ls-files", "--others", "--exclude-standard", "-z")
	if err != nil {
		return nil, err
	}
	packages, err := listPackages(root)
	if err != nil {
		return nil, err
	}
	var patterns []string
	files := strings.FieldsFunc(changed+untracked, func(r rune) bool { return r == 0 })
	for _, dir := range affected(packages, files) {
		patterns = append(patterns, "./"+dir)
	}
	return patterns, nil
}

// affected returns the sorted directories of the packages whose tests can notice a change of these files.
func affected(packages map[string]goPackage, files []string) []string {
	tests, code := map[string]bool{}, map[string]bool{}
	dataChanged := false
	for _, file := range files {
		if slices.Contains(buildFiles, file) {
			return slices.Sorted(maps.Keys(packages))
		}
		dir := path.Dir(file)
		for _, found := packages[dir]; !found && dir != "."; _, found = packages[dir] {
			dir = path.Dir(dir)
		}
		tests[dir] = true
		// Any other file of a package may be embedded in it.
		if !strings.HasSuffix(file, "_test.go") && !strings.Contains(file, "/testdata/") {
			addImporters(packages, code, dir)
		}
		dataChanged = dataChanged || !strings.HasSuffix(file, ".go")
	}
	var dirs []string
	for dir, p := range packages {
		if tests[dir] || code[dir] || slices.ContainsFunc(p.testImports, func(d string) bool { return code[d] }) ||
			p.readsTree && dataChanged || slices.Contains(sourceCheckers, dir) && len(files) > 0 {
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	return dirs
}

// addImporters adds a package, and all packages whose code depends on it, to a set.
func addImporters(packages map[string]goPackage, set map[string]bool, dir string) {
	if set[dir] {
		return
	}
	set[dir] = true
	for importer, p := range packages {
		if slices.Contains(p.imports, dir) || slices.Contains(builds[importer], dir) {
			addImporters(packages, set, importer)
		}
	}
}

// listPackages returns the packages of the module by directory.
func listPackages(root string) (map[string]goPackage, error) {
	listing, err := output(root, "go", "list", "-e",
		"-json=ImportPath,Dir,Imports,TestImports,XTestImports,GoFiles,TestGoFiles,XTestGoFiles", "./...")
	if err != nil {
		return nil, err
	}
	packages := map[string]goPackage{}
	for decoder := json.NewDecoder(strings.NewReader(listing)); decoder.More(); {
		var listed struct {
			ImportPath, Dir                    string
			Imports, TestImports, XTestImports []string
			GoFiles, TestGoFiles, XTestGoFiles []string
		}
		if err := decoder.Decode(&listed); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		p := goPackage{
			imports: ownDirs(listed.Imports), testImports: ownDirs(append(listed.TestImports, listed.XTestImports...)),
		}
		for _, name := range slices.Concat(listed.GoFiles, listed.TestGoFiles, listed.XTestGoFiles) {
			source, err := os.ReadFile(filepath.Join(listed.Dir, name))
			if err != nil {
				return nil, err
			}
			p.readsTree = p.readsTree || parentPath.Match(source)
		}
		packages[strings.TrimPrefix(listed.ImportPath, module)] = p
	}
	return packages, nil
}

// ownDirs returns the directories of those import paths that belong to the module.
func ownDirs(paths []string) (dirs []string) {
	for _, importPath := range paths {
		if dir, own := strings.CutPrefix(importPath, module); own {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}
