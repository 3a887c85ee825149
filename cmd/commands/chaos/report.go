package chaos

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/chronik-go/chronik/internal/chaos/schedule"
	"github.com/chronik-go/chronik/internal/show"
)

type verdict string

const (
	passed       verdict = "passed"
	failed       verdict = "failed"       // The program has done something wrong.
	inconclusive verdict = "inconclusive" // The run proves nothing about the program.
	interrupted  verdict = "interrupted"
)

// report is the result of the command.
type report struct {
	Verdict  verdict   `json:"verdict"`
	Runs     []outcome `json:"runs"`
	Warnings []string  `json:"warnings"`
	Failure  *failure  `json:"failure,omitempty"`

	first, last int // are the seeds that were to run
}

// outcome is the result of one run.
type outcome struct {
	Seed     int             `json:"seed"`
	Verdict  verdict         `json:"verdict"`
	Problem  string          `json:"problem,omitempty"`
	Seconds  float64         `json:"seconds"`
	Sent     int             `json:"sent"`
	Received *int            `json:"received,omitempty"`
	Faults   []schedule.Step `json:"faults"` // are those that have fired

	enabled   []int
	onCluster []int // see run
	timeline  []schedule.Line
	wrongAt   float64 // is when the first wrong record was fed, in the time of schedule.Step.Seconds
}

// failure is the run with the fewest faults of the first seed that has not passed.
type failure struct {
	outcome
	ShrinkRuns int             `json:"shrink_runs"`
	Timeline   []schedule.Line `json:"timeline"`
	Repeat     string          `json:"repeat"`

	isCutShort bool // The search for fewer faults has run out of time.
}

func (o outcome) summary() string {
	text := fmt.Sprintf("%s after %.0f s", o.Verdict, o.Seconds)
	if o.Verdict == passed {
		text += fmt.Sprintf(", with %s and %s",
			show.Counted(len(o.Faults), "fault", "faults"), show.Counted(o.Sent, "record", "records"))
	}
	if first, _, _ := strings.Cut(o.Problem, "\n"); first != "" {
		text += ": " + first
	}
	return text
}

func (f *failure) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "Timeline of seed %d:\n", f.Seed)
	for _, line := range f.Timeline {
		line.Text = show.Text(strings.ReplaceAll(line.Text, "\t", "    "))
		fmt.Fprintln(&text, line)
	}
	fmt.Fprintf(&text, "\n%s: %s\n", strings.ToUpper(string(f.Verdict)), show.Lines(f.Problem))
	switch {
	case f.Verdict != failed:
	case len(f.enabled) == 0:
		text.WriteString("\nThe program also fails without any fault.\n")
	default:
		if f.ShrinkRuns == 0 || f.isCutShort {
			text.WriteString("\nThis schedule has failed. With more time for --shrink, a shorter one may be found:\n")
		} else {
			fmt.Fprintf(&text, "\nThe shortest schedule that has failed, after %s:\n",
				show.Counted(f.ShrinkRuns, "further run", "further runs"))
		}
		for _, step := range f.Faults {
			fmt.Fprintf(&text, "%4d. %s\n", step.Number, show.Text(step.Description))
		}
	}
	if len(f.Faults) > 0 {
		fmt.Fprintf(&text, "\nThis repeats the faults, but not their timing, so it may take several tries:\n  %s\n",
			show.Lines(f.Repeat))
	}
	return text.String()
}

func (r *report) print(out io.Writer, asJSON bool) error {
	if asJSON {
		encoder := json.NewEncoder(out)
		encoder.SetEscapeHTML(false)
		encoder.SetIndent("", "  ")
		return encoder.Encode(r)
	}
	var text strings.Builder
	for _, warning := range r.Warnings {
		fmt.Fprintf(&text, "Warning: %s\n", warning)
	}
	if r.Failure != nil {
		fmt.Fprintf(&text, "\n%s", r.Failure)
	}
	if r.Verdict == passed {
		faults, records := 0, 0
		for _, run := range r.Runs {
			faults, records = faults+len(run.Faults), records+run.Sent
		}
		fmt.Fprintf(&text, "PASSED: %s, with %s and %s.\n", show.Counted(len(r.Runs), "seed", "seeds"),
			show.Counted(faults, "fault", "faults"), show.Counted(records, "record", "records"))
	}
	_, err := io.WriteString(out, text.String())
	return err
}

func (r *report) err() error {
	switch r.Verdict {
	case passed:
		return nil
	case failed:
		return fmt.Errorf("seed %d has failed", r.Failure.Seed)
	case inconclusive:
		return fmt.Errorf("seed %d proves nothing", r.Failure.Seed)
	}
	return errors.New("interrupted before all seeds have run")
}
