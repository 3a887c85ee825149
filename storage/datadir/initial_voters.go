package datadir

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// InitialVoter is a node that takes part in the cluster bootstrap. It includes the id of the data directory,
// so that the same node with another disk is not mistaken for it.
type InitialVoter struct {
	Node      int32
	Directory string
}

// maxVoters bounds how many are read: more nodes than any cluster begins with.
const maxVoters = 1000

// formatVoters returns "1:oFoBAm9dTbCUnMPJOFGHZg,2:...".
func formatVoters(voters []InitialVoter) string {
	texts := make([]string, len(voters))
	for i, f := range voters {
		texts[i] = strconv.Itoa(int(f.Node)) + ":" + f.Directory
	}
	return strings.Join(texts, ",")
}

// parseVoters reads what formatVoters writes; nil for an empty text.
func parseVoters(text string) ([]InitialVoter, error) {
	if text == "" {
		return nil, nil
	}
	texts := strings.SplitN(text, ",", maxVoters+1)
	voters := make([]InitialVoter, len(texts))
	for i, one := range texts {
		node, directory, found := strings.Cut(one, ":")
		id, err := parseNodeID(node)
		if !found || err != nil {
			return nil, fmt.Errorf("%q is not a node id and a directory id", one)
		}
		voters[i] = InitialVoter{Node: id, Directory: directory}
	}
	return voters, checkVoters(voters)
}

// checkVoters refuses what would not come back from the file, or names a node twice.
func checkVoters(voters []InitialVoter) error {
	if len(voters) == 0 || len(voters) > maxVoters {
		return fmt.Errorf("%d initial voters, want 1 to %d", len(voters), maxVoters)
	}
	for i, f := range voters {
		switch {
		case f.Node < 0:
			return fmt.Errorf("%d is not a node id", f.Node)
		case f.Directory == "" || strings.TrimSpace(f.Directory) != f.Directory ||
			strings.ContainsAny(f.Directory, ",:=\r\n"):
			return fmt.Errorf("%q is not a directory id", f.Directory)
		case slices.ContainsFunc(voters[:i], func(other InitialVoter) bool { return other.Node == f.Node }):
			return errors.New("node " + strconv.Itoa(int(f.Node)) + " is listed twice")
		}
	}
	return nil
}
