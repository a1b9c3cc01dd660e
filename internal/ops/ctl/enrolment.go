package ctl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sort"

	"testudo/internal/api/contract"
)

// EnrolmentSettings holds a node's active <auth> section and its enrolment password. The
// values are hidden, so that the password isn't printed by accident; use Differences to
// compare them.
type EnrolmentSettings struct{ values map[string]string }

// Format implements fmt.Formatter. It hides the settings.
func (EnrolmentSettings) Format(f fmt.State, _ rune) { fmt.Fprint(f, "(enrolment settings)") }

// EnrolmentSettings returns the settings with which a connected node enrols agents.
func (c *Client) EnrolmentSettings(ctx context.Context, node string) (EnrolmentSettings, error) {
	args := Args{"node_id": node, "component": "auth", "config": "auth"}
	call := contract.Call{Module: "wazuh.manager", Function: "get_config", RequestType: "distributed_master"}
	affected, err := c.callOverSocket(ctx, call, args)
	if err != nil {
		return EnrolmentSettings{}, err
	}
	var active struct {
		Auth     map[string]json.RawMessage `json:"auth"`
		Password string                     `json:"authd.pass"`
	}
	if len(affected.Items) != 1 || json.Unmarshal(affected.Items[0], &active) != nil {
		return EnrolmentSettings{}, errors.New("the answer to get_config has no enrolment settings")
	}
	values := map[string]string{"the password": active.Password}
	for _, option := range []string{"disabled", "use_password", "use_source_ip", "purge", "force", "agents", "ssl_verify_host"} {
		values["<"+option+">"] = string(active.Auth[option])
	}
	return EnrolmentSettings{values}, nil
}

// Differences returns the names of the settings that affect enrolment and differ between s
// and other, such as "<force>" or "the password".
func (s EnrolmentSettings) Differences(other EnrolmentSettings) (names []string) {
	for name, value := range s.values {
		if other.values[name] != value {
			names = append(names, name)
		}
	}
	sort.Strings(names)
	return names
}
