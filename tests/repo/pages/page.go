package pages

import (
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
)

// step is one thing that a page does: a file that is written, or a command and what it prints.
type step struct {
	heading string // of the part of the page
	machine string // "node-1"
	file    string // to write; empty for a command
	text    string // of the file, or the command
	output  []string
	from    int      // first line of the output in the page
	printed []string // what the command printed when it ran
}

// refuses reports whether the page shows that the command fails.
func (s *step) refuses() bool {
	isError := func(line string) bool { return strings.HasPrefix(line, "chronik-server: ") }
	return slices.ContainsFunc(s.output, isError)
}

var (
	prompt = regexp.MustCompile(`^(node-[0-9]|laptop)\$ (.*)$`)
	title  = regexp.MustCompile(`^# (node-[0-9](?:, node-[0-9])*): (/\S+)$`)
)

// read returns the steps of a page: blocks of kind console hold commands after a prompt, blocks of kind toml
// begin with a comment that names machines and a file.
func read(lines []string) (steps []step) {
	heading, kind := "", ""
	var open *step
	for number, line := range lines {
		switch {
		case strings.HasPrefix(line, "```"):
			kind, open = strings.TrimPrefix(line, "```"), nil
		case kind == "" && strings.HasPrefix(line, "## "):
			heading = strings.TrimPrefix(line, "## ")
		case kind == "toml":
			if named := title.FindStringSubmatch(line); named != nil {
				steps = append(steps, files(heading, named[1], named[2], lines[number:])...)
			}
		case kind == "console":
			if typed := prompt.FindStringSubmatch(line); typed != nil {
				steps = append(steps, step{heading: heading, machine: typed[1], text: typed[2], from: number + 1})
				open = &steps[len(steps)-1]
			} else if open != nil {
				open.output = append(open.output, line)
			}
		}
	}
	return steps
}

// files returns a step for each machine that gets the file at the beginning of lines.
func files(heading, machines, path string, lines []string) (steps []step) {
	end := 0
	for !strings.HasPrefix(lines[end], "```") {
		end++
	}
	for machine := range strings.SplitSeq(machines, ", ") {
		text := strings.Join(lines[:end], "\n") + "\n"
		steps = append(steps, step{heading: heading, machine: machine, file: path, text: text})
	}
	return steps
}

var (
	identity = regexp.MustCompile(`\w+-unmirrored-\w+|[A-Za-z0-9_-]{22}`) // of a topic or a cluster
	number   = regexp.MustCompile(`[0-9]+(\.[0-9]+)?`)
)

// alike reports whether two lines say the same but for ids, numbers and the blanks that line them up.
func alike(a, b string) bool { return plain(a) == plain(b) }

func plain(line string) string {
	return strings.Join(strings.Fields(number.ReplaceAllString(identity.ReplaceAllString(line, "0"), "0")), " ")
}

// missing returns the first line of a page's output that was not printed, in their order. A line "..." stands
// for any that are left out.
func missing(want, got []string) (string, bool) {
	for _, line := range want {
		if line == "..." || strings.TrimSpace(line) == "" {
			continue
		}
		for len(got) > 0 && !alike(line, got[0]) {
			got = got[1:]
		}
		if len(got) == 0 {
			return line, true
		}
		got = got[1:]
	}
	return "", false
}

var gap = regexp.MustCompile(` {2,}`)

// aligned puts the columns of tables under each other again, after addresses of another length were put in.
func aligned(text string) string {
	var b strings.Builder
	columns := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, line := range strings.SplitAfter(text, "\n") {
		_, _ = columns.Write([]byte(gap.ReplaceAllString(line, "\t"))) // a strings.Builder takes everything
	}
	_ = columns.Flush()
	return b.String()
}
