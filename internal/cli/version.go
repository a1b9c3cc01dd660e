package cli

import (
	"fmt"
	"runtime"

	"testudo/internal/cli/command"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/buildinfo"
)

// versionCmd prints the version.
type versionCmd struct {
	JSON bool `name:"json" help:"Write JSON."`
}

// versionReport is the JSON output of "testudo version".
type versionReport struct {
	buildinfo.Info
	Protocol string               `json:"protocol"` // the Wazuh version that a node announces by default
	Oldest   wazuhversion.Release `json:"oldest_protocol"`
	Newest   wazuhversion.Release `json:"newest_protocol"` // the newest Wazuh release that has been tested
	Platform string               `json:"platform"`
}

// Run prints the version and build information.
func (c *versionCmd) Run(e *command.Env) error {
	r := versionReport{
		Info:     buildinfo.Read(),
		Protocol: wazuhversion.Baseline.String(),
		Oldest:   wazuhversion.Oldest,
		Newest:   wazuhversion.Newest,
		Platform: runtime.GOOS + "/" + runtime.GOARCH,
	}
	if c.JSON {
		return command.WriteJSON(e.Out, r)
	}
	_, err := fmt.Fprintf(e.Out, "testudo %s, cluster protocol %s to %s, %s, %s\n", r.Info, r.Oldest, r.Newest, r.Go, r.Platform)
	return err
}
