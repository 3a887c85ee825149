package restore

import (
	"errors"
	"fmt"
	"path"
	"runtime"
)

// failure ends a history. It travels as a panic and not through testing.T, because the test of the planted
// bugs expects histories to fail.
type failure struct{ error }

func failf(format string, values ...any) { panic(failure{fmt.Errorf(format, values...)}) }

// must ends the history if any of the errors is not nil.
func must(errs ...error) {
	if err := errors.Join(errs...); err != nil {
		_, file, line, _ := runtime.Caller(1)
		failf("%s:%d: %w", path.Base(file), line, err)
	}
}

// catch runs f and returns the failure that has ended it, if any.
func catch(f func()) (err error) {
	defer func() {
		switch caught := recover().(type) {
		case nil:
		case failure:
			err = caught.error
		default:
			panic(caught)
		}
	}()
	f()
	return nil
}
