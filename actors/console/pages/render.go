package pages

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/show"
)

// frame is what templates get.
type frame struct {
	Title    string
	Node     int32 // that answers
	Menu     []entry
	Tabs     []entry
	Who      string // "": nobody logs in
	Messages []message
	Live     bool       // the page goes on while one looks
	Form     url.Values // what was typed, if a form was refused
	Again    string     // the form that a question is about
	Data     any        // of the page
}

type entry struct {
	Title, Path string
	Here        bool
}

// message is shown above a page. Its kind is good, bad or note.
type message struct{ Kind, Text string }

// frame puts the data of a page together with what is the same on all.
func (v *pageRequest) frame(one *page, data any) *frame {
	f := &frame{Title: cmp.Or(v.title, one.title), Node: v.host.NodeID, Form: v.form, Data: data}
	f.Tabs, f.Live = v.tabs, one.every > 0
	if !v.host.IsOpen() {
		f.Who = strings.TrimPrefix(v.who.Principal, "User:")
	}
	for _, other := range known {
		if other.place > 0 {
			path := strings.TrimSuffix(other.path, "{$}")
			here := v.path == path || one.section == path || path != "/" && strings.HasPrefix(v.path, path+"/")
			f.Menu = append(f.Menu, entry{other.title, path, here})
		}
	}
	for _, text := range v.notes {
		f.Messages = append(f.Messages, message{"note", text})
	}
	return f
}

// templates are those of the pages by name, each with the layout and the partials.
var templates map[string]*template.Template

func parseTemplates() map[string]*template.Template {
	layout := template.Must(template.New("").Funcs(functions()).ParseFS(embedded, "templates/layout/*.html"))
	entries, err := embedded.ReadDir("templates")
	if err != nil {
		panic("BUG: embedded templates: " + err.Error())
	}
	parsed := map[string]*template.Template{}
	for _, one := range entries {
		if name, is := strings.CutSuffix(one.Name(), ".html"); is {
			own := template.Must(layout.Clone())
			parsed[name] = template.Must(own.ParseFS(embedded, "templates/"+one.Name()))
		}
	}
	return parsed
}

// render sends a whole page.
func (s *site) render(w http.ResponseWriter, status int, name string, f *frame) {
	page, err := execute(name, "page", f)
	if err != nil {
		s.logFailure(name, err)
		http.Error(w, "This page has failed; the log of the node says why.", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write(page) // fails only when the browser has gone
}

// fragment returns the live part of a page.
func (s *site) fragment(name string, f *frame) []byte {
	part, err := execute(name, "whole-live", f)
	if err != nil {
		s.logFailure(name, err)
	}
	return part
}

func (s *site) logFailure(page string, err error) {
	s.host.Log.Error().Err(err).Str("page", page).Msg("page of the console failed")
}

func execute(name, block string, f *frame) ([]byte, error) {
	loadFiles()
	one := templates[name]
	if one == nil {
		return nil, fmt.Errorf("there is no template %s", name)
	}
	var out bytes.Buffer
	err := one.ExecuteTemplate(&out, block, f)
	return escapeControls(out.Bytes()), err
}

// escapeControls makes control characters and bidirectional marks in a page visible. The templates have none,
// so they come from untrusted text. URLs and the field "again" are percent-encoded, and so are not affected.
func escapeControls(page []byte) []byte {
	isControl := func(r rune) bool {
		return r == utf8.RuneError || r != '\n' && r != '\t' && (unicode.IsControl(r) || unicode.Is(unicode.Cf, r))
	}
	if !bytes.ContainsFunc(page, isControl) {
		return page
	}
	return []byte(show.Lines(string(page)))
}

// sentence formats an error for a page: redacted and capitalized.
func sentence(err error) string {
	if errors.Is(err, kgo.ErrClientClosed) {
		return "The node is stopping."
	}
	text := []rune(redact.Text(err.Error()))
	if len(text) > 0 {
		text[0] = unicode.ToUpper(text[0])
	}
	return string(text)
}
