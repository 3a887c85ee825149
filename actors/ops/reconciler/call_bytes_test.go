package reconciler

import (
	"testing"

	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	const report = `{"controller":2,"metadata_version":0,"automatic_moves":"",` +
		`"automatic_moves_configured":false,"balancing":false,"running":0,"waiting":0,"held":0,"bytes_left":0,` +
		`"seconds_left":0,"running_by_reason":null,"waiting_by_reason":null,"moves":null,"nodes":null,` +
		`"obstacles":null,"recoveries":null}`
	linktest.Golden(t, describeMethod, 11, Describe{Preview: true}, `d{"preview":true}`, Report{Controller: 2}, report)
	linktest.Golden(t, pollMethod, 11, pollRequest{Report: Report{Controller: 2}}, "p"+report,
		&nodeUsage{}, `{"disk":{"Total":0,"Free":0,"Reserve":0,"Replicas":0},"replicas":null}`)
}
