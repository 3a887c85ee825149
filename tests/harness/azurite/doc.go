// Package azurite starts Azurite, Microsoft's emulator of Azure Blob Storage, for a test. "make azure"
// installs the program and names it in CHRONIK_AZURITE.
//
// This package is not part of the supported API.
package azurite
