package pages

import (
	"encoding/json"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console/history"
)

func addChartsPage() { add(page{name: "charts", path: "/charts", send: sendCharts}) }

// chartSet has the charts of one page, as static/charts.js reads them.
type chartSet struct {
	Times     []int64  `json:"times"`     // The times are in Unix seconds.
	Shortened bool     `json:"shortened"` // The history begins after the start of the range.
	Charts    []chart  `json:"charts"`
	Notes     []string `json:"notes,omitempty"`
}

type chart struct {
	Title string      `json:"title"`
	Unit  string      `json:"unit"` // The units are listed in static/chart_units.js.
	Lines []chartLine `json:"lines"`
}

type chartLine struct {
	Label  string      `json:"label"`
	Values chartValues `json:"values"`
}

// chartValues has a value for each time. A gap is NaN, which is null in JSON.
type chartValues []float64

// MarshalJSON implements json.Marshaler.
func (c chartValues) MarshalJSON() ([]byte, error) {
	values := make([]*float64, len(c))
	for i, value := range c {
		if !math.IsNaN(value) {
			values[i] = &c[i]
		}
	}
	return json.Marshal(values)
}

// sendCharts answers with a chartSet. An error is JSON too, so that the script can show its text.
func sendCharts(v *pageRequest, w http.ResponseWriter) error {
	w.Header().Set("Content-Type", "application/json")
	set, err := v.charts()
	if err != nil {
		w.WriteHeader(statusOf(err))
		return json.NewEncoder(w).Encode(map[string]string{"error": sentence(err) + "."})
	}
	return json.NewEncoder(w).Encode(set)
}

func (v *pageRequest) charts() (*chartSet, error) {
	query, err := parseChartQuery(v.query)
	if err != nil {
		return nil, err
	}
	past, err := v.host.History(v.who).Chart(v.ctx, query)
	if err != nil {
		return nil, err
	}
	return &chartSet{
		Times: append([]int64{}, past.Times...), Charts: chartsOf(query.Scope, past.Values), Notes: past.Notes,
		Shortened: len(past.Times) > 0 && time.Since(time.Unix(past.Times[0], 0)) < query.Range-2*past.Step,
	}, nil
}

// parseChartQuery reads the URL parameter range, and at most one of node, topic and group.
func parseChartQuery(values url.Values) (query history.Query, err error) {
	query.Range = 15 * time.Minute
	if text := strings.TrimSpace(values.Get("range")); text != "" {
		query.Range, err = config.ParseDuration(strings.ToLower(text))
		if err != nil || query.Range < time.Minute || query.Range > 24*time.Hour {
			return query, misuse("the range %q is not a duration from 1m to 24h", text)
		}
	}
	scopes := map[string]history.Scope{"node": history.Node, "topic": history.Topic, "group": history.Group}
	for parameter, scope := range scopes {
		if !values.Has(parameter) {
			continue
		}
		if query.Scope != history.Cluster {
			return query, misuse("name only one of node, topic and group")
		}
		query.Scope, query.Name = scope, values.Get(parameter)
	}
	if query.Scope == history.Node {
		id, err := strconv.ParseInt(strings.TrimSpace(query.Name), 10, 32)
		if err != nil {
			return query, misuse("%q is not the id of a node", query.Name)
		}
		query.Node, query.Name = int32(id), ""
	}
	return query, nil
}

// chartsOf arranges the series of a scope. It leaves out a line whose metric is absent, because the scope
// lacks it or the user may not see it, and a chart without lines.
func chartsOf(scope history.Scope, values map[history.Metric][]float64) []chart {
	type line struct {
		label  string
		metric history.Metric
	}
	charts := []chart{}
	draw := func(title, unit string, lines ...line) {
		c := chart{Title: title, Unit: unit}
		for _, l := range lines {
			if series, has := values[l.metric]; has {
				c.Lines = append(c.Lines, chartLine{l.label, series})
			}
		}
		if len(c.Lines) > 0 {
			charts = append(charts, c)
		}
	}
	if scope == history.Group {
		draw("Lag", "count", line{"Offsets", history.Lag})
		draw("Consumption", "count/s", line{"Offsets", history.Consumed})
		return charts
	}
	draw("Throughput", "bytes/s", line{"In", history.BytesIn}, line{"Out", history.BytesOut})
	if scope == history.Node {
		draw("Records", "count/s", line{"In", history.RecordsIn}, line{"Out (at most)", history.RecordsOut})
		draw("Requests", "count/s", line{"All types", history.Requests})
	}
	draw("Produce latency", "seconds", line{"Mean", history.ProduceMean}, line{"p99", history.ProduceP99})
	draw("Consumer lag", "count", line{"Offsets, all groups", history.Lag})
	used := "Used, all files"
	if scope == history.Cluster {
		used += ", sum of the nodes"
	}
	draw("Disk usage", "bytes", line{used, history.DiskUsed}, line{"One replica, local", history.Size})
	if scope == history.Node {
		draw("Free disk space", "bytes", line{"Free", history.DiskFree})
	}
	return charts
}
