package bucket_test

import _ "github.com/chronik-go/chronik/cmd/extensions/azure" // The tests of Azure go through the real SDK.
