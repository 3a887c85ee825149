package rest

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
)

// filtered marks a route that needs no permission, because it returns only what the caller may see.
const filtered = ^Action(0)

type route struct {
	method   string
	segments []string
	action   Action // needed on {subject}, or on the registry if the path has none
	serve    func(*request) (any, error)
}

func newRoute(pattern string, action Action, serve func(*request) (any, error)) route {
	method, path, _ := strings.Cut(pattern, " ")
	return route{method, splitPath(path), action, serve}
}

// routes are matched here and not by http.ServeMux, which redirects the path /contexts/./subjects and answers
// 404 and 405 in plain text.
var routes = []route{
	newRoute("GET /schemas/ids/{id}", filtered, (*request).getSchema),
	newRoute("GET /schemas/ids/{id}/schema", filtered, (*request).getSchemaText),
	newRoute("GET /schemas/ids/{id}/subjects", filtered, (*request).listSubjectsOfID),
	newRoute("GET /schemas/ids/{id}/versions", filtered, (*request).listVersionsOfID),
	newRoute("GET /schemas/guids/{guid}", filtered, (*request).getSchemaByGUID),
	newRoute("GET /schemas/guids/{guid}/ids", filtered, (*request).listIDsOfGUID),
	newRoute("GET /schemas/types", filtered, (*request).listTypes),
	newRoute("GET /schemas", filtered, (*request).listSchemas),

	newRoute("GET /subjects", filtered, (*request).listSubjects),
	newRoute("POST /subjects/{subject}", Read, (*request).lookup),
	newRoute("DELETE /subjects/{subject}", Delete, (*request).deleteSubject),
	newRoute("GET /subjects/{subject}/metadata", Read, (*request).getVersionByMetadata),
	newRoute("GET /subjects/{subject}/versions", Describe, (*request).listVersions),
	newRoute("POST /subjects/{subject}/versions", Write, (*request).register),
	newRoute("GET /subjects/{subject}/versions/{version}", Read, (*request).getVersion),
	newRoute("DELETE /subjects/{subject}/versions/{version}", Delete, (*request).deleteVersion),
	newRoute("GET /subjects/{subject}/versions/{version}/schema", Read, (*request).getVersionText),
	newRoute("GET /subjects/{subject}/versions/{version}/referencedby", Read, (*request).listReferrers),
	newRoute("POST /subjects/{subject}/versions/{version}/tags", Write, (*request).editTags),
	// Redpanda also has this spelling.
	newRoute("GET /subjects/{subject}/versions/{version}/referencedBy", Read, (*request).listReferrers),

	newRoute("POST /compatibility/subjects/{subject}/versions", Read, (*request).check),
	newRoute("POST /compatibility/subjects/{subject}/versions/{version}", Read, (*request).check),

	newRoute("GET /config", DescribeConfig, (*request).getConfig),
	newRoute("PUT /config", AlterConfig, (*request).setConfig),
	newRoute("DELETE /config", AlterConfig, (*request).deleteConfig),
	newRoute("GET /config/{subject}", DescribeConfig, (*request).getConfig),
	newRoute("PUT /config/{subject}", AlterConfig, (*request).setConfig),
	newRoute("DELETE /config/{subject}", AlterConfig, (*request).deleteConfig),
	newRoute("GET /mode", DescribeConfig, (*request).getMode),
	newRoute("PUT /mode", AlterConfig, (*request).setMode),
	newRoute("DELETE /mode", AlterConfig, (*request).deleteMode),
	newRoute("GET /mode/{subject}", DescribeConfig, (*request).getMode),
	newRoute("PUT /mode/{subject}", AlterConfig, (*request).setMode),
	newRoute("DELETE /mode/{subject}", AlterConfig, (*request).deleteMode),

	newRoute("GET /associations/subjects/{subject}", Describe, (*request).listAssociationsOfSubject),
	newRoute("GET /associations/resources/{resource}", filtered, (*request).listAssociationsOfID),
	newRoute("GET /associations/resources/{namespace}/{resource}", filtered, (*request).listAssociationsOfName),

	newRoute("GET /contexts", filtered, (*request).listContexts),
	newRoute("DELETE /contexts/{context}", AlterConfig, (*request).deleteContext),
	newRoute("GET /v1/metadata/id", filtered, (*request).getClusterID),
	newRoute("GET /v1/metadata/version", filtered, (*request).getServerVersion),
	newRoute("GET /v1/metadata/deployment", filtered, (*request).getDeployment),
	newRoute("GET /", filtered, (*request).getRoot),
	newRoute("POST /", filtered, (*request).getRoot),
}

