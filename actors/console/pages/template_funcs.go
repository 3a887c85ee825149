package pages

import (
	"fmt"
	"html/template"
	"math"
	"net/url"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/access"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// functions returns those of templates. Numbers may be pointers; what is unknown is shown as a dash.
func functions() template.FuncMap {
	return template.FuncMap{
		"bytes":  bytesText,
		"count":  func(n any) string { return number(n, whole) },
		"rate":   func(n any) string { return number(n, rateText) },
		"length": func(n any) string { return number(n, lengthText) },
		"time":   timeElement,
		"path":   url.PathEscape,
		"plural": show.Counted[int],
		"join":   joined,
		"mood":   groupMood,
		"full":   full,
		"soon":   func(at time.Time) bool { return time.Until(at) < soon },

		"transactionLink": transactionLink,
		"transactionMood": transactionMood,
		"mirrorMood":      mirrorMood,
		"principals":      func(all []string) string { return strings.Join(access.NamesOf(all), ", ") },
	}
}

func bytesText(n any) string {
	return number(n, func(f float64) string { return show.Bytes(int64(f)) })
}

// soon is how long before its end a certificate stands out.
const soon = 30 * 24 * time.Hour

const unknown = "–"

// number writes a number with a unit, a dash if it is nil or NaN.
func number(n any, text func(float64) string) string {
	switch n := n.(type) {
	case nil:
	case int:
		return text(float64(n))
	case int32:
		return text(float64(n))
	case int64:
		return text(float64(n))
	case protocol.Offset:
		return text(float64(n))
	case uint64:
		return text(float64(n))
	case float64:
		if !math.IsNaN(n) {
			return text(n)
		}
	case *int64:
		if n != nil {
			return text(float64(*n))
		}
	case *float64:
		if n != nil {
			return number(*n, text)
		}
	default:
		panic(fmt.Sprintf("BUG: got a %T, want a number", n))
	}
	return unknown
}

func rateText(perSecond float64) string {
	if perSecond > 0 && perSecond < 10 {
		return fmt.Sprintf("%.1f", perSecond)
	}
	return show.Count(int64(perSecond))
}

// lengthText writes a length of time that is given in seconds.
func lengthText(seconds float64) string {
	return show.Time(time.Duration(seconds * float64(time.Second)))
}

func joined(values any, by string) string {
	text := strings.Trim(fmt.Sprint(values), "[]")
	return strings.ReplaceAll(text, " ", by)
}

// timeElement shows a point in time, in the zone of who reads it once the script has seen it.
func timeElement(at time.Time) template.HTML {
	if at.IsZero() {
		return unknown
	}
	at = at.UTC()
	return template.HTML(fmt.Sprintf(`<time datetime="%s">%s</time>`,
		at.Format(time.RFC3339Nano), at.Format("2006-01-02 15:04:05 UTC"))) // it has digits and such only
}

// full returns the percentage of a disk that is used, as df computes it: reserved blocks do not count.
func full(used, free int64) int64 {
	if used <= 0 {
		return 0
	}
	return int64(math.Ceil(100 * float64(used) / float64(used+free)))
}
