package agentapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/redact"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/ossecjson"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ossecxml"
)

// maxGroupFileBytes limits the size of a group file that the API returns.
const maxGroupFileBytes = 16 << 20

// maxParsedLines limits a group file that the API returns line by line.
const maxParsedLines = 200_000

type agentConfArgs struct {
	Groups []string `json:"group_list" required:"true"`
	Name   string   `json:"filename"`
	query.Page
	Raw bool `json:"raw"`
}

// agentConf implements get_agent_conf: it returns a group's shared configuration.
func (a *API) agentConf(_ context.Context, c *dapi.Call, args agentConfArgs) (result.Result, error) {
	page := query.Args{Page: args.Page}
	req, err := page.Request(defaultLimit)
	if err != nil {
		return nil, err
	}
	if args.Name == "" {
		args.Name = confFile
	}
	text, err := a.groupFile(c, args.Groups, args.Name)
	if err != nil {
		return nil, err
	}
	text = visibleText(c, args.Groups[0], text)
	if args.Raw {
		return result.Data(string(text))
	}
	shown, err := a.agentConfPage(text, &req)
	if err != nil {
		return nil, err
	}
	return result.Data(shown)
}

// visibleText masks the credentials in a group's file, unless the user may change the group.
func visibleText(c *dapi.Call, group string, text []byte) []byte {
	if c.MaySeeGroupSecrets(group) {
		return text
	}
	return []byte(redact.XML(string(text)))
}

// agentConfPage parses an agent.conf and returns the requested page of its
// <agent_config> blocks, with their total number.
func (a *API) agentConfPage(text []byte, req *query.Request) (result.Object, error) {
	roots, err := ossecxml.Parse(bytes.NewReader(text), ossecxml.Limits{})
	if err != nil {
		read, problem := rulexml.ParseStrict(text) // fall back to the parser that agents use
		if problem != nil || len(read) == 0 || errors.Is(err, ossecxml.ErrLimit) {
			return nil, errcode.Wrap(errcode.UnknownComponent, err.Error(), err)
		}
		roots = ossecjson.FromDaemon(read)
	}
	parts, err := ossecjson.Agent(a.cfg.Release.Get(), roots)
	if err != nil {
		return nil, err
	}
	items, total, err := query.Items(req, parts, query.Rules{})
	if err != nil {
		return nil, err
	}
	o := result.Object{{Name: "total_affected_items", Value: strconv.AppendInt(nil, int64(total), 10)}}
	return o, o.Set("affected_items", append([]json.RawMessage{}, items...))
}

// groupFile reads the named file from the directory of groups[0]. If ar.conf is
// requested and the group has none, it reads the ar.conf that all groups share.
func (a *API) groupFile(c *dapi.Call, groups []string, name string) ([]byte, error) {
	group, err := a.firstGroup(c, groupRead, groups)
	if err != nil {
		return nil, err
	}
	if name != path.Base(name) || name == "." || name == ".." || name == "/" {
		return nil, errcode.New(errcode.FileAbsent, name)
	}
	file := path.Join(layout.SharedDir, group, name)
	if _, err := a.cfg.Home.Lstat(file); isNotExist(err) && name == arConfFile {
		file = path.Join(layout.SharedDir, name)
	}
	info, err := a.cfg.Home.Stat(file)
	if err != nil || !info.Mode().IsRegular() {
		return nil, errcode.Wrap(errcode.FileAbsent, file, err)
	}
	f, err := a.cfg.Home.Open(file)
	if err != nil {
		return nil, errcode.Wrap(errcode.FileAbsent, file, err)
	}
	text, err := io.ReadAll(io.LimitReader(f, maxGroupFileBytes+1))
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, errcode.Wrap(errcode.FileUnreadable, file, err)
	}
	if len(text) > maxGroupFileBytes {
		return nil, errcode.New(errcode.FileUnreadable, fmt.Sprintf("%s is larger than %d MiB", file, maxGroupFileBytes>>20))
	}
	return bytes.ToValidUTF8(text, []byte("\uFFFD")), nil
}

