package rulesetapi

import (
	"context"
	"encoding/json"
	"slices"
	"sort"
	"strconv"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

var (
	ruleQueryRules = query.Rules{
		Sort: []string{"filename", "relative_dirname", "description", "id", "level", "status"},
		Select: []string{
			"filename", "relative_dirname", "id", "level", "status", "details", "pci_dss", "gpg13", "gdpr", "hipaa",
			"nist_800_53", "tsc", "mitre", "groups", "description",
		},
		Always: []string{"id"},
	}
	fileQueryRules = query.Rules{
		Sort:   []string{"filename", "relative_dirname", "status"},
		Select: []string{"filename", "relative_dirname", "status"},
		Always: []string{"filename"},
	}
	// stringQueryRules is for results that are lists of plain strings, which have no
	// fields to sort by.
	stringQueryRules = query.Rules{Sort: []string{}}
)

func (a *API) ruleFunctions() []dapi.Function {
	k := ruleKind
	return []dapi.Function{
		dapi.Typed(k.reader("get_rules", dapi.LocalAny), a.getRules),
		dapi.Typed(k.reader("get_groups", dapi.LocalAny), a.getGroups),
		dapi.Typed(k.reader("get_requirement", dapi.LocalAny), a.getRequirement),
		dapi.Typed(k.reader("get_rules_files", dapi.LocalAny), a.getRulesFiles),
		dapi.Typed(k.reader("get_rule_file", dapi.LocalMaster), a.getRuleFile),
		dapi.Typed(k.uploader("upload_rule_file"), a.uploadRules),
		dapi.Typed(k.deleter("delete_rule_file"), a.deleteRules),
	}
}

// ruleIDs is an argument that accepts an array of numbers or numeric strings.
type ruleIDs []int64

// UnmarshalJSON implements json.Unmarshaler.
func (ids *ruleIDs) UnmarshalJSON(data []byte) error {
	var list []json.Number
	if err := json.Unmarshal(data, &list); err != nil {
		return err
	}
	*ids = make(ruleIDs, len(list))
	for i, n := range list {
		id, err := strconv.ParseInt(n.String(), 10, 64)
		if err != nil {
			return err
		}
		(*ids)[i] = id
	}
	return nil
}

type rulesArgs struct {
	query.Args
	fileArgs
	IDs        ruleIDs         `json:"rule_ids"`
	Group      string          `json:"group"`
	PCIDSS     string          `json:"pci_dss"`
	GDPR       string          `json:"gdpr"`
	HIPAA      string          `json:"hipaa"`
	NIST80053  string          `json:"nist_800_53"`
	GPG13      string          `json:"gpg13"`
	TSC        string          `json:"tsc"`
	Mitre      string          `json:"mitre"`
	LevelRange json.RawMessage `json:"level"` // "3", 3 or "3-7"
}

// matches reports whether f passes the file filters. Unlike other functions, get_rules
// matches the directory by substring.
func (a *rulesArgs) matches(f file) bool {
	others := fileArgs{Status: a.Status, Names: a.Names}
	return strings.Contains(f.dir, a.Directory) && others.matches(f)
}

// required returns the request's filters on compliance standards, in the order of the
// requirements array.
func (a *rulesArgs) required() [len(requirements)]string {
	return [...]string{a.PCIDSS, a.GDPR, a.HIPAA, a.NIST80053, a.GPG13, a.TSC, a.Mitre}
}

// levels returns the inclusive range of the level filter, or all levels if it is unset.
func (a *rulesArgs) levels() (low, high int, err error) {
	if a.LevelRange == nil || string(a.LevelRange) == `""` {
		return 0, 1<<16 - 1, nil
	}
	text := string(a.LevelRange)
	if text[0] == '"' {
		if err := json.Unmarshal(a.LevelRange, &text); err != nil {
			return 0, 0, err
		}
	}
	first, last, ranged := strings.Cut(text, "-")
	l, err := strconv.ParseUint(first, 10, 16)
	if err != nil {
		return 0, 0, errcode.New(errcode.BadLevel, nil)
	}
	h := l
	if ranged {
		if h, err = strconv.ParseUint(last, 10, 16); err != nil {
			return 0, 0, errcode.New(errcode.BadLevel, nil)
		}
	}
	return int(l), int(h), nil
}

// permittedRules returns the rules in the files that the user may read, sorted by ID.
func (a *API) permittedRules(ctx context.Context, c *dapi.Call, r *result.Affected, chosen func(file) bool) ([]rule, error) {
	return permitted(ctx, a, c, ruleKind, r, a.loadRules, chosen, func(rl *rule) file { return rl.file })
}

func (a *API) getRules(ctx context.Context, c *dapi.Call, args rulesArgs) (result.Result, error) {
	low, high, err := args.levels()
	if err != nil {
		return nil, err
	}
	if err := args.check(); err != nil {
		return nil, err
	}
	r := &result.Affected{
		AllMsg: "All selected rules were returned", SomeMsg: "Some rules were not returned", NoneMsg: "No rule was returned",
	}
	rules, err := a.permittedRules(ctx, c, r, args.matches)
	if err != nil {
		return nil, err
	}
	missing := make(map[int64]bool, len(args.IDs))
	for _, id := range args.IDs {
		missing[id] = true
	}
	required := args.required()
	items := make([]json.RawMessage, 0, len(rules))
	wanted := make(map[int64]bool, len(args.IDs))
	for id := range missing {
		wanted[id] = true
	}
	for i := range rules {
		rl := &rules[i]
		if len(wanted) > 0 && !wanted[rl.id] {
			continue
		}
		delete(missing, rl.id)
		if rl.level >= low && rl.level <= high && args.matches(rl.shownFile()) && rl.meets(args.Group, &required) {
			items = append(items, rl.json)
		}
	}
	for id := range missing {
		r.Fail(errcode.New(errcode.RuleAbsent, nil), errcode.NumberID(id))
	}
	queryRules := ruleQueryRules
	queryRules.Decoded = a.rules.decodeFunc()
	return r, setPage(r, &args.Args, items, queryRules, "id")
}

// meets reports whether the rule is in the given group and has each of the given
// compliance requirements. An empty string matches every rule.
func (r *rule) meets(group string, required *[len(requirements)]string) bool {
	if group != "" && !slices.Contains(r.groups, group) {
		return false
	}
	for i, value := range required {
		if value != "" && !slices.Contains(r.requirements[i], value) {
			return false
		}
	}
	return true
}

type groupsArgs struct{ query.Args }

func (a *API) getGroups(ctx context.Context, c *dapi.Call, args groupsArgs) (result.Result, error) {
	r := &result.Affected{
		AllMsg: "All groups in rules were returned", SomeMsg: "Some groups in rules were not returned",
		NoneMsg: "No groups in rules were returned",
	}
	return r, a.distinctValues(ctx, c, r, &args.Args, func(rl *rule) []string { return rl.groups })
}

type requirementArgs struct {
	query.Args
	Requirement string `json:"requirement"`
}

func (a *API) getRequirement(ctx context.Context, c *dapi.Call, args requirementArgs) (result.Result, error) {
	r := &result.Affected{AllMsg: "All selected rules were returned", NoneMsg: "No rule was returned"}
	at := slices.Index(requirements[:], strings.ReplaceAll(args.Requirement, "-", "_"))
	if at < 0 {
		e := errcode.New(errcode.BadRequirement, args.Requirement)
		e.Remedy = "Valid ones are ['" + strings.Join(requirements[:], "', '") + "']"
		r.Fail(e, errcode.TextID(args.Requirement))
		return r, nil
	}
	return r, a.distinctValues(ctx, c, r, &args.Args, func(rl *rule) []string { return rl.requirements[at] })
}

// distinctValues collects the values that the callback returns for each rule that the
// user may read. It stores them in r, sorted and without duplicates.
func (a *API) distinctValues(ctx context.Context, c *dapi.Call, r *result.Affected, args *query.Args, field func(*rule) []string) error {
	rules, err := a.permittedRules(ctx, c, r, nil)
	if err != nil {
		return err
	}
	seen := map[string]bool{}
	var all []string
	for i := range rules {
		for _, value := range field(&rules[i]) {
			if !seen[value] {
				seen[value] = true
				all = append(all, value)
			}
		}
	}
	sort.Strings(all)
	items := make([]json.RawMessage, len(all))
	for i, value := range all {
		items[i] = appendText(nil, value)
	}
	return setPage(r, args, items, stringQueryRules)
}

type filesArgs struct {
	query.Args
	fileArgs
}

func (a *API) getRulesFiles(_ context.Context, c *dapi.Call, args filesArgs) (result.Result, error) {
	r := &result.Affected{
		AllMsg: "All rule files were returned", SomeMsg: "Some rule files were not returned", NoneMsg: "No rule files were returned",
	}
	return r, a.getFiles(c, ruleKind, r, &args)
}

// getFiles implements get_rules_files and get_decoders_files.
func (a *API) getFiles(c *dapi.Call, k *kind, r *result.Affected, args *filesArgs) error {
	if err := args.check(); err != nil {
		return err
	}
	files, err := a.files(k)
	if err != nil {
		return err
	}
	files, err = readable(c, k, r, files, args.Names)
	if err != nil {
		return err
	}
	files = slices.DeleteFunc(files, func(f file) bool { return !args.matches(f) })
	items := make([]json.RawMessage, len(files))
	for i, f := range files {
		items[i] = append(appendFile([]byte{'{'}, f, true), '}')
	}
	return setPage(r, &args.Args, items, fileQueryRules, "filename")
}

func (a *API) getRuleFile(_ context.Context, c *dapi.Call, args getFileArgs) (result.Result, error) {
	r := &result.Affected{AllMsg: "Selected rule was returned", NoneMsg: "No rule was returned"}
	return a.getFile(c, ruleKind, r, args)
}

func (a *API) uploadRules(_ context.Context, c *dapi.Call, args uploadArgs) (result.Result, error) {
	return a.upload(c, ruleKind, args)
}

func (a *API) deleteRules(_ context.Context, c *dapi.Call, args deleteArgs) (result.Result, error) {
	return a.remove(c, ruleKind, args)
}
