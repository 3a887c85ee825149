package retriable

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Code reports whether Kafka defines an error code as retriable, which means that its exception extends
// RetriableException. The table of kerr does not mark CONCURRENT_TRANSACTIONS, although Kafka does.
func Code(code int16) bool {
	return code == kerr.ConcurrentTransactions.Code || kerr.IsRetriable(kerr.ErrorForCode(code))
}

// Error reports whether the error of a franz-go request is retriable. An error without a *kerr.Error in its
// chain counts as a failure of the network, and is retriable. The caller therefore checks first for its own
// permanent errors, and for the end of its context.
func Error(err error) bool {
	if refusal, answered := errors.AsType[*kerr.Error](err); answered {
		return Code(refusal.Code)
	}
	return err != nil
}
