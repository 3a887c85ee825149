package admin

import (
	"net/http"
	"time"
)

// ClockJump is what POST /admin/clock takes.
type ClockJump struct {
	Millis int64 `json:"jump_ms"` // below zero: back
}

func jumpClock(o *Options, w http.ResponseWriter, r *http.Request) {
	var jump ClockJump
	if !read(w, r, &jump) {
		return
	}
	ahead := o.Clock.Jump(time.Duration(jump.Millis) * time.Millisecond)
	writeJSON(w, http.StatusOK, Changed{Success: true, Message: "the clock is " + ahead.String() + " ahead"})
}
