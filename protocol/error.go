package protocol

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// Error is an error that is reported to the client. It has a Kafka error code, and a message for the
// responses that have a field for one.
type Error struct {
	Code    Code
	Message string // may be empty
}

// Errorf returns an Error with the given code and a message formatted by fmt.Sprintf.
func Errorf(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Error implements error.
func (e *Error) Error() string {
	if e.Message == "" {
		return e.Code.String()
	}
	return e.Code.String() + ": " + e.Message
}

// Is reports whether target is an *Error with the same code, so that errors.Is compares by code.
func (e *Error) Is(target error) bool {
	other, ok := target.(*Error)
	return ok && other.Code == e.Code
}

// CodeOf maps err to a Kafka error code. It returns None for nil, the code of the first *Error in the chain,
// UnsupportedVersion for an *UnsupportedVersionError, RequestTimedOut for an expired context, and
// UnknownServerError for everything else.
func CodeOf(err error) Code {
	if err == nil {
		return None
	}
	if answer, ok := errors.AsType[*Error](err); ok {
		return answer.Code
	}
	if _, ok := errors.AsType[*UnsupportedVersionError](err); ok {
		return UnsupportedVersion
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return RequestTimedOut
	}
	return UnknownServerError
}

// MessageOf returns the error message to send with CodeOf(err): the message of the first *Error in the chain,
// or nil if there is none. The texts of other errors may contain paths and hosts, so they are never sent. A
// message is truncated to 32,767 bytes, because clients cannot decode a longer string.
func MessageOf(err error) *string {
	var answer *Error
	if !errors.As(err, &answer) || answer.Message == "" {
		return nil
	}
	if len(answer.Message) > maxString {
		cut := strings.ToValidUTF8(answer.Message[:maxString], "")
		return &cut
	}
	return &answer.Message
}
