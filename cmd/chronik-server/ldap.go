package main

import _ "github.com/chronik-go/chronik/cmd/extensions/ldap" // The settings of [ldap] need it.
