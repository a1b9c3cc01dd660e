package managerapi

import (
	"context"
	"errors"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
)

// apiConf implements get_api_config: it returns the settings of this node's API.
func (a *API) apiConf(_ context.Context, c *dapi.Call, _ noArgs) (result.Result, error) {
	r := &result.Affected{
		SortCasting: []string{"str"},
		AllMsg:      "API configuration was successfully read in all specified nodes",
		SomeMsg:     "Not all API configurations could be read",
		NoneMsg:     "Could not read API configuration in any node",
	}
	if a.cfg.Alone {
		r.AllMsg, r.NoneMsg = "API configuration was successfully read", "Could not read API configuration"
	}
	return a.runIfPermitted(c, "read_api_config", r, func() error {
		conf, err := a.apiSettings()
		if err != nil {
			return err
		}
		item := result.Object{}
		if err := errors.Join(item.Set("node_name", a.nodeName(c)), item.Set("node_api_config", conf.Shown(a.cfg.Release.Get()))); err != nil {
			return err
		}
		return r.Add(item)
	})
}

func (a *API) apiSettings() (config.APIConf, error) {
	conf, err := config.ReadAPIConf(a.cfg.Dir)
	if err != nil {
		return conf, errcode.Wrap(errcode.Unspecified, config.APIConfPath+" cannot be used: "+a.relative(err.Error()), err)
	}
	return conf, nil
}
