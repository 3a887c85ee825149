package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

const usage = `usage:
  runner test NAME FLAGS... -- PACKAGES... [TESTS...]
  runner stage NAME COMMAND...
  runner report [-budgets FILE]
  runner verify [TARGETS...]
  runner status
  runner affected COMMIT`

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "runner:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 0 {
		return errors.New(usage)
	}
	command, args := args[0], args[1:]
	if command == execCommand && len(args) > 0 {
		return execTestBinary(args)
	}
	module, err := output("", "go", "env", "GOMOD")
	if err != nil {
		return err
	}
	root := filepath.Dir(strings.TrimSpace(module))
	results := cmp.Or(os.Getenv(resultsVariable), filepath.Join(root, "bin", "results"))
	switch separator := slices.Index(args, "--"); {
	case command == "test" && separator > 0:
		return runTests(os.Stdout, results, args[0], args[1:separator], args[separator+1:])
	case command == "stage" && len(args) > 1:
		return runStage(os.Stdout, results, args[0], args[1:])
	case command == "report" && len(args) == 0:
		return report(os.Stdout, results, nil)
	case command == "report" && len(args) == 2 && args[0] == "-budgets":
		limits, err := readBudgets(args[1])
		if err != nil {
			return err
		}
		return report(os.Stdout, results, limits)
	case command == "verify":
		return verification{os.Stdout, root, targets}.run(args)
	case command == "status" && len(args) == 0:
		return verification{os.Stdout, root, targets}.status()
	case command == "affected" && len(args) == 1:
		packages, err := affectedSince(root, args[0])
		fmt.Println(strings.Join(packages, "\n"))
		return err
	}
	return errors.New(usage)
}

// output runs a command in a directory and returns its standard output. An error includes the standard error.
func output(dir, program string, args ...string) (string, error) {
	command := exec.Command(program, args...)
	var messages strings.Builder
	command.Dir, command.Stderr = dir, &messages
	text, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", program, strings.Join(args, " "), err, &messages)
	}
	return string(text), nil
}
