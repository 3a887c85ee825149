package kubernetes

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/textfile"
)

type zoneCommand struct {
	File    string `arg:"" name:"file" help:"File to write. It is empty if no machine has a zone."`
	Label   string `name:"label" required:"" placeholder:"KEY" help:"Label whose value is the zone."`
	Zone    string `name:"zone" placeholder:"ZONE" help:"Value of that label on the pod, if it has one."`
	Machine string `name:"machine" placeholder:"NAME" help:"Node object whose label is read if --zone is empty."`
}

// Run fails unless it finds the zone, or finds that there are no zones.
func (z *zoneCommand) Run(ctx context.Context, pod Pod) error {
	zone, err := z.find(ctx, pod)
	if err != nil {
		return fmt.Errorf("cannot find the zone of this pod: %w; zones.source=none runs without racks", err)
	}
	if zone == "" {
		fmt.Fprintf(pod.Out, "no machine has the label %s, so this node has no rack\n", z.Label)
	} else {
		fmt.Fprintf(pod.Out, "the zone is %s\n", zone)
	}
	if before, err := os.ReadFile(z.File); err == nil && string(before) == zone {
		return nil // A full disk must not keep the node from starting.
	}
	return os.WriteFile(z.File, []byte(zone), 0o644)
}

func (z *zoneCommand) find(ctx context.Context, pod Pod) (string, error) {
	if z.Zone != "" {
		return z.Zone, nil
	}
	if z.Machine == "" {
		return "", fmt.Errorf("it lacks the label %s, which needs Kubernetes 1.35 and a labelled Node", z.Label)
	}
	machine, err := pod.get(ctx, "/api/v1/nodes/"+url.PathEscape(z.Machine))
	if zone := machine.Metadata.Labels[z.Label]; err != nil || zone != "" {
		return zone, err
	}
	query := url.Values{"labelSelector": {z.Label + "," + z.Label + "!="}, "limit": {"1"}}
	for {
		page, err := pod.get(ctx, "/api/v1/nodes?"+query.Encode())
		if len(page.Items) > 0 {
			return "", fmt.Errorf("its machine %s lacks the label %s, which %s has: label the machine",
				z.Machine, z.Label, page.Items[0].Metadata.Name)
		}
		if page.Metadata.Continue == "" { // A page of a filtered list may be empty without being the last.
			return "", err
		}
		query.Set("continue", page.Metadata.Continue)
	}
}

// ApplyZone sets the rack from kubernetes.zone_file, unless a rack is configured.
func ApplyZone(settings *config.Config) error {
	if settings.Kubernetes.ZoneFile == "" || settings.Rack != "" {
		return nil
	}
	zone, err := os.ReadFile(settings.Kubernetes.ZoneFile)
	if err == nil {
		zone, err = textfile.DecodeUTF8(zone)
	}
	if err != nil {
		return fmt.Errorf("kubernetes.zone_file: %w", err)
	}
	settings.Rack = strings.TrimSpace(string(zone))
	return nil
}