type fileConfArgs struct {
	Groups []string     `json:"group_list" required:"true"`
	Name   string       `json:"filename"`
	Type   query.Values `json:"type_conf"`
	Format string       `json:"return_format"` // "xml" returns the text, like Raw
	Raw    bool         `json:"raw"`
}

// Values of the type_conf argument.
const (
	typeConf    = "conf"
	typeFiles   = "rootkit_files"
	typeTrojans = "rootkit_trojans"
	typeRCL     = "rcl"
)

// fileConf implements get_file_conf: it returns a group file, parsed according to its
// type.
func (a *API) fileConf(_ context.Context, c *dapi.Call, args fileConfArgs) (result.Result, error) {
	if args.Name == "" {
		args.Name = confFile
	}
	kind, err := fileType(args.Name, args.Type)
	if err != nil {
		return nil, err
	}
	text, err := a.groupFile(c, args.Groups, args.Name)
	if err != nil {
		return nil, err
	}
	raw := args.Raw || strings.EqualFold(args.Format, "xml")
	if !raw && args.Name == layout.MergedName && len(args.Type) == 0 && a.cfg.Release.Get().HasRawGroupFiles() {
		return result.Data(splitMerged(string(text))) // unmasked, because masking would change the parts' sizes; dapi masks them later
	}
	text = visibleText(c, args.Groups[0], text)
	if raw {
		return result.Data(string(text))
	}
	lines := max(bytes.Count(text, []byte("\n")), bytes.Count(text, []byte("\r")))
	if kind != typeConf && lines > maxParsedLines {
		return nil, errcode.New(errcode.InvalidFileType, fmt.Sprintf("more than %d lines; ask for the raw text", maxParsedLines))
	}
	switch kind {
	case typeConf:
		shown, err := a.agentConfPage(text, &query.Request{})
		if err != nil {
			return nil, err
		}
		return result.Data(shown)
	case typeFiles:
		return result.Data(rootkitFiles(string(text)))
	case typeTrojans:
		return result.Data(rootkitTrojans(string(text)))
	case typeRCL:
		return result.Data(auditFile(string(text)))
	}
	return result.Data(allLines(string(text)))
}

// mergedPart is one of the files in a group's merged.mg.
type mergedPart struct {
	Name    string `json:"file_name"`
	Size    int    `json:"file_size"`
	Content string `json:"file_content"`
}

// splitMerged splits merged.mg, in which a line "!SIZE NAME" precedes each file.
func splitMerged(text string) []mergedPart {
	files := []mergedPart{}
	for text != "" {
		var line string
		line, text, _ = strings.Cut(text, "\n")
		digits, name, _ := strings.Cut(strings.TrimPrefix(line, "!"), " ")
		if size, err := strconv.Atoi(digits); err == nil && size >= 0 && line[0] == '!' {
			end := min(size, len(text))
			files, text = append(files, mergedPart{name, size, text[:end]}), text[end:]
		}
	}
	return files
}

// fileType returns the requested file type or, if none was requested, derives it from
// the file name. The type of the file ar.conf is "ar.conf".
func fileType(name string, asked query.Values) (string, error) {
	if len(asked) > 0 && asked[0] != "" {
		known := []string{typeConf, typeFiles, typeTrojans, typeRCL}
		if !slices.Contains(known, asked[0]) {
			return "", errcode.New(errcode.InvalidFileType, asked[0]+". Valid types: "+strings.Join(known, ", "))
		}
		return asked[0], nil
	}
	switch name {
	case confFile:
		return typeConf, nil
	case "rootkit_files.txt":
		return typeFiles, nil
	case "rootkit_trojans.txt":
		return typeTrojans, nil
	case arConfFile:
		return arConfFile, nil
	}
	return typeRCL, nil
}
