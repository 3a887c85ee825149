package bucket

import (
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
	"time"
)

type foreignAnswer struct {
	status int
	body   string
}

func (a foreignAnswer) send(w http.ResponseWriter) {
	w.WriteHeader(a.status)
	_, _ = io.WriteString(w, a.body) // the client notices
}

var foreignAnswers = []foreignAnswer{
	{404, ""}, {404, "404 page not found\n"}, {404, "<Error>no route</Error>"}, {400, ""}, {401, ""}, {403, ""},
	{403, "<html><body>Forbidden</body></html>"}, {200, ""}, {200, "<html><body>Maintenance</body></html>"},
}

func TestOnlyTheAnswersOfTheServiceCount(t *testing.T) {
	for _, answer := range foreignAnswers {
		inVirtualTime(t, func(t *testing.T, m *mock) {
			var unnoticed atomic.Int32
			options := m.options()
			options.Count = func(_ string, _ int64, err error) {
				if errors.Is(err, ErrMissing) {
					unnoticed.Add(1)
				}
			}
			m.intercept(func(w http.ResponseWriter, _ *http.Request) bool { answer.send(w); return true })
			b, ctx := m.open(t, options), t.Context()
			_, readErr := b.Read(ctx, "a", 100)
			_, listErr := b.List(ctx, "a")
			_, foldersErr := b.Folders(ctx, "a")
			for _, err := range []error{
				readErr, listErr, foldersErr, b.ReadAt(ctx, "a", make([]byte, 1), 0), b.Remove(ctx, "a"),
				b.Put(ctx, "a", BodyOf([]byte("data"))),
			} {
				says(t, err, errForeign(answer.status).Error())
				if errors.Is(err, ErrMissing) || errors.Is(err, ErrShort) {
					t.Errorf("%v is taken for a fact about the object: %v", answer, err)
				}
			}
			equal(t, unnoticed.Load(), nil, "0")
		})
	}
}

func TestCallsSucceedThoughAProxyAnswersEveryOtherRequest(t *testing.T) {
	for _, answer := range foreignAnswers {
		inVirtualTime(t, func(t *testing.T, m *mock) {
			var requests atomic.Int32
			m.intercept(func(w http.ResponseWriter, _ *http.Request) bool {
				intercepts := requests.Add(1)%2 == 1
				if intercepts {
					answer.send(w)
				}
				return intercepts
			})
			useEveryCall(t, m.open(t, m.options()), 3*mockPage)
		})
	}
}

func TestAnObjectIsEmptyOnlyIfTheListingAgrees(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, m *mock) {
		b, ctx := m.open(t, m.options()), t.Context()
		must(t, errors.Join(b.Put(ctx, "full", BodyOf([]byte("data"))), b.Put(ctx, "empty", BodyOf(nil))))
		m.intercept(func(w http.ResponseWriter, r *http.Request) bool {
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			return operationOf(r) == operationGet
		})
		data, err := b.Read(ctx, "empty", 4)
		equal(t, string(data), err, "")
		says(t, b.ReadAt(ctx, "empty", make([]byte, 1), 0), ErrShort.Error())
		_, err = b.Read(ctx, "full", 4)
		says(t, err, errForeign(200).Error())
		says(t, b.ReadAt(ctx, "full", make([]byte, 1), 0), errForeign(200).Error())
	})
}
