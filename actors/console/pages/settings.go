package pages

import (
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

func addSettingsPage() {
	change := action{plan: planSetting, do: changeSetting}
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
	cluster, err := v.node(v.host.NodeID).Settings(v.ctx)
	if err != nil {
		return nil, err
	}
	shown := new(settingsShown)
	for _, setting := range cluster.Settings {
		if !setting.FilesOnly && !slices.Contains(shown.Keys, setting.Key) {
			shown.Keys = append(shown.Keys, setting.Key)
		}
		if setting.Issuer != "" && !slices.Contains(shown.Issuers, setting.Issuer) {
			shown.Issuers = append(shown.Issuers, setting.Issuer)
		}
	}
	names := func(s admin.ClusterSetting) string { return s.Name() + " " + s.KafkaName }
	shown.List = listOf(v, cluster.Settings, names,
		textColumn("name", "Setting", admin.ClusterSetting.Name).byDefault(),
		textColumn("value", "Value", func(s admin.ClusterSetting) string { return s.Value }),
		textColumn("origin", "Origin", func(s admin.ClusterSetting) string { return s.Origin }),
		textColumn("files", "In the files of nodes", admin.ClusterSetting.InFiles),
	)
	return shown, nil
}

// submitSetting sends the form to the admin API. Only a typed word confirms the change, so a warning that has
// come up after the question refuses it.
func (v *pageRequest) submitSetting(dryRun bool) (admin.SettingChanged, error) {
	change := admin.ChangeSetting{
		Key: v.form.Get("key"), Issuer: v.form.Get("issuer"), Unset: v.form.Get("do") == "unset",
		DryRun: dryRun, Confirm: strings.TrimSpace(v.form.Get("word")) != "",
	}
	if !change.Unset {
		change.Value = new(v.form.Get("value"))
	}
	result, err := v.node(v.host.NodeID).ChangeSetting(v.ctx, change)
	return result, refusalAsMisuse(err)
}

func planSetting(v *pageRequest) (*plan, error) {
	result, err := v.submitSetting(true)
	if err != nil {
		return nil, err
	}
	p := &plan{
		Title: "Change " + result.After.Name() + " on all nodes?", Button: "Change", Seen: result.Message,
		Sentences: slices.Concat([]string{result.Message + "."}, result.Effects, result.Warnings),
	}
	if len(result.Warnings)+len(result.Effects) > 0 {
		p.Word = result.After.Key
	}
	return p, nil
}

func changeSetting(v *pageRequest) (flash, to string, err error) {
	result, err := v.submitSetting(false)
	return "The setting " + result.After.Name() + " was changed.", "", err
}
