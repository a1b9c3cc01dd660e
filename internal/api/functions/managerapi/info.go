package managerapi

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
)

// The file in which the Wazuh installer records the type and date of the
// installation, and its size limit.
const (
	installFile     = "framework/wazuh/core/wazuh.json"
	maxInstallBytes = 64 << 10
)

// installInfo is the content of installFile.
type installInfo struct {
	Type string `json:"install_type"`
	Date string `json:"installation_date"`
}

// basicInfo is the reply to get_basic_info. The field order matches Wazuh's.
type basicInfo struct {
	Path     string          `json:"path"`
	Version  string          `json:"version"`
	Date     *result.Time    `json:"compilation_date,omitempty"`
	Type     string          `json:"type"`
	Agents   string          `json:"max_agents"`
	OpenSSL  string          `json:"openssl_support"`
	TZOffset string          `json:"tz_offset"`
	TZName   string          `json:"tz_name"`
	ID       json.RawMessage `json:"uuid,omitempty"` // null if unknown
}

func (a *API) info(ctx context.Context, c *dapi.Call, _ noArgs) (result.Result, error) {
	r := a.newNodeResult("Basic information was successfully read", "Could not read basic information", "Could not read basic information")
	return a.runIfPermitted(c, "read", r, func() error {
		var install installInfo
		if data, err := readFile(a.path(installFile), maxInstallBytes); err == nil {
			// If the file is missing or invalid, the defaults below apply.
			_ = json.Unmarshal(data, &install)
		}
		now := a.cfg.Now()
		name, _ := now.Zone()
		presented := a.cfg.Release.Get()
		item := basicInfo{
			Path:    a.cfg.Dir,
			Version: "v" + presented.String(),
			Type:    cmp.Or(install.Type, "server"),
			Agents:  "unlimited", OpenSSL: a.openSSL(ctx),
			TZOffset: now.Format("-0700"), TZName: name,
		}
		if presented.HasCompilationDate() {
			item.Date = new(result.Time(installDate(install.Date, now)))
		}
		if presented.HasInstallationID() {
			id := a.installationID(c, true)
			// The dashboard may be connected to any node, and gives up if /manager/info has no
			// UUID. Only /cluster/NODE/info lists the nodes.
			if !c.Master && len(c.Nodes) == 0 && a.cfg.Calls != nil {
				id = a.mastersID(ctx, c)
			}
			item.ID, _ = json.Marshal(id) // encoding a string can't fail
		}
		return r.Add(item)
	})
}

// installDate parses a date in the default format of date(1). If the text has another
// format, it returns the given current time.
func installDate(text string, now time.Time) time.Time {
	at, err := time.Parse("Mon Jan _2 15:04:05 MST 2006", text)
	if err != nil {
		return now.UTC()
	}
	return at.UTC()
}

// openSSL returns the openssl_support value from the agent database, or "N/A" if it is
// unavailable.
func (a *API) openSSL(ctx context.Context) string {
	rows, err := sql[struct {
		Value string `json:"value"`
	}](ctx, a, "SELECT value FROM info WHERE key = 'openssl_support'")
	if err != nil || len(rows) == 0 {
		return "N/A"
	}
	return rows[0].Value
}
