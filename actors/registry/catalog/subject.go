package catalog

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// DefaultContext is the context of subjects without a qualifier. Each context has its own IDs.
const DefaultContext = "."

// AnyContext stands for all contexts in the prefix of a listing, as in ":*:orders".
const AnyContext = "*"

// maxSubjectBytes bounds the name of a new subject, including its context.
const maxSubjectBytes = 1024

// SplitSubject splits ":.staging:orders" into ".staging" and "orders". A subject without a qualifier is in
// DefaultContext. The name is empty if subject stands for a context.
func SplitSubject(subject string) (context, name string) {
	if !strings.HasPrefix(subject, ":.") && !strings.HasPrefix(subject, ":*:") {
		return DefaultContext, subject
	}
	context, name, _ = strings.Cut(subject[1:], ":")
	return context, name
}

// ContextOf returns the context of a subject.
func ContextOf(subject string) string {
	context, _ := SplitSubject(subject)
	return context
}

// Qualify returns the canonical spelling of a subject: "name" in DefaultContext, and ":.context:name" in any
// other. context applies if the subject has no qualifier of its own; its leading dot is optional.
func Qualify(context, subject string) string {
	own, name := SplitSubject(subject)
	if len(name) == len(subject) {
		own = canonicalContext(context)
	} else if own != DefaultContext && name != "" {
		return subject
	}
	// In ":.::.a:b", dropping the qualifier would move the subject to another context.
	if _, inner := SplitSubject(name); own == DefaultContext && len(inner) == len(name) {
		return name
	}
	return ":" + own + ":" + name
}

func canonicalContext(context string) string {
	context = strings.Trim(context, ":")
	if context == "" {
		return DefaultContext
	}
	if context == AnyContext || strings.HasPrefix(context, ".") {
		return context
	}
	return "." + context
}

// IsScope reports whether a canonical subject stands for the registry or a context instead of one subject.
func IsScope(subject string) bool {
	_, name := SplitSubject(subject)
	return name == ""
}

// isValidName reports whether versions or settings may be stored under a canonical subject.
func isValidName(subject string) bool {
	context, name := SplitSubject(subject)
	if context == AnyContext || name == "__GLOBAL" || name == "__EMPTY" || name == "*" {
		return false
	}
	return len(subject) <= maxSubjectBytes && utf8.ValidString(subject) &&
		!strings.ContainsFunc(subject, unicode.IsControl)
}
