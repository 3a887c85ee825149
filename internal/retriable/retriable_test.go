package retriable

import (
	"fmt"
	"io"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestKafkasRetriableCodesAndNetworkErrorsAreRetriable(t *testing.T) {
	for err, want := range map[error]bool{
		nil:                           false,
		io.EOF:                        true,
		kerr.NotLeaderForPartition:    true,
		kerr.UnknownTopicOrPartition:  true,
		kerr.ConcurrentTransactions:   true,
		kerr.UnknownServerError:       false,
		kerr.OutOfOrderSequenceNumber: false,

		fmt.Errorf("fetch: %w", kerr.TopicAuthorizationFailed): false,
	} {
		if got := Error(err); got != want {
			t.Errorf("%v: got %v, want %v", err, got, want)
		}
	}
	if Code(0) || Code(9999) {
		t.Error("success or an unknown code is retriable")
	}
}
