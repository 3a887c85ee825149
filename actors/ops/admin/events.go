package admin

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/events"
)

// aboutParameter selects the events about a node, since the parameter node relays a request.
const aboutParameter = "about"

func listEvents(o *Options, w http.ResponseWriter, r *http.Request) {
	query, err := parseEventQuery(r.URL.Query())
	if err != nil {
		writeJSON(w, http.StatusBadRequest, Changed{Message: err.Error()})
		return
	}
	who, access := callerOf(r), o.current().Access
	who.Principal = cmp.Or(who.Principal, request.Anonymous) // The empty principal is that of a broker.
	writeJSON(w, http.StatusOK, o.Events(r.Context(), query, func(resource acl.Resource) bool {
		return who.trusted || access.Logins == nil || resource == acl.Cluster || // The route needs that.
			access.Env.May(who.Client, acl.Describe, resource)
	}))
}

// EventParameters returns the parameters of GET /admin/events for a query.
func EventParameters(query events.Query) url.Values {
	values := url.Values{}
	set := func(name, value string, isSet bool) {
		if isSet {
			values.Set(name, value)
		}
	}
	set("since", query.Since.UTC().Format(time.RFC3339Nano), !query.Since.IsZero())
	set("until", query.Until.UTC().Format(time.RFC3339Nano), !query.Until.IsZero())
	set("topic", query.Topic, query.Topic != "")
	set("group", query.Group, query.Group != "")
	for _, kind := range query.Kinds {
		values.Add("kind", string(kind))
	}
	set("limit", strconv.Itoa(query.Limit), query.Limit != 0)
	if query.Node != nil {
		values.Set(aboutParameter, fmt.Sprint(*query.Node))
	}
	return values
}

func parseEventQuery(values url.Values) (query events.Query, err error) {
	query.Topic, query.Group = values.Get("topic"), values.Get("group")
	query.Kinds = events.KindsOf(values["kind"]...)
	for name, at := range map[string]*time.Time{"since": &query.Since, "until": &query.Until} {
		if values.Has(name) && at.UnmarshalText([]byte(values.Get(name))) != nil {
			return query, errors.New(name + ": is no time in the form 2026-12-24T10:30:05Z")
		}
	}
	if values.Has(aboutParameter) {
		node, err := strconv.ParseUint(values.Get(aboutParameter), 10, 31)
		if query.Node = new(int32(node)); err != nil {
			return query, errors.New(aboutParameter + ": the id of a node is a number from 0 on")
		}
	}
	if values.Has("limit") {
		if query.Limit, _ = strconv.Atoi(values.Get("limit")); query.Limit < 1 || query.Limit > events.MaxLimit {
			return query, fmt.Errorf("limit: is a number from 1 to %d", events.MaxLimit)
		}
	}
	return query, query.Check()
}
