package linktest

import (
	"testing"

	"github.com/chronik-go/chronik/raftactor/link"
)

// Golden checks the service number of a method, and the bytes of a request and a response in both directions.
func Golden[Q, R any](
	t *testing.T, m link.Method[Q, R], service link.Service, request Q, sent string, response R, answered string,
) {
	t.Helper()
	if m.Service != service {
		t.Errorf("got service %d, want %d", m.Service, service)
	}
	check(t, m.Request, request, sent)
	check(t, m.Response, response, answered)
}

func check[T any](t *testing.T, codec link.Codec[T], value T, want string) {
	t.Helper()
	decoded, err := codec.Decode([]byte(want))
	if err != nil {
		t.Fatalf("decode %q: %v", want, err)
	}
	for _, value := range []T{value, decoded} {
		if got, err := codec.Encode(value); err != nil || string(got) != want {
			t.Errorf("encode %+v: got %q and %v, want %q", value, got, err, want)
		}
	}
}
