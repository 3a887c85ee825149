package pages

import "testing"

func TestTheDiskMeterAgreesWithDf(t *testing.T) {
	for _, test := range []struct{ used, free, want int64 }{{50, 400, 12}, {50, 50, 50}, {7, 0, 100}, {0, 0, 0}} {
		if got := full(test.used, test.free); got != test.want {
			t.Errorf("%+v: got %d %%", test, got)
		}
	}
}
