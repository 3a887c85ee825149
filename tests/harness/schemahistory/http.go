package schemahistory

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// Step sends the client's next request to the REST API at url, and records the outcome. It returns io.EOF if
// there is no next request, and another error if the request has failed.
func (c *Client) Step(ctx context.Context, client *http.Client, url string) error {
	q, ok := c.Next()
	if !ok {
		return io.EOF
	}
	r, err := q.Send(ctx, client, url)
	if err != nil {
		c.Fail()
		return fmt.Errorf("%s in %s: %v", q.Operation, q.Subject, err) // It must not wrap a connection's io.EOF.
	}
	c.Complete(url, r)
	return nil
}

// Finish calls Step until the client has ended or a request fails. It may be called again after an error.
func (c *Client) Finish(ctx context.Context, client *http.Client, url string) error {
	for {
		if err := c.Step(ctx, client, url); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// Send sends the request once to the REST API at url. A status of 500 or above is an error.
func (q Request) Send(ctx context.Context, client *http.Client, url string) (r Response, _ error) {
	method, path, body := q.route()
	request, err := http.NewRequestWithContext(ctx, method, url+path, strings.NewReader(body))
	if err != nil {
		return r, err
	}
	request.Header.Set("Content-Type", "application/vnd.schemaregistry.v1+json")
	response, err := client.Do(request)
	if err != nil {
		return r, err
	}
	defer func() { _ = response.Body.Close() }() // The body is only read.
	data, err := io.ReadAll(response.Body)
	switch {
	case err != nil:
	case response.StatusCode >= http.StatusInternalServerError:
		err = fmt.Errorf("%s: %s", response.Status, data)
	case method != http.MethodDelete || response.StatusCode != http.StatusOK:
		err = json.Unmarshal(data, &r)
	}
	return r, err
}

func (q Request) route() (method, path, body string) {
	subject, body := "/subjects/"+q.Subject, fmt.Sprintf(`{"schema":%q}`, q.Schema)
	switch q.Operation {
	case Register:
		return http.MethodPost, subject + "/versions", body
	case GetByID:
		return http.MethodGet, fmt.Sprint("/schemas/ids/", q.ID), ""
	case SoftDelete:
		return http.MethodDelete, subject, ""
	case PermanentDelete:
		return http.MethodDelete, subject + "?permanent=true", ""
	}
	return http.MethodPost, subject + "?deleted=true", body
}
