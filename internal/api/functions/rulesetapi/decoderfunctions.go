package rulesetapi

import (
	"context"
	"encoding/json"
	"slices"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sorted"
)

var decoderQueryRules = query.Rules{
	Sort:   []string{"filename", "relative_dirname", "name", "position", "status"},
	Select: []string{"filename", "relative_dirname", "status", "name", "position", "details"},
	Always: []string{"filename", "position"},
}

func (a *API) decoderFunctions() []dapi.Function {
	k := decoderKind
	return []dapi.Function{
		dapi.Typed(k.reader("get_decoders", dapi.LocalAny), a.getDecoders),
		dapi.Typed(k.reader("get_decoders_files", dapi.LocalAny), a.getDecodersFiles),
		dapi.Typed(k.reader("get_decoder_file", dapi.LocalMaster), a.getDecoderFile),
		dapi.Typed(k.uploader("upload_decoder_file"), a.uploadDecoders),
		dapi.Typed(k.deleter("delete_decoder_file"), a.deleteDecoders),
	}
}

type decodersArgs struct {
	query.Args
	fileArgs
	Named   []string `json:"names"`
	Parents bool     `json:"parents"`
}

func (a *API) getDecoders(ctx context.Context, c *dapi.Call, args decodersArgs) (result.Result, error) {
	if err := args.check(); err != nil {
		return nil, err
	}
	r := &result.Affected{
		AllMsg: "All selected decoders were returned", SomeMsg: "Some decoders were not returned", NoneMsg: "No decoder was returned",
	}
	decoders, err := permitted(ctx, a, c, decoderKind, r, a.decoders.load, args.matches, func(d *decoder) file { return d.file })
	if err != nil {
		return nil, err
	}
	found := make(map[string]bool, len(args.Named))
	for _, name := range args.Named {
		found[name] = false
	}
	items := make([]json.RawMessage, 0, len(decoders))
	for i := range decoders {
		d := &decoders[i]
		if len(args.Named) > 0 {
			if _, wanted := found[d.name]; !wanted {
				continue
			}
			found[d.name] = true
		}
		if args.matches(d.file) && (!args.Parents || !d.child) {
			items = append(items, d.json)
		}
	}
	for _, name := range slices.Compact(sorted.Strings(slices.Values(args.Named))) {
		if !found[name] {
			r.Fail(errcode.New(errcode.DecoderAbsent, nil), errcode.TextID(name))
		}
	}
	queryRules := decoderQueryRules
	queryRules.Decoded = a.decoders.decodeFunc()
	return r, setPage(r, &args.Args, items, queryRules, "filename", "position")
}

func (a *API) getDecodersFiles(_ context.Context, c *dapi.Call, args filesArgs) (result.Result, error) {
	r := &result.Affected{
		AllMsg: "All decoder files were returned", SomeMsg: "Some decoder files were not returned",
		NoneMsg: "No decoder files were returned",
	}
	return r, a.getFiles(c, decoderKind, r, &args)
}

func (a *API) getDecoderFile(_ context.Context, c *dapi.Call, args getFileArgs) (result.Result, error) {
	r := &result.Affected{AllMsg: "Selected decoder was returned", NoneMsg: "No decoder was returned"}
	return a.getFile(c, decoderKind, r, args)
}

func (a *API) uploadDecoders(_ context.Context, c *dapi.Call, args uploadArgs) (result.Result, error) {
	return a.upload(c, decoderKind, args)
}

func (a *API) deleteDecoders(_ context.Context, c *dapi.Call, args deleteArgs) (result.Result, error) {
	return a.remove(c, decoderKind, args)
}
