package pages

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// page is one address of the console. Its template is templates/<name>.html.
type page struct {
	name  string
	path  string // for http.ServeMux: /topics/{topic}
	title string
	place int           // in the navigation, from the left; 0: other pages lead here
	every time.Duration // how often the live part is made anew while somebody looks; 0: once
	show  func(*pageRequest) (any, error)
	does  map[string]action                             // by the value of the field "do" of its forms
	send  func(*pageRequest, http.ResponseWriter) error // in place of show: a file, for scripts and to keep

	section  string // the path of the menu entry that the page belongs to, unless its own path is below that
	fallback string // the page for people who may not see this one; "": they are told so
}

// known are all pages, in the order of the navigation.
var known []*page

// add makes a page known. Each page has a function in its own file for that, which load calls.
func add(one page) {
	known = append(known, &one)
	slices.SortStableFunc(known, func(a, b *page) int { return cmp.Compare(a.place, b.place) })
}

// handleGet serves a page, or the event stream of its live part.
func (s *site) handleGet(one *page) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if wantsEvents(r) {
			s.liveUpdates.follow(w, r, one)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		if one.fallback != "" {
			ctx = admin.Optional(ctx)
		}
		v := s.pageRequest(ctx, r)
		if one.send != nil {
			if err := one.send(v, w); err != nil {
				v.fail(w, err)
			}
			return
		}
		data, err := one.show(v)
		if one.fallback != "" && isForbidden(err) {
			http.Redirect(w, r, one.fallback, http.StatusSeeOther)
			return
		}
		flash := v.flash(w, r)
		if err != nil {
			v.fail(w, err)
			return
		}
		f := v.frame(one, data)
		if flash != "" {
			f.Messages = append([]message{{Kind: "good", Text: flash}}, f.Messages...)
		}
		s.render(w, http.StatusOK, one.name, f)
	}
}

// handlePost shows the confirmation page of an action, or performs the action.
func (s *site) handlePost(one *page) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		v := s.pageRequest(ctx, r)
		if err := r.ParseForm(); err != nil {
			v.fail(w, notFound("The form is too large or broken: %v", err))
			return
		}
		v.form = r.PostForm
		agreed := v.form.Has("again")
		if agreed { // the question had the first form in one field, so that its texts stay as they were
			first, err := url.ParseQuery(v.form.Get("again"))
			if err != nil {
				v.fail(w, notFound("The form is broken: %v", err))
				return
			}
			first.Set("word", v.form.Get("word"))
			v.form = first
		}
		does, exists := one.does[v.form.Get("do")]
		if !exists {
			v.fail(w, notFound("This page has no such form; load it again."))
			return
		}
		flash, to, shown, err := v.perform(does, agreed)
		if err != nil {
			v.again(w, one, err)
			return
		}
		if shown != nil {
			v.ask(w, one, shown)
			return
		}
		v.clientPool.renew(v.who)
		setFlash(w, flash)
		http.Redirect(w, r, cmp.Or(to, r.URL.RequestURI()), http.StatusSeeOther)
	}
}

// again shows the page with an error above it, and what was typed in its forms.
func (v *pageRequest) again(w http.ResponseWriter, one *page, problem error) {
	data, err := one.show(v)
	if err != nil {
		v.fail(w, problem)
		return
	}
	f := v.frame(one, data)
	f.Messages = append([]message{{"bad", sentence(problem)}}, f.Messages...)
	for _, typed := range f.Form {
		for i := range typed { // browsers end lines as HTTP does, and would show the mark of it
			typed[i] = strings.ReplaceAll(typed[i], "\r\n", "\n")
		}
	}
	v.render(w, statusOf(problem), one.name, f)
}

// fail shows an error in place of a page.
func (v *pageRequest) fail(w http.ResponseWriter, err error) {
	status := statusOf(err)
	title := map[int]string{
		http.StatusNotFound: "Not found", http.StatusForbidden: "Not allowed",
		http.StatusBadRequest: "That does not work",
	}[status]
	f := v.frame(&page{title: cmp.Or(title, "No answer")}, sentence(err))
	v.render(w, status, "problem", f)
}

// problem shows an error to somebody who may not see anything else.
func (s *site) problem(w http.ResponseWriter, status int, title, text string) {
	s.render(w, status, "problem", &frame{Title: title, Node: s.host.NodeID, Data: text})
}

const flashCookie = "chronik-flash"

// setFlash stores a message that the next page shows once.
func setFlash(w http.ResponseWriter, text string) {
	if text != "" {
		http.SetCookie(w, &http.Cookie{
			Name: flashCookie, Value: url.QueryEscape(text), Path: "/", MaxAge: 30, HttpOnly: true,
			SameSite: http.SameSiteStrictMode,
		})
	}
}

// flash returns the message of the last action and clears it.
func (v *pageRequest) flash(w http.ResponseWriter, r *http.Request) string {
	cookie, err := r.Cookie(flashCookie)
	if err != nil {
		return ""
	}
	http.SetCookie(w, &http.Cookie{Name: flashCookie, Path: "/", MaxAge: -1})
	text, _ := url.QueryUnescape(cookie.Value) // a broken one says nothing
	return text
}