// splitPath keeps empty inner segments. Otherwise DELETE /subjects//versions would name a subject "versions".
func splitPath(path string) []string { return strings.Split(strings.Trim(path, "/"), "/") }

// findRoute returns the route of the request, and stores the parameters of its path.
func (q *request) findRoute() (*route, error) {
	segments := splitPath(escapedPath(q.http.URL))
	for i, escaped := range segments {
		var err error
		if segments[i], err = url.PathUnescape(escaped); err != nil {
			return nil, statusError(http.StatusBadRequest)
		}
	}
	if len(segments) > 2 && segments[0] == "contexts" {
		if err := q.bind("{context}", segments[1]); err != nil {
			return nil, err
		}
		segments = segments[2:]
	}
	var allowed []string
	for i := range routes {
		r := &routes[i]
		if !slices.EqualFunc(r.segments, segments, matchesSegment) {
			continue
		}
		if r.method != q.http.Method && (r.method != http.MethodGet || q.http.Method != http.MethodHead) {
			allowed = append(allowed, r.method)
			continue
		}
		for j, pattern := range r.segments {
			if err := q.bind(pattern, segments[j]); err != nil {
				return nil, err
			}
		}
		return r, nil
	}
	if allowed == nil {
		return nil, statusError(http.StatusNotFound)
	}
	q.writer.Header().Set("Allow", strings.Join(allowed, ", "))
	return nil, statusError(http.StatusMethodNotAllowed)
}

// escapedPath keeps %2F even if the client left other characters unescaped, which URL.EscapedPath does not.
func escapedPath(u *url.URL) string {
	if u.RawPath != "" {
		return u.RawPath
	}
	return u.EscapedPath()
}

func matchesSegment(pattern, segment string) bool {
	return pattern == segment || strings.HasPrefix(pattern, "{") && segment != ""
}

func (q *request) bind(pattern, segment string) error {
	switch pattern {
	case "{context}":
		q.context, q.subject = segment, catalog.Qualify(segment, "")
		if !catalog.IsScope(q.subject) {
			return catalog.Errorf(catalog.CodeInvalidSubject, "The context %.100q contains a colon", segment)
		}
	case "{subject}":
		q.subject = catalog.Qualify(q.context, segment)
	case "{id}":
		id, err := strconv.ParseInt(segment, 10, 32)
		if err != nil {
			return statusError(http.StatusNotFound)
		}
		q.id = schema.ID(id)
	case "{namespace}":
		q.namespace = segment
	case "{resource}":
		q.resource = segment
	case "{guid}":
		var ok bool
		if q.guid, ok = catalog.ParseGUID(segment); !ok {
			return catalog.Errorf(catalog.CodeSchemaNotFound, "Schema %.100q not found: it is not a GUID", segment)
		}
	case "{version}":
		text := strings.TrimSpace(segment)
		if text == "-1" || strings.EqualFold(text, "latest") {
			q.version = catalog.Latest
			return nil
		}
		number, err := strconv.ParseInt(text, 10, 32)
		if err != nil || number < 1 {
			return catalog.Errorf(catalog.CodeInvalidVersion, "The specified version '%.100s' is not a valid "+
				`version id. Allowed values are between [1, 2^31-1] and the string "latest"`, segment)
		}
		q.version = int32(number)
	}
	return nil
}
