package main

import _ "github.com/chronik-go/chronik/cmd/extensions/azure" // buckets in Azure Blob Storage
