package tier_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

func TestAFailedReadIsAProblemUntilItsObjectIsRepairedOrDeleted(t *testing.T) {
	tiered(t, func(w *world) {
		objects := w.objects()
		fail := func(segment int) (repair func()) {
			repair = w.truncate(objects[2*segment+1])
			if _, err := w.fetch(9 * int64(segment)); err == nil {
				w.t.Error("a truncated object was served")
			}
			w.read(63)
			w.wantProblem(objects[2*segment+1])
			return repair
		}
		fail(0)()
		w.wantProblem("")

		fail(2)
		var offsets kadm.Offsets
		offsets.AddOffset(topic, 0, 27, -1)
		_, err := w.admin.DeleteRecords(w.t.Context(), offsets)
		must(w.t, err)
		w.wantProblem("")

		fail(4)
		_, err = w.admin.DeleteTopic(w.t.Context(), topic)
		must(w.t, err)
		w.wantProblem("")
	})
}

func TestAMissingObjectIsAProblemBeforeAnybodyReadsIt(t *testing.T) {
	tiered(t, func(w *world) {
		pass(lag + 3*grace)
		objects := w.objects()
		repair := w.truncate(objects[3])
		w.wantProblem(objects[3])
		repair()
		w.wantProblem("")

		must(w.t, w.bucket().Remove(w.t.Context(), objects[4]))
		w.wantProblem(objects[4])
		w.wantProblem("the bucket has lost records of events-0 from offset 18 on")
		var offsets kadm.Offsets
		offsets.AddOffset(topic, 0, 27, -1)
		_, err := w.admin.DeleteRecords(w.t.Context(), offsets)
		must(w.t, err)
		w.wantProblem("")
	})
}
