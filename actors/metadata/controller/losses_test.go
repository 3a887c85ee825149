package controller_test

import (
	"fmt"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

func TestReportsOfLossAreBoundedAndStayUntilTheyAreAcknowledged(t *testing.T) {
	planner, _ := controller.NewPlanner(1, nil, nil)
	i := image.New()
	expect := func(request any, kept, omitted int) {
		t.Helper()
		plan, err := planner.Plan(i, request)
		if err == nil {
			i, err = image.FromSnapshot(plan.Next.Snapshot())
		}
		if err != nil {
			t.Fatal(err)
		}
		if losses, more := image.Losses(i); len(losses) != kept || more != omitted {
			t.Fatalf("after %+v: got %d reports and %d more, want %d and %d", request, len(losses), more, kept, omitted)
		}
	}
	for n := 1; n <= 103; n++ {
		expect(controller.ReportLoss(fmt.Sprint("loss ", n)), min(n, 100), max(n-100, 0))
	}
	seen := i.Version()
	expect(controller.ReportLoss("loss 103"), 100, 3)
	expect(controller.AcknowledgeLosses(1), 100, 3)
	expect(controller.AcknowledgeLosses(seen), 1, 0)
	expect(controller.AcknowledgeLosses(1<<60), 0, 0)
	expect(controller.ReportLoss("later"), 1, 0)
}
