package pages

import (
	"slices"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/cluster"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

func addSettingsPage() {
	change := action{change: changeSetting}
	add(page{
		name: "settings", path: "/settings", title: "Settings of the cluster", section: "/nodes",
		show: showSettings, does: map[string]action{"set": change, "unset": change},
	})
}

type settingsShown struct {
	List          list[admin.ClusterSetting]
	Keys, Issuers []string // These are the choices of the form.
}

func showSettings(v *pageRequest) (any, error) {
	all, err := v.node(v.host.NodeID).Settings(v.ctx)
	if err != nil {
		return nil, err
	}
	shown := new(settingsShown)
	for _, setting := range all.Settings {
		if !setting.FilesOnly && !slices.Contains(shown.Keys, setting.Key) {
			shown.Keys = append(shown.Keys, setting.Key)
		}
		if setting.Issuer != "" && !slices.Contains(shown.Issuers, setting.Issuer) {
			shown.Issuers = append(shown.Issuers, setting.Issuer)
		}
	}
	names := func(s admin.ClusterSetting) string { return s.Name() + " " + s.KafkaName }
	shown.List = listOf(v, all.Settings, names,
		textColumn("name", "Setting", admin.ClusterSetting.Name).byDefault(),
		textColumn("value", "Value", func(s admin.ClusterSetting) string { return s.Value }),
		textColumn("origin", "Origin", func(s admin.ClusterSetting) string { return s.Origin }),
		textColumn("files", "In the files of nodes", admin.ClusterSetting.InFiles),
	)
	return shown, nil
}

func changeSetting(v *pageRequest) (ops.Change, error) {
	change := admin.ChangeSetting{
		Key: v.form.Get("key"), Issuer: v.form.Get("issuer"), Unset: v.form.Get("do") == "unset",
	}
	if !change.Unset {
		change.Value = new(v.form.Get("value"))
	}
	return &cluster.Setting{Node: v.node(v.host.NodeID), Change: change}, nil
}
