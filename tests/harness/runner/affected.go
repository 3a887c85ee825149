package main

import (
	"maps"
	"slices"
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
	for _, dir := range affected(packages, splitNames(changed+untracked)) {
		patterns = append(patterns, "./"+dir)
	}
	return patterns, nil
}

// affected returns the sorted directories of the packages whose tests can notice a change of these files.
func affected(packages goPackages, files []string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(packages)), func(dir string) bool {
		return !slices.Contains(files, makefile) && !slices.ContainsFunc(files, packages.inputsOf(dir).contains)
	})
}
