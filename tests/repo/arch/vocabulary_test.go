package arch

import (
	"go/ast"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// retiredWords are private metaphors, each with the term that Kafka, Raft or Go has for the same thing.
var retiredWords = map[string]string{
	"asker": "caller", "crowded": "under backpressure", "culprit": "failed message", "detour": "direct write",
	"dirt": "dirty ratio", "door": "listener", "errand": "background task", "forsake": "force-remove",
	"founder": "initial voter", "handout": "share-partition", "inquest": "quorum-loss check", "metronome": "ticker",
	"mishap": "failure", "parting": "log divergence", "placer": "direct writer", "pulse": "heartbeat",
	"recall": "remote fetch", "recalled": "remote fetch", "refusable": "request", "rim": "I/O goroutine",
	"sharer": "snapshot source", "stranger": "unknown peer or client", "succession": "unclean recovery",
	"tenure": "directory ownership", "visitor": "connection info", "flights": "in-flight frames",
}

// retiredNames are ordinary English in a sentence, but say nothing in the name of a file or an identifier.
var retiredNames = map[string]string{
	"book": "authenticator or manager", "departing": "unregistering", "duty": "upload state", "emptying": "draining",
	"forming": "bootstrap", "gate": "authenticator", "judge": "plan or check", "life": "generation",
	"lives": "generations", "modern": "KIP-848", "postponed": "stash", "remembered": "cached",
	"resigning": "controlled shutdown", "said": "reported", "shedding": "local deletion", "sparing": "disk replacement",
	"standing": "replica state", "visit": "connection statistics", "withheld": "delayed", "yielding": "witness removal",
}

// releasedNames contain a retired word, and have to stay because a stored format or a library has them.
var releasedNames = []string{
	"Founder", "Founders", "GetFounders", // of the metadata's protobuf schema, and the fields that hold them
	"Standing", "Succession", "GetSuccession", "PartitionSuccession", // generated from the metadata's protobuf schema
	"SimpleVisitor", "DoVisitExtensionRangeNode", // of protocompile
	"Visit", "VisitAll", // of package flag
	"Modern2023", "Modern2026", // of go-pkcs12
}

var (
	identifier = regexp.MustCompile(`\w+`)
	camelWord  = regexp.MustCompile(`[A-Z]?[a-z]+`)
	// A quotation names a released setting, metric or actor path. So does a name in a card, the tree or a file format.
	quotation = regexp.MustCompile("`[^`\n]*`|\"[^\"\n]*\"|(─|\tactor +) \\w+|\tchildren .*(\n\t .*)*|\t\\w+=")
)

func checkWords(t *testing.T, where, text string, retired ...map[string]string) {
	t.Helper()
	for _, name := range identifier.FindAllString(text, -1) {
		for _, word := range camelWord.FindAllString(name, -1) {
			word = strings.ToLower(word)
			for _, terms := range retired {
				term, found := terms[word]
				if !found {
					term, found = terms[strings.TrimSuffix(word, "s")]
				}
				if found && !slices.Contains(releasedNames, name) {
					t.Errorf("%s has %q; use the field's term, such as %q", where, name, term)
				}
			}
		}
	}
}

func TestCodeHasNoRetiredWords(t *testing.T) {
	for _, d := range everything(t) {
		for _, f := range d.files {
			if f.generated {
				continue
			}
			checkWords(t, f.path, f.path, retiredWords, retiredNames)
			checked := map[string]bool{}
			ast.Inspect(f.tree, func(node ast.Node) bool {
				if name, ok := node.(*ast.Ident); ok && !checked[name.Name] {
					checked[name.Name] = true
					checkWords(t, line(name), name.Name, retiredWords, retiredNames)
				}
				return true
			})
			for _, comment := range f.tree.Comments {
				checkWords(t, line(comment), quotation.ReplaceAllString(comment.Text(), ""), retiredWords)
			}
		}
	}
}

func TestTheManualHasNoRetiredWords(t *testing.T) {
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "tests/*/README.md", "tests/*/*/README.md"} {
		pages, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil || len(pages) == 0 {
			t.Fatalf("found no pages %s: %v", pattern, err)
		}
		for _, page := range pages {
			text, err := os.ReadFile(page)
			if err != nil {
				t.Fatal(err)
			}
			checkWords(t, page, quotation.ReplaceAllString(string(text), ""), retiredWords)
		}
	}
}
