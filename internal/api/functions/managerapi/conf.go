package managerapi

import (
	"bytes"
	"context"
	"encoding/json"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/redact"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/ossecjson"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/installation/wazuhversion"
)

// maxConfBytes limits the size of ossec.conf, for both reading and writing.
const maxConfBytes = 16 << 20

type confArgs struct {
	Section  string `json:"section"`
	Field    string `json:"field"`
	Raw      bool   `json:"raw"`
	Distinct bool   `json:"distinct"` // remove duplicates from the ruleset's directory lists
}

func (a *API) readConf(_ context.Context, c *dapi.Call, args confArgs) (result.Result, error) {
	r := a.newNodeResult("Configuration was successfully read", "Could not read configuration", "Could not read configuration")
	var raw *result.Plain
	r2, err := a.runIfPermitted(c, "read", r, func() error {
		text, err := a.confText()
		if a.hidesKey(c) {
			text = []byte(a.keyHider(string(text)).Replace(string(text)))
		}
		if !c.MaySeeClusterKey() && (!a.cfg.Alone || !c.Permissions.Allows("manager:update_config", "*:*:*")) {
			text = []byte(redact.XML(string(text))) // mask before parsing, because a syntax error would quote the secrets
		}
		if a.cfg.HideKey {
			text = passwordOption.ReplaceAll(text, []byte("${1}"+keyMask+"${3}"))
		}
		if err == nil && args.Raw {
			raw, err = result.NewPlain(map[string]string{"message": string(bytes.ToValidUTF8(text, []byte("\ufffd")))})
			return err
		}
		var item json.RawMessage
		if err == nil {
			item, err = confItem(a.cfg.Release.Get(), text, args)
		}
		if err != nil {
			return a.failNode(c, r, err)
		}
		return r.Add(item)
	})
	if raw != nil {
		return raw, nil
	}
	return r2, err
}

// confText reads ossec.conf from disk. If it can't, it returns errcode.UnknownComponent
// (error 1101).
func (a *API) confText() ([]byte, error) {
	text, err := readFile(a.path(config.ConfPath), maxConfBytes)
	if err != nil {
		return nil, errcode.Wrap(errcode.UnknownComponent, "the configuration cannot be read", err)
	}
	return text, nil
}

// confItem converts ossec.conf, or the requested section or field of it, to JSON.
// Errors: errcode.UnknownComponent, InvalidSection, SectionAbsent, InvalidField.
func confItem(of wazuhversion.Release, text []byte, args confArgs) (json.RawMessage, error) {
	roots, err := ossecxml.Parse(bytes.NewReader(text), ossecxml.Limits{Bytes: maxConfBytes})
	if err != nil {
		return nil, errcode.Wrap(errcode.UnknownComponent, err.Error(), err)
	}
	sections, err := ossecjson.Main(of, roots)
	if err != nil {
		return nil, err
	}
	if args.Section == "" {
		return sections.JSON(), nil
	}
	section := sections.Get(args.Section)
	switch {
	case !ossecjson.Known(of, args.Section):
		return nil, errcode.New(errcode.InvalidSection, args.Section)
	case section == nil:
		return nil, errcode.New(errcode.SectionAbsent, args.Section)
	case args.Field != "":
		if section, err = confField(section, args.Field); err != nil {
			return nil, err
		}
		if args.Distinct && args.Section == "ruleset" && (args.Field == "rule_dir" || args.Field == "decoder_dir") {
			if section, err = distinctValues(section, args.Field); err != nil {
				return nil, err
			}
		}
	}
	return result.Object{{Name: args.Section, Value: section}}.JSON(), nil
}

// confField reduces a section to one field. If section is an array, it reduces each
// element.
func confField(section json.RawMessage, field string) (json.RawMessage, error) {
	reduce := func(data json.RawMessage) (result.Object, error) {
		o, err := result.ReadObject(data, result.Limits{})
		if err != nil {
			return nil, err
		}
		value := o.Get(field)
		if value == nil {
			return nil, errcode.New(errcode.InvalidField, nil)
		}
		return result.Object{{Name: field, Value: value}}, nil
	}
	if section[0] != '[' {
		o, err := reduce(section)
		return o.JSON(), err
	}
	var list []json.RawMessage
	if err := json.Unmarshal(section, &list); err != nil {
		return nil, err
	}
	reduced := make([]result.Object, len(list))
	for i, data := range list {
		o, err := reduce(data)
		if err != nil {
			return nil, err
		}
		reduced[i] = o
	}
	return json.Marshal(reduced)
}

// distinctValues removes duplicates from the array in the given field of section.
func distinctValues(section json.RawMessage, field string) (json.RawMessage, error) {
	o, err := result.ReadObject(section, result.Limits{})
	if err != nil {
		return nil, err
	}
	var list, unique []json.RawMessage
	if err := json.Unmarshal(o.Get(field), &list); err != nil {
		return nil, err
	}
	seen := map[string]bool{}
	for _, value := range list {
		if !seen[string(value)] {
			seen[string(value)] = true
			unique = append(unique, value)
		}
	}
	if err := o.Set(field, unique); err != nil {
		return nil, err
	}
	return o.JSON(), nil
}
