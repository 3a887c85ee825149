package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// checkout is the state of the working tree at one moment, with its uncommitted and untracked files.
type checkout struct {
	packages goPackages
	files    []hashedFile // They are sorted by name.
}

type hashedFile struct{ name, hash string }

// testVariable matches the environment variables that narrow or change what the suites do. A result that was
// obtained with one of them says nothing about a run without it.
var testVariable = regexp.MustCompile(
	`^(CHRONIK\w*|PACKAGES|ONLY|RECORDS|BOOTSTRAP|NODES|SUITES|FULL)=.`)

func readCheckout(root string) (*checkout, error) {
	listing, err := output(root, "git", "ls-files", "--cached", "--others", "--exclude-standard", "-z")
	if err != nil {
		return nil, err
	}
	c := new(checkout)
	for _, name := range splitNames(listing) {
		hash, err := hashFile(filepath.Join(root, name))
		if err == nil {
			c.files = append(c.files, hashedFile{name, hash})
		} else if !errors.Is(err, fs.ErrNotExist) { // Git lists a removed file until the removal is staged.
			return nil, err
		}
	}
	c.packages, err = listPackages(root)
	return c, err
}

// hashFile hashes what git records of a file: its content and whether it is executable.
func hashFile(name string) (string, error) {
	info, err := os.Stat(name)
	if err != nil || info.IsDir() {
		return "", err
	}
	content, err := os.ReadFile(name)
	return fmt.Sprintf("%x %o", sha256.Sum256(content), info.Mode()&0o100), err
}

// splitNames returns the sorted names that a git command has printed with -z.
func splitNames(listing string) []string {
	return slices.Sorted(strings.FieldsFuncSeq(listing, func(r rune) bool { return r == 0 }))
}

// hash identifies a run by its input files, its arguments, the toolchain and the environment.
func (c *checkout) hash(in *inputs, arguments ...string) string {
	digest := sha256.New()
	fmt.Fprintln(digest, runtime.Version(), runtime.GOARCH, os.Getenv("GOFLAGS"), os.Getenv("CGO_ENABLED"))
	fmt.Fprintf(digest, "%q %q\n", testVariables(), arguments)
	for _, file := range c.files {
		if in.contains(file.name) {
			fmt.Fprintln(digest, file.hash, file.name)
		}
	}
	return fmt.Sprintf("%.6x", digest.Sum(nil))
}

// testVariables returns those of the environment as sorted NAME=VALUE pairs.
func testVariables() []string {
	variables := slices.DeleteFunc(os.Environ(), func(pair string) bool {
		return !testVariable.MatchString(pair)
	})
	slices.Sort(variables)
	return variables
}
