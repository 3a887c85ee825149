package admin

import "net/http"

// recentLog shows the last lines of the log.
func recentLog(o *Options, w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff") // text of clients is no page
	_, _ = w.Write(o.Recent())                          // fails only when the client has gone
}
