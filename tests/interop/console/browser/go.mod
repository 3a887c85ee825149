// There is no Go here but what npm brings: this file keeps that out of ./... of the module above.
module github.com/chronik-go/chronik/tests/interop/console/browser
