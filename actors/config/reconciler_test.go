package config

import "testing"

func TestAutomaticMovesTakeTheUsualSpellings(t *testing.T) {
	for value, want := range map[string]bool{`false`: false, `"OFF"`: false, `true`: true, `" on "`: true} {
		c, _ := load(t, "reconciler.automatic_moves = "+value, nil, nil)
		if on, set := c.Reconciler.Automatic(); !set || on != want {
			t.Errorf("%s: got %v, set %v", value, on, set)
		}
	}
	if _, _, err := Load(Source{Environ: []string{"CHRONIK_RECONCILER_AUTOMATIC_MOVES=of"}}); err == nil {
		t.Error("a misspelt value is accepted")
	}
}
