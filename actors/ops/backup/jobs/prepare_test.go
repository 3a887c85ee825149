package jobs

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

func TestRolesAndRangesAreRestoredOnlyIfAllNodesReadThem(t *testing.T) {
	rule := func(principal, host string) *manifest.Manifest {
		return &manifest.Manifest{ACLs: []manifest.ACL{
			{Type: 2, Name: "orders", Pattern: 3, Principal: principal, Host: host, Operation: 3, Permission: 3},
		}}
	}
	for _, format := range []int32{image.RecordBackupFormat, image.RolesFormat} {
		i, _ := image.New().Apply(&metadatapb.Command{Kind: &metadatapb.Command_FormCluster{
			FormCluster: &metadatapb.FormCluster{ClusterId: "cluster"},
		}})
		i, _ = i.Apply(&metadatapb.Command{Kind: &metadatapb.Command_RegisterBroker{RegisterBroker: &metadatapb.RegisterBroker{
			Id: 1, Directory: append(make([]byte, 15), 1),
			Features: image.RangesProto(features.Ranges{features.Format: {Min: 1, Max: format}}),
		}}})
		for m, needsRoles := range map[*manifest.Manifest]bool{
			rule("User:ann", "*"): false, rule("Group:ops", "*"): true, rule("User:ann", "10.0.0.0/8"): true,
			{Members: []manifest.Member{{Group: "ops", Principal: "User:ann"}}}: true,
		} {
			if err := checkAccessFormat(m, i); (err != nil) != (needsRoles && format < image.RolesFormat) {
				t.Errorf("format %d, %v and %v: got %v", format, m.ACLs, m.Members, err)
			}
		}
	}
}
