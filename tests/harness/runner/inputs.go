package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// goPackages holds the packages of the module by directory. Paths are relative to the module root, with
// slashes.
type goPackages map[string]goPackage

// goPackage says what the code of a package uses, and what its tests use.
type goPackage struct {
	imports, testImports []string // These are directories of packages.
	reads, testReads     []string // These are files and directories outside the package.
}

// makefile decides which packages are tested, and with which flags.
const makefile = "Makefile"

// Dependencies that no import shows.
var (
	// builds maps a package to the programs that it builds and runs.
	builds = map[string][]string{"tests/harness/node": {server}}
	// sourceCheckers analyse or build the Go source of the whole module.
	sourceCheckers = []string{"tests/repo/arch", "tests/repo/docs", "tests/compat/released"}
	// buildFiles decide how all packages are built.
	buildFiles = []string{"go.mod", "go.sum", "tests/goflags.sh"}
)

// inputs is the set of files whose changes some tests can notice.
type inputs struct {
	packages goPackages
	tested   map[string]bool // All files of these packages count.
	compiled map[string]bool // The tests and the test data of these packages do not count.
	paths    []string        // These files count, and all files below these directories.
}

// inputsOf returns the inputs of the tests of these packages.
func (packages goPackages) inputsOf(dirs ...string) *inputs {
	in := &inputs{packages, map[string]bool{}, map[string]bool{}, slices.Clone(buildFiles)}
	for _, dir := range dirs {
		in.tested[dir] = true
		in.addCode(dir)
		in.addCode(packages[dir].testImports...)
		in.paths = append(in.paths, packages[dir].testReads...)
		if slices.Contains(sourceCheckers, dir) {
			in.paths = append(in.paths, ".")
		}
	}
	return in
}

// addCode adds the code of these packages, and all that this code depends on.
func (in *inputs) addCode(dirs ...string) {
	for _, dir := range dirs {
		if !in.compiled[dir] {
			in.compiled[dir] = true
			in.paths = append(in.paths, in.packages[dir].reads...)
			in.addCode(slices.Concat(in.packages[dir].imports, builds[dir])...)
		}
	}
}

func (in *inputs) contains(file string) bool {
	dir := path.Dir(file)
	for _, found := in.packages[dir]; !found && dir != "."; _, found = in.packages[dir] {
		dir = path.Dir(dir)
	}
	// Any other file of a package may be embedded in it.
	isCode := !strings.HasSuffix(file, "_test.go") && !strings.Contains(file, "/testdata/")
	return in.tested[dir] || isCode && in.compiled[dir] || isWithin(file, in.paths...)
}

// isWithin reports whether name is one of the paths or lies below one. A path of files may have wildcards.
func isWithin(name string, paths ...string) bool {
	return slices.ContainsFunc(paths, func(parent string) bool {
		if strings.Contains(parent, "*") {
			matches, _ := path.Match(parent, name) // A test checks that each pattern matches a file.
			return matches
		}
		rest, found := strings.CutPrefix(name, parent)
		return parent == "." || found && (rest == "" || rest[0] == '/')
	})
}

// parentPath matches a string literal that leads to the parent directory, up to its first wildcard.
var parentPath = regexp.MustCompile(`"(\.\.(?:/[^"*]*)?)["*]`)

// outsidePaths returns the paths outside dir that a source file names. A literal that names nothing by itself
// is a part of a computed path, and stands for the whole tree.
func outsidePaths(root, dir string, source []byte) (paths []string) {
	for _, match := range parentPath.FindAllSubmatch(source, -1) {
		literal := string(match[1])
		name := path.Join(dir, literal)
		if _, err := os.Stat(filepath.Join(root, name)); err != nil || literal == ".." {
			name = "."
		}
		paths = append(paths, name)
	}
	return paths
}

// listPackages returns the packages of the module by directory.
func listPackages(root string) (goPackages, error) {
	listing, err := output(root, "go", "list", "-e", "-tags=simbugs,synctests",
		"-json=ImportPath,Dir,Imports,TestImports,XTestImports,GoFiles,TestGoFiles,XTestGoFiles", "./...")
	if err != nil {
		return nil, err
	}
	packages := goPackages{}
	for decoder := json.NewDecoder(strings.NewReader(listing)); decoder.More(); {
		var listed struct {
			ImportPath, Dir                    string
			Imports, TestImports, XTestImports []string
			GoFiles, TestGoFiles, XTestGoFiles []string
		}
		if err := decoder.Decode(&listed); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		dir := strings.TrimPrefix(listed.ImportPath, module)
		p := goPackage{
			imports: ownDirs(listed.Imports), testImports: ownDirs(append(listed.TestImports, listed.XTestImports...)),
		}
		for _, name := range slices.Concat(listed.GoFiles, listed.TestGoFiles, listed.XTestGoFiles) {
			source, err := os.ReadFile(filepath.Join(listed.Dir, name))
			if err != nil {
				return nil, err
			}
			if strings.HasSuffix(name, "_test.go") {
				p.testReads = append(p.testReads, outsidePaths(root, dir, source)...)
			} else if isWithin(dir, "tests") {
				p.reads = append(p.reads, outsidePaths(root, dir, source)...)
			}
		}
		packages[dir] = p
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
