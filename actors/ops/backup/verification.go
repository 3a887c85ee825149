package backup

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/storage/bucket"
)

// The package comment says what these are for.
const (
	reverifyDelay    = time.Hour
	verifyRetryDelay = 5 * time.Minute
)

// maybeVerify starts a scheduled verification on the controller, if one is due.
func (a *Actor) maybeVerify(c *kit.Context) {
	m, env := &a.monitor, a.options.Node.Env
	interval, bytes := a.options.Verification()
	if interval < 0 || env.Controller() != env.NodeID { // Only the controller repeats a failed one.
		if !errors.Is(m.verifyErr, jobs.ErrNotStored) {
			m.verifyErr = nil
		}
		return
	}
	isVerification := func(open *job) bool { return open.Kind == Verify && open.Options.Backup == "" }
	archived := errors.Is(m.probeErr, bucket.ErrArchived)
	if m.Newest == nil || m.probeErr != nil && !archived || slices.ContainsFunc(a.open, isVerification) ||
		c.Now().Before(a.verifyAfter) {
		return
	}
	last, pause := m.since, min(interval, reverifyDelay)
	verified := m.Verification != nil && !m.Verification.Time.IsZero()
	if verified {
		if last = m.Verification.Time; len(m.Verification.Problems) == 0 {
			pause = interval
		}
	}
	elapsed := c.Now().Sub(last).Abs()
	if elapsed < pause && (!archived || m.Damage != "") {
		return
	}
	budget := int64(jobs.AllBytes)
	if bytes >= 0 {
		budget = bytes
		if verified && elapsed < interval { // An early verification reads only its share.
			budget = max(1, int64(float64(bytes)*elapsed.Seconds()/interval.Seconds()))
		}
	}
	a.add(c, &job{Task: Task{Kind: Verify}, scheduled: true, budget: budget})
}

// noteVerified takes the state of the bucket after a verification, and counts and logs a failure. Other
// nodes learn of the stored result from their next poll.
func (a *Actor) noteVerified(c *kit.Context, verification *job, m finished) {
	monitor := &a.monitor
	if probe := m.probe; probe != nil {
		known := monitor.Newest
		if monitor.probeErr = probe.err; probe.state.Findings.Compare(monitor.Findings) > 0 {
			monitor.State = probe.state
		}
		if known != nil && monitor.Newest != nil && known.Name == monitor.Newest.Name {
			monitor.Newest = known // It may say why old backups were not removed.
		}
	}
	a.reprobe(c)
	if verification.scheduled {
		interval, _ := a.options.Verification()
		if m.err == nil {
			a.verifyFailures = 0
		}
		// Each attempt may read the whole budget again.
		retry := backoff.Policy{Min: min(interval, verifyRetryDelay), Max: interval}
		if a.verifyAfter = c.Now().Add(retry.Pause(a.verifyFailures)); m.err != nil {
			a.verifyFailures++
		}
	}
	report, _ := m.result.(*jobs.Report)
	switch {
	case m.err == nil:
		if monitor.verifyErr = nil; len(report.Problems) > 0 {
			a.options.Metrics.verifyFailures.Inc()
			c.Log().Error().Str("problem", report.Problems[0]).Int("problems", len(report.Problems)).
				Msg("a backup has failed its verification")
		}
	case verification.scheduled || errors.Is(m.err, jobs.ErrNotStored):
		monitor.verifyErr = m.err
		a.options.Metrics.verifyFailures.Inc()
		c.Log().Warn().Err(m.err).Stringer("bucket", a.options.Node.Store).Msg("cannot verify the backup")
	}
}

// damage returns the reasons why the newest backup is known not to restore whole.
func (m *monitor) damage() (problems []string) {
	if m.Newest != nil && m.Damage != "" {
		problems = append(problems, fmt.Sprintf("backup %s failed its verification: %s; the next backup uploads "+
			"those records again", m.Newest.Name, m.Damage))
	}
	if v := m.Verification; v != nil && len(v.Problems) > 0 {
		problems = append(problems, fmt.Sprintf("the backups failed their verification: %s; repair that, and run "+
			"chronik-server backup verify", v.Problems[0]))
	}
	return problems
}
