package ops

import "fmt"

// CatchPanic returns the error of work, or its panic as an error. Operations use it on the goroutines that
// they start: the console runs them inside a node, which a panic there would end.
func CatchPanic(work func() error) (err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("internal error: %v", reason)
		}
	}()
	return work()
}
