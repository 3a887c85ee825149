package catalog

import "fmt"

// The values of error_code in the REST API. The first three digits are the HTTP status.
const (
	CodeForbidden             = 40301
	CodeSubjectNotFound       = 40401
	CodeVersionNotFound       = 40402
	CodeSchemaNotFound        = 40403
	CodeSubjectSoftDeleted    = 40404
	CodeSubjectNotSoftDeleted = 40405
	CodeVersionSoftDeleted    = 40406
	CodeVersionNotSoftDeleted = 40407
	CodeConfigNotFound        = 40408
	CodeModeNotFound          = 40409
	CodeIncompatible          = 40901
	CodeInvalidSchema         = 42201
	CodeInvalidVersion        = 42202
	CodeInvalidLevel          = 42203
	CodeInvalidMode           = 42204
	CodeNotPermitted          = 42205
	CodeReferenceExists       = 42206
	CodeInvalidSubject        = 42208
	CodeSchemaTooLarge        = 42209
	CodeInvalidRuleSet        = 42210
	CodeContextNotEmpty       = 42211
	CodeStoreFailed           = 50001
	CodeTimeout               = 50002
)

// Error is a refusal, in the form in which the REST API reports it.
type Error struct {
	Code    int    `json:"error_code"`
	Message string `json:"message"`
}

// Errorf returns an *Error with a formatted message.
func Errorf(code int, format string, args ...any) error {
	return &Error{code, fmt.Sprintf(format, args...)}
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Status returns the HTTP status that belongs to the code.
func (e *Error) Status() int {
	if e.Code >= 10000 {
		return e.Code / 100
	}
	return e.Code
}

func subjectNotFound(subject string) error {
	return Errorf(CodeSubjectNotFound, "Subject '%s' not found.", subject)
}

func versionNotFound(number int32) error {
	return Errorf(CodeVersionNotFound, "Version %d not found.", number)
}

func invalidSubject(subject string) error {
	return Errorf(CodeInvalidSubject, "The specified subject %.100q is not valid: a name has 1 to %d bytes of "+
		"UTF-8, has no control characters, and is not reserved", subject, maxSubjectBytes)
}
