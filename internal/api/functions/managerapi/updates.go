package managerapi

import (
	"context"
	"encoding/json"
	"slices"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

type updatesArgs struct {
	ID    *string       `json:"installation_uid"`
	Found result.Object `json:"update_information"` // the data that Wazuh's API has fetched from its update service
}

// updateInformation implements get_update_information. Testudo never checks for updates, so
// it answers as Wazuh does with <update_check> off, unless the caller supplies the data.
func (a *API) updateInformation(_ context.Context, c *dapi.Call, args updatesArgs) (result.Result, error) {
	if len(args.Found) > 0 {
		if string(args.Found.Get("status_code")) != "200" {
			var reason string
			_ = json.Unmarshal(args.Found.Get("message"), &reason) // the reason is optional
			return nil, errcode.New(errcode.UpdateService, reason)
		}
		data := slices.DeleteFunc(args.Found, func(m result.Member) bool { return m.Name == "status_code" || m.Name == "message" })
		return result.Data(data)
	}
	if args.ID == nil {
		args.ID = a.installationID(c, false) // don't create an ID: this function needs no permission, so it must not write
	}
	return result.NewPlain(map[string]any{"data": struct {
		ID      *string  `json:"uuid"`
		Checked string   `json:"last_check_date"`
		Version string   `json:"current_version"`
		Checks  bool     `json:"update_check"`
		Major   struct{} `json:"last_available_major"`
		Minor   struct{} `json:"last_available_minor"`
		Patch   struct{} `json:"last_available_patch"`
	}{ID: args.ID, Version: "v" + a.cfg.Release.Get().String()}})
}
