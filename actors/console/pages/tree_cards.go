package pages

import (
	"cmp"
	"embed"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/chronik-go/chronik/actors"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage"
)

// card is what the source says about an actor, in the doc.go of its package.
type card struct {
	Package      string // actors/frontend/conn
	About        string // the first sentence about the package
	Lines        []cardLine
	kind, parent string
}

// cardLine is one line of a card: "Loses", and what the actor loses when it fails.
type cardLine struct{ Key, Text string }

// cardKeys are the lines of a card in the order in which pages show them.
var cardKeys = []string{
	"Owns", "Parent", "Children", "On panic", "Loses", "Mailbox", "Blocks", "Receives", "Sends",
}

// Line returns what a card says, "" if there is no such line.
func (c *card) Line(key string) string {
	if c == nil {
		return ""
	}
	for _, one := range c.Lines {
		if one.Key == key {
			return one.Text
		}
	}
	return ""
}

// actorDocs is what the sources say about actors. They are a part of the program, so it is always about the
// version that runs.
type actorDocs struct {
	cards []*card
	roles map[string]string // what an actor is for, by the kinds on the way to it: broker/raft/group
}

var (
	sourcesOnce   sync.Once
	parsedSources *actorDocs
)

// sources parses the documents at the first call. See load for why it is no sync.OnceValue.
func sources() *actorDocs {
	sourcesOnce.Do(func() { parsedSources = parseSources() })
	return parsedSources
}

func parseSources() *actorDocs {
	k := &actorDocs{}
	for folder, files := range map[string]embed.FS{
		"actors": actors.Docs, "raftactor": raftactor.Docs, "storage": storage.Docs,
	} {
		err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			text, err := files.ReadFile(name)
			for _, one := range readCards(commentOf(string(text))) {
				one.Package = path.Join(folder, path.Dir(name))
				k.cards = append(k.cards, one)
			}
			return err
		})
		if err != nil {
			panic("BUG: embedded documents: " + err.Error())
		}
	}
	slices.SortFunc(k.cards, func(a, b *card) int { return strings.Compare(a.Package, b.Package) })
	drawing, err := actors.Docs.ReadFile("doc.go")
	if err != nil {
		panic("BUG: embedded drawing: " + err.Error())
	}
	k.roles = readDrawing(commentOf(string(drawing)))
	return k
}

// cardOf returns the card of an actor, nil if its package has none for it. Kinds are those on the way to it:
// some names, such as coordinator, are those of several kinds, which have different parents.
func (k *actorDocs) cardOf(kinds string) *card {
	var found *card
	for _, one := range k.cards {
		if one.kind != path.Base(kinds) {
			continue
		}
		if found == nil || one.parent == path.Base(path.Dir(kinds)) {
			found = one
		}
	}
	return found
}

// commentOf returns the comment at the beginning of a source file, without the slashes.
func commentOf(source string) string {
	var text strings.Builder
	for line := range strings.Lines(source) {
		comment, is := strings.CutPrefix(line, "//")
		if !is {
			break
		}
		text.WriteString(strings.TrimPrefix(comment, " "))
	}
	return text.String()
}

// readCards returns the cards in the comment of a package, which may have more than one actor.
func readCards(comment string) (cards []*card) {
	const start = "\n\tactor  "
	intro, _, _ := strings.Cut(comment, "\n\n")
	for i, part := range strings.Split(comment, start) {
		if i > 0 {
			part = intro + "\n" + start + part
		}
		if one := readCard(part); one != nil {
			cards = append(cards, one)
		}
	}
	return cards
}

// readCard finds the card in the comment of a package: lines of a key, at least two blanks, and a text, which
// lines that begin with blanks continue. It returns nil if there is none.
func readCard(comment string) *card {
	c, fields, last := &card{}, map[string]string{}, ""
	for line := range strings.Lines(comment) {
		line, inCard := strings.CutPrefix(strings.TrimRight(line, "\n"), "\t")
		key, text, _ := strings.Cut(line, "  ")
		key = strings.ToLower(key)
		switch {
		case !inCard:
			last = ""
		case key == "actor", key == "name", isCardKey(key):
			if last = key; fields[key] == "" {
				fields[key] = strings.TrimSpace(text)
			}
		case last != "" && strings.HasPrefix(line, " "):
			fields[last] += " " + strings.TrimSpace(line)
		default:
			last = ""
		}
	}
	c.kind, c.parent = kindOf(cmp.Or(fields["actor"], fields["name"])), kindOf(fields["parent"])
	if c.kind == "" || c.parent == "" {
		return nil
	}
	first, _, _ := strings.Cut(comment, "\n\n")
	about, _, _ := strings.Cut(strings.ReplaceAll(first, "\n", " "), ". ")
	c.About = strings.TrimSuffix(strings.TrimSpace(about), ".") + "."
	for _, key := range cardKeys {
		if text := fields[strings.ToLower(key)]; text != "" {
			c.Lines = append(c.Lines, cardLine{key, text})
		}
	}
	return c
}

func isCardKey(key string) bool {
	return slices.ContainsFunc(cardKeys, func(one string) bool { return strings.EqualFold(one, key) })
}

// kindOf returns what the actors of a kind have in common: the name up to the first mark in it.
func kindOf(name string) string {
	if at := strings.IndexAny(name, "-.,; "); at >= 0 {
		return name[:at]
	}
	return name
}

// readDrawing finds the tree in the comment of package actors: three columns for each level, a name, and what
// the actor is for.
func readDrawing(comment string) map[string]string {
	roles := map[string]string{}
	var above []string
	for line := range strings.Lines(comment) {
		line, drawn := strings.CutPrefix(strings.TrimRight(line, "\n"), "\t")
		rest := strings.TrimLeft(line, "│├└─ ")
		depth := len([]rune(line[:len(line)-len(rest)])) / 3
		name, role, _ := strings.Cut(rest, " ")
		branch := strings.HasSuffix(line[:len(line)-len(rest)], "─ ")
		if !drawn || !branch && name != "broker" || depth > len(above) {
			continue
		}
		above = append(above[:depth:depth], kindOf(name))
		roles[strings.Join(above, "/")] = strings.TrimSpace(role)
	}
	return roles
}
