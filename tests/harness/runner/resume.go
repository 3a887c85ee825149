package main

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
)

// resume tests the packages that have not passed with their current inputs and these flags. The results of
// the others are carried over from the stage's last run, also if that run was interrupted.
func (c *collector) resume(root, results string, flags, packages []string) error {
	hashes, err := packageHashes(root, flags, packages)
	if err != nil {
		return err
	}
	var last stage
	_ = loadJSON(filepath.Join(results, c.stage.Name+".json"), &last) // Without a result, all packages run.
	current := map[string]bool{}
	for _, r := range last.Packages {
		current[r.Package] = r.Action == "pass" && hashes[r.Package] != "" &&
			hashes[r.Package] == last.Hashes[r.Package]
	}
	isOutdated := func(r result) bool { return !current[r.Package] }
	c.stage.Hashes = hashes
	c.stage.Packages = slices.DeleteFunc(last.Packages, isOutdated)
	c.stage.Tests = slices.DeleteFunc(last.Tests, isOutdated)
	c.stage.LeftOut = slices.DeleteFunc(last.LeftOut, func(dir string) bool { return !current[dir] })
	fmt.Fprintf(c.out, "%s: %d packages have passed with the same inputs\n", c.stage.Name, len(c.stage.Packages))

	missing := slices.DeleteFunc(slices.Clone(packages), func(dir string) bool {
		return current[path.Clean(dir)]
	})
	if len(missing) == 0 {
		return nil
	}
	failure := c.goTest(results, flags, missing)
	// If a file has changed during the run, nobody knows which version of it was tested.
	after, err := packageHashes(root, flags, packages)
	maps.DeleteFunc(hashes, func(dir, hash string) bool { return after[dir] != hash })
	return errors.Join(failure, err)
}

// packageHashes returns a hash for each argument that is the directory of a package, and none for patterns.
func packageHashes(root string, flags, arguments []string) (map[string]string, error) {
	tree, err := readCheckout(root)
	if err != nil {
		return nil, err
	}
	hashes := map[string]string{}
	for _, argument := range arguments {
		dir := path.Clean(argument)
		if _, found := tree.packages[dir]; found {
			hashes[dir] = tree.hash(tree.packages.inputsOf(dir), flags...)
		}
	}
	return hashes, nil
}
