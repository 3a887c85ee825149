package admin

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	request, err := http.NewRequest(http.MethodPost, "http://node/a?b=c", strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	response := &http.Response{
		StatusCode: http.StatusOK, ProtoMajor: 1, ProtoMinor: 1,
		ContentLength: 2, Body: io.NopCloser(strings.NewReader("ok")),
	}
	linktest.Golden(t, relayMethod, 7, request,
		"POST /a?b=c HTTP/1.1\r\nHost: node\r\nUser-Agent: Go-http-client/1.1\r\nContent-Length: 2\r\n\r\n{}",
		response, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")
}
