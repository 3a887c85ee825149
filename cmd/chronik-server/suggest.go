package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/cmd/commands/completion"
	"github.com/chronik-go/chronik/internal/spelling"
)

// synonyms lists, for a command or flag of ours, the words that Kafka's tools, kcat and rpk have for about
// the same. They are hints and no aliases, because their arguments or their effects differ.
var synonyms = map[string]string{
	"start": "run serve server", "read": "-C tail cat", "write": "-P send", "list": "ls show describe",
	"topic list": "-L metadata", "cluster status": "broker brokers node nodes quorum",
	"show": "get info lag offsets", "create": "add new", "add": "create set", "allow": "add create grant",
	"set": "add create update edit alter-config add-partitions", "delete": "rm remove", "remove": "rm delete",
	"trim": "truncate purge", "seek": "reset", "rebalance": "reassign-partitions",
	"group": "consumer-groups share-groups", "profile": "context", "bench": "perf-test", "import": "mirror",
	"transaction": "txn", "transaction list": "find-hanging", "abort": "force-terminate",
	"copy": "cp replay", "delete-offsets": "offset-delete",

	"--server":         "--zookeeper --bootstrap-controller --broker --host",
	"--command-config": "-X --consumer-property --producer-property --command-property",
	"--password-file":  "--password", "--user": "--username", "--mechanism": "--sasl-mechanism",
	"--tls": "--ssl --tls-enabled", "--ca": "--tls-truststore --cacert", "--cert": "--tls-cert",
	"--cert-key": "--tls-key", "--json": "-J --output", "--yes": "--execute --force --no-confirm",
	"--group": "-G", "--compression": "-z --compression-codec", "--replication-factor": "--replicas",
	"--key-separator": "-K --property --reader-property", "--format": "--property --formatter-property",
	"--to start": "--to-earliest", "--to end": "--to-latest",
	"--to":   "--to-offset --to-datetime --shift-by --by-duration",
	"--size": "--record-size", "--rate": "--throughput", "--version": "-v",
}

// argumentFlags are the flags of other tools whose values are arguments here.
var argumentFlags = strings.Fields("--topic -t --group --entity-name --add-config --operation --principal " +
	"--allow-principal --deny-principal")

// unknownWordError says what an unknown command or flag after a command may have meant.
func unknownWordError(at *kong.Node, word string) error {
	problem := "unknown command " + word
	if strings.HasPrefix(word, "-") {
		problem = "unknown flag " + word
	}
	if len(at.Positional) > 0 && slices.Contains(argumentFlags, word) {
		return fmt.Errorf("%s; give its value as an argument: %s", problem, at.Summary())
	}
	for _, leaf := range at.Leaves(true) {
		if slices.Contains(wordsAt(leaf), word) && !slices.Contains(wordsAt(at), strings.TrimLeft(word, "-")) {
			return fmt.Errorf("%s here; it goes after a command, such as %s", problem, pathOf(leaf))
		}
	}
	meant := suggestions(at, word)
	if len(meant) == 0 {
		return errors.New(problem)
	}
	return fmt.Errorf(`%s, did you mean "%s"?`, problem, strings.Join(meant, `" or "`))
}

// suggestions tries the words of other tools, typing errors, abbreviations, and commands at other places.
func suggestions(at *kong.Node, word string) (meant []string) {
	known, lower := wordsAt(at), strings.ToLower(strings.TrimSpace(word))
	bare := strings.TrimLeft(lower, "-")
	if slices.Contains(known, bare) {
		return []string{bare}
	}
	for _, ours := range slices.Sorted(maps.Keys(synonyms)) {
		theirs := strings.Fields(synonyms[ours])
		if slices.Contains(known, strings.Fields(ours)[0]) &&
			(slices.Contains(theirs, word) || slices.Contains(theirs, bare)) {
			meant = append(meant, ours)
		}
	}
	if meant != nil || len(bare) < 2 {
		return meant
	}
	root := at
	for root.Parent != nil {
		root = root.Parent
	}
	for _, leaf := range root.Leaves(true) {
		if (at == root || leaf.Parent == root) && (leaf.Name == lower || slices.Contains(leaf.Aliases, lower)) {
			meant = append(meant, root.Name+" "+pathOf(leaf))
		}
	}
	if meant != nil {
		return meant[:min(len(meant), 2)]
	}
	if near, found := spelling.Nearest(lower, known); found {
		return []string{near}
	}
	return slices.DeleteFunc(known, func(one string) bool { return !strings.HasPrefix(one, lower) })
}

// wordsAt returns the commands and flags that may follow a command, with their aliases.
func wordsAt(command *kong.Node) (words []string) {
	for _, child := range command.Children {
		words = append(append(words, child.Name), child.Aliases...)
	}
	for _, flag := range slices.Concat(command.AllFlags(false)...) {
		words = append(words, completion.Spellings(flag)...)
	}
	return words
}
