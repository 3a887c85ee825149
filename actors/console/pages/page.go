package pages

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/admin"
)

// page is one address of the console. Its template is templates/<name>.html.
type page struct {
	name  string
	path  string // for http.ServeMux: /topics/{topic}
	title string
	place int           // in the navigation, from the left; 0: other pages lead here
	every time.Duration // how often the live part is made anew while somebody looks; 0: once
	show  func(*visit) (any, error)
	does  map[string]action                       // by the value of the field "do" of its forms
	send  func(*visit, http.ResponseWriter) error // in place of show: a file, for scripts and to keep

	fallback string // the page for people who may not see this one; "": they are told so
}

// action is what a form does.
type action struct {
	// plan says what will happen. It is shown first, and the action is done when the person agrees. Nil: at
	// once.
	plan func(*visit) (*plan, error)
	// do does it. It returns what to say, and the page to go on with; "" is the one with the form.
	do func(*visit) (said, to string, err error)
}

// plan is what will happen.
type plan struct {
	Title     string   // a question: "Delete topic orders?"
	Sentences []string // what will be, one each
	Word      string   // to be typed by who means it, for what cannot be undone; "": a click will do
	Button    string   // what the button says: "Delete"
	Head      []string // of a table with each change, if there are many
	Rows      [][]string
	Texts     int // how many columns of it are text; those at their right are numbers
	// Seen stands for what the plan begins with. If that is another when the person agrees, because somebody
	// else has acted or the form was sent twice, the new plan is shown. "": it does not matter.
	Seen string
}

// known are all pages, in the order of the navigation.
var known []*page

// add makes a page known. Each calls it from an init function in its own file.
func add(one page) {
	known = append(known, &one)
	slices.SortStableFunc(known, func(a, b *page) int { return cmp.Compare(a.place, b.place) })
}

// look answers GET: with the page, or with its changes.
func (s *site) look(one *page) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if wantsEvents(r) {
			s.audience.follow(w, r, one)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), patience)
		defer cancel()
		if one.fallback != "" {
			ctx = admin.Optional(ctx)
		}
		v := s.visit(ctx, r)
		if one.send != nil {
			if err := one.send(v, w); err != nil {
				v.fail(w, err)
			}
			return
		}
		said := v.said(w, r)
		data, err := one.show(v)
		if one.fallback != "" && isForbidden(err) {
			http.Redirect(w, r, one.fallback, http.StatusSeeOther)
			return
		}
		if err != nil {
			v.fail(w, err)
			return
		}
		f := v.frame(one, data)
		if said != "" {
			f.Messages = append([]message{{Kind: "good", Text: said}}, f.Messages...)
		}
		s.render(w, http.StatusOK, one.name, f)
	}
}

// act answers POST: it shows what will happen, or does it.
func (s *site) act(one *page) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), patience)
		defer cancel()
		v := s.visit(ctx, r)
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
		if does.plan != nil && !v.agreed(w, one, does, agreed) {
			return
		}
		said, to, err := does.do(v)
		if err != nil {
			v.again(w, one, err)
			return
		}
		v.people.renew(v.who)
		say(w, said)
		http.Redirect(w, r, cmp.Or(to, r.URL.RequestURI()), http.StatusSeeOther)
	}
}

// agreed tells whether the person has seen what will happen and wants it; else it shows that.
func (v *visit) agreed(w http.ResponseWriter, one *page, does action, clicked bool) bool {
	planned, err := does.plan(v)
	if err != nil {
		v.again(w, one, err)
		return false
	}
	typed, changed := v.form.Get("word"), v.form.Has("seen") && v.form.Get("seen") != planned.Seen
	if clicked && typed == planned.Word && !changed {
		return true
	}
	f := v.frame(one, planned)
	f.Live = false // nothing moves the button
	switch {
	case clicked && changed:
		f.Messages = append(f.Messages,
			message{"bad", "Nothing was done: this is not as it was when you were asked."})
	case clicked:
		f.Messages = append(f.Messages, message{"bad", "That is not " + planned.Word + ". Nothing was changed."})
	}
	v.form.Del("word")
	v.form.Set("seen", planned.Seen)
	f.Again = v.form.Encode()
	v.render(w, http.StatusOK, "plan", f)
	return false
}

// again shows the page with an error above it, and what was typed in its forms.
func (v *visit) again(w http.ResponseWriter, one *page, problem error) {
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
func (v *visit) fail(w http.ResponseWriter, err error) {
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

const saidCookie = "chronik-said"

// say has the next page tell what was done.
func say(w http.ResponseWriter, text string) {
	if text != "" {
		http.SetCookie(w, &http.Cookie{
			Name: saidCookie, Value: url.QueryEscape(text), Path: "/", MaxAge: 30, HttpOnly: true,
			SameSite: http.SameSiteStrictMode,
		})
	}
}

// said returns what the last action has left to tell, once.
func (v *visit) said(w http.ResponseWriter, r *http.Request) string {
	cookie, err := r.Cookie(saidCookie)
	if err != nil {
		return ""
	}
	http.SetCookie(w, &http.Cookie{Name: saidCookie, Path: "/", MaxAge: -1})
	text, _ := url.QueryUnescape(cookie.Value) // a broken one says nothing
	return text
}
