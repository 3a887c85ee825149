package pages

import (
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// problem is an alarm as the overview shows it.
type problem struct {
	Text    string
	Details []string  // These sentences name the consequences and give advice.
	Since   time.Time // This is when the console of this node first showed the alarm.
}

// problemTracker records when each current alarm was first shown.
type problemTracker struct {
	mu      sync.Mutex
	since   map[string]time.Time // The keys are those of the alarms.
	updated time.Time
}

// unobservedAfter is longer than any pause of an open page. An alarm or a reassignment that no page has shown
// for so long may have ended and begun again.
const unobservedAfter = 2 * maxPause

// track returns the alarms as problems, and forgets those that have ended.
func (t *problemTracker) track(alarms []admin.Alarm) []problem {
	t.mu.Lock()
	defer t.mu.Unlock()
	now, current := time.Now(), map[string]time.Time{}
	problems := make([]problem, len(alarms))
	for i, alarm := range alarms {
		since, known := t.since[alarm.Key]
		if !known || now.Sub(t.updated) > unobservedAfter {
			since = now
		}
		current[alarm.Key] = since
		details := sentencesOf(alarm.Consequences...)
		if alarm.Advice != "" {
			details = append(details, sentencesOf(alarm.Advice)...)
		}
		problems[i] = problem{Text: sentence(errorText(alarm.Text)), Details: details, Since: since}
	}
	t.since, t.updated = current, now
	return problems
}

type errorText string

func (e errorText) Error() string { return string(e) }
