package cluster

import (
	"errors"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Setting sets or unsets a setting of the cluster.
type Setting struct {
	Node   *nodeapi.Client
	Change admin.ChangeSetting // With DryRun, Run only prints the plan. With Confirm, it does not ask.

	result admin.SettingChanged // of the last request
}

// Run changes the setting, and prints the old and the new value.
func (c *Setting) Run(s *ops.Session) (err error) {
	if c.Change.DryRun {
		var plan *ops.Plan
		if plan, err = c.Plan(s); err == nil {
			err = printRisks(s, plan)
		}
	} else {
		err = s.Perform(c, c.Change.Confirm)
	}
	switch {
	case s.JSON && c.result.After.Key != "": // A script can read why it was refused.
		c.result.Success = err == nil
		return errors.Join(err, s.Value(c.result))
	case err != nil:
		return err
	}
	return s.Line("%s", show.Text(c.result.Message))
}

func printRisks(s *ops.Session, plan *ops.Plan) error {
	if s.JSON {
		return nil
	}
	var problems []error
	for _, risk := range plan.Risks() {
		problems = append(problems, s.Line("%s", show.Text(risk)))
	}
	return errors.Join(problems...)
}

// Plan implements ops.Change.
func (c *Setting) Plan(s *ops.Session) (*ops.Plan, error) {
	change := c.Change
	change.DryRun = true
	result, err := c.Node.ChangeSetting(s.Context, change)
	if c.result = result; err != nil {
		return nil, err
	}
	plan := &ops.Plan{
		Question: "Change " + result.After.Name() + " on all nodes?", Verb: "Change",
		Facts: []string{result.Message + "."}, Harms: result.Warnings, Warnings: result.Effects,
		State: show.Digest(result.Before.Value, result.After.Value),
		Done:  "The setting " + result.After.Name() + " was changed.",
	}
	if plan.Asks() {
		plan.Word = result.After.Key
	}
	plan.Send = func() (err error) {
		// The node refuses a harm that has come up since the plan, unless the user has agreed to any.
		change.DryRun, change.Confirm = false, change.Confirm || plan.NeedsYes()
		c.result, err = c.Node.ChangeSetting(s.Context, change)
		return err
	}
	return plan, nil
}
