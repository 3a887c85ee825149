// Package settings shows which settings a node has and where each comes from, and checks a configuration
// without starting a node.
//
// It reads a configuration exactly as a start does: the file, then the environment, then flags. What a node
// that runs already has, which may have been changed since, is asked of the node.
package settings
