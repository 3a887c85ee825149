package completion

import (
	"context"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/access"
	"github.com/chronik-go/chronik/internal/show"
)

// lookupTimeout bounds a name lookup in the cluster. It is short because the user is waiting.
const lookupTimeout = time.Second

// candidates returns what may be typed at the end of a line, which begins with current.
func candidates(s *session.Session, root *kong.Node, before []string, current string) []candidate {
	at := walk(root, before)
	if at.flag == nil && !at.onlyArgs && strings.HasPrefix(current, "-") {
		name, value, isValue := strings.Cut(current, "=")
		flag := at.find(name)
		if !isValue || flag == nil {
			return at.orAliases(matching(at.flags(), current), current)
		}
		at.flag = flag
		found := matching(at.values(s), value)
		for i := range found {
			if found[i].word != files {
				found[i].word = name + "=" + found[i].word
			}
		}
		return found
	}
	all := at.values(s)
	if at.flag == nil && !at.onlyArgs {
		for _, child := range at.node.Children {
			if !child.Hidden {
				all = append(all, candidate{child.Name, child.Help})
			}
		}
		return at.orAliases(matching(all, current), current)
	}
	return matching(all, current)
}

// orAliases returns found, or if that is empty the aliases of commands and flags that begin with typed.
func (at *cursor) orAliases(found []candidate, typed string) []candidate {
	if len(found) > 0 || typed == "" {
		return found
	}
	for _, child := range at.node.Children {
		for _, alias := range child.Aliases {
			found = append(found, candidate{alias, child.Help})
		}
	}
	for _, flag := range slices.Concat(at.node.AllFlags(true)...) {
		for _, written := range Spellings(flag) {
			found = append(found, candidate{written, flag.Help})
		}
	}
	return matching(found, typed)
}

// flags returns what may be given here, the command's own first.
func (at *cursor) flags() []candidate {
	var found []candidate
	groups := at.node.AllFlags(true)
	slices.Reverse(groups)
	for _, group := range groups {
		for _, flag := range group {
			found = append(found, candidate{"--" + flag.Name, flag.Help})
		}
	}
	return found
}

// values returns what the flag or argument at the cursor may be.
func (at *cursor) values(s *session.Session) []candidate {
	kind, enum := at.takes()
	names := enum
	switch kind {
	case "FILE", "DIR":
		return []candidate{{word: files}}
	case "TOPIC", "ON":
		names = lookupNames(s, at.where, "TOPIC")
	case "USER", "WHO":
		names = lookupNames(s, at.where, "USER")
	case "SETTING":
		names = policy.SettableNames()
	case "PROFILE":
		if all, err := session.ReadProfiles(s.Environ); err == nil {
			names = slices.Sorted(maps.Keys(all.Profile))
		}
	case "GROUP", "SUBJECT", "TENANT":
		names = lookupNames(s, at.where, kind)
	}
	var found []candidate
	for _, name := range names {
		found = append(found, candidate{word: name})
	}
	return found
}

// matching keeps the candidates with the typed prefix, except those that are unsafe to print to a terminal.
func matching(all []candidate, typed string) []candidate {
	return slices.DeleteFunc(all, func(one candidate) bool {
		return one.word != files && !strings.HasPrefix(one.word, typed) || one.word != show.Text(one.word)
	})
}

// lookupNames lists the topics, groups, users, tenants or subjects of the cluster that the flags in where
// select. It never prompts for a password, and ignores errors.
func lookupNames(s *session.Session, where []string, kind string) []string {
	flags := new(struct {
		session.Flags
		session.RegistryFlags
	})
	parser, err := kong.New(flags, kong.Exit(func(int) {}), kong.Writers(io.Discard, io.Discard),
		kong.ExplicitGroups([]kong.Group{{Key: session.Group}}))
	if err != nil {
		return nil
	}
	if _, err := parser.Parse(where); err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.Context, lookupTimeout)
	defer cancel()
	asking := session.New(session.World{
		Context: ctx, Environ: s.Environ, Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard,
	}, flags.WithRegistry(flags.RegistryFlags))
	defer asking.Close()
	if kind == "SUBJECT" {
		registry, err := asking.Registry()
		if err != nil {
			return nil
		}
		subjects, _ := registry.Subjects(ctx) // After a failure there are no candidates.
		return subjects
	}
	client, err := asking.Admin()
	if err != nil {
		return nil
	}
	var names []string
	switch kind {
	case "TOPIC":
		found, _ := client.ListTopics(ctx) // what did not answer is missing
		names = found.Names()
	case "GROUP":
		found, _ := client.ListGroups(ctx)
		names = found.Groups()
	case "TENANT":
		found, _ := new(access.ListTenants).Result(asking.Ops())
		for _, one := range found {
			names = append(names, one.Name)
		}
	case "USER":
		found, _ := client.DescribeUserSCRAMs(ctx)
		for _, one := range found.Sorted() {
			names = append(names, one.User)
		}
	}
	return names
}
