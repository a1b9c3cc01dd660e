package managerapi

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/fault"
	"testudo/internal/platform/atomicfile"
)

// idFile holds the UUID that identifies this installation to the dashboard. maxIDBytes
// limits the file's size.
const (
	idFile     = "api/configuration/security/installation_uid"
	maxIDBytes = 256
)

// installationID returns the UUID of the master's installation. If there is none and create
// is set, it creates one. It returns nil on a worker, or if the file can't be read or written.
func (a *API) installationID(c *dapi.Call, create bool) *string {
	if !c.Master {
		return nil
	}
	a.creatingID.Lock()
	defer a.creatingID.Unlock()
	id, err := readFile(a.path(idFile), maxIDBytes)
	if create && errors.Is(err, fs.ErrNotExist) {
		var b [16]byte
		_, _ = rand.Read(b[:])                      // never fails
		b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80 // version 4 of RFC 9562
		id = fmt.Appendf(nil, "%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
		err = atomicfile.Write(a.cfg.Home, idFile, id, a.writeOptions(0o640))
	}
	if err != nil {
		return nil
	}
	return new(strings.TrimSpace(string(id)))
}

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
			return nil, fault.New(fault.UpdateService, reason)
		}
		data := slices.DeleteFunc(args.Found, func(m result.Member) bool { return m.Name == "status_code" || m.Name == "message" })
		return result.NewPlain(map[string]any{"data": data})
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
