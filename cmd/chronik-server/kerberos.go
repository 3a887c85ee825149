package main

import _ "github.com/chronik-go/chronik/cmd/extensions/kerberos" // It fills the slots for GSSAPI.
