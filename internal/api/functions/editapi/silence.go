package editapi

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"time"

	"testudo/internal/analysis/author/silencedraft"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
)

// Silence describes the file of a silence.
type Silence struct {
	ID      string `json:"id"`
	Path    string `json:"path"`
	Version string `json:"version,omitempty"`
	silencedraft.Summary
	ruleset.Terms
	Expired  bool   `json:"expired"`
	Problem  string `json:"problem,omitempty"`   // why the file isn't fully understood
	ReadOnly string `json:"read_only,omitempty"` // the reason why the file can't be edited

	text string
}

// Silences is the list of silences, the newest first.
type Silences struct {
	Items []Silence `json:"items"`
	Note  string    `json:"note,omitempty"` // why the list may be outdated
}

var agents = dapi.Permission{Action: "agent:read", Resource: "agent:id"}

func ruleFile(name string) file { return file{rules, layout.RulesDir + "/" + name, name} }

func (a *API) silenceFiles() (files []file, _ error) {
	entries, err := fs.ReadDir(a.cfg.Home.FS(), layout.RulesDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, errcode.Wrap(errcode.FileUnreadable, layout.RulesDir, err)
	}
	for _, entry := range entries {
		if ruleset.IsSilence(entry.Name()) {
			files = append(files, ruleFile(entry.Name()))
		}
	}
	return files, nil
}

// readSilence describes a silence. The version is NoFile if the file doesn't exist.
func (a *API) readSilence(f file) Silence {
	text, version, err := a.read(f)
	s := Silence{ID: silencedraft.ID(f.name), Path: f.path, Version: version, ReadOnly: a.whyManaged(f), text: text}
	if err == nil {
		s.Summary, err = silencedraft.Read(silencedraft.File{Name: f.name, Text: text})
	}
	if err != nil {
		s.Problem = err.Error()
	}
	terms, mistake := ruleset.ReadTerms(text)
	s.Terms = terms
	if mistake != nil {
		s.Expires = time.Time{} // the master must not delete the file by a doubtful expiry
		s.Problem = "it isn't in force, because " + mistake.Error()
	}
	if info, err := a.cfg.Home.Stat(f.path); err == nil && s.Created.IsZero() {
		s.Created = info.ModTime().UTC().Truncate(time.Second)
		s.OrEarlier = true
	}
	s.Expired = s.HasExpiredAt(time.Now())
	s.Conditions = append([]silencedraft.Condition{}, s.Conditions...) // never null in JSON
	return s
}

// MayQuote reports whether a user may read a file of rules, judging only by its name. A silence can name
// any agent, so it also needs agent:read for all agents.
func MayQuote(p rbac.Permissions, file string) bool {
	if ruleset.IsSilence(file) && !p.AllowsAll(agents.Action, agents.Resource) {
		return false
	}
	return p.Allows(rules.read.Action, rules.read.Resource+":"+path.Base(file))
}

// silenceFilter returns a test of whether the user may read all agents that a silence names.
func (a *API) silenceFilter(ctx context.Context, c *dapi.Call) (func(*Silence) bool, error) {
	mayRead, err := a.cfg.Visible(ctx, c.Permissions, "")
	if err != nil || mayRead == nil {
		return func(*Silence) bool { return true }, err
	}
	keys := a.cfg.Keys()
	namesHiddenAgent := func(x silencedraft.Condition) bool {
		line, isAgent := keys.Find(keytable.Name, x.Value, func(keytable.Line) bool { return true })
		switch {
		case x.IsPattern: // a pattern could match any agent
			return true
		case x.Field == silencedraft.AgentID:
			id, err := agent.ParseID(x.Value)
			return err != nil || !mayRead(id)
		case x.Field == silencedraft.Location || x.Field == silencedraft.HostName: // a device, or a node's own log
			return !mayRead(agent.Manager)
		case isAgent: // any field can hold an agent's name
			return !mayRead(line.Key().ID)
		}
		return x.Field == silencedraft.AgentName // a removed agent, whose groups are unknown
	}
	return func(s *Silence) bool {
		return s.Problem == "" && !slices.ContainsFunc(s.Conditions, namesHiddenAgent)
	}, nil
}

// checkAgents returns an error if the file is a silence that names an agent that the user may not read.
func (a *API) checkAgents(ctx context.Context, c *dapi.Call, f file) error {
	if f.kind != rules || !ruleset.IsSilence(f.name) {
		return nil
	}
	maySee, err := a.silenceFilter(ctx, c)
	if err != nil {
		return err
	}
	if s := a.readSilence(f); s.Version != NoFile && !maySee(&s) {
		return rbac.Denied(agents.Resource)
	}
	return nil
}

// visibleSilences returns the silences that the user may see. If id isn't empty, it returns only that silence.
func (a *API) visibleSilences(ctx context.Context, c *dapi.Call, id string) ([]Silence, error) {
	if c.Permissions.DeniesAll(rules.read.Action, rules.read.Resource) {
		return nil, rbac.Denied(rules.read.Resource)
	}
	maySee, err := a.silenceFilter(ctx, c)
	if err != nil {
		return nil, err
	}
	files, err := a.silenceFiles()
	visible := []Silence{}
	for _, f := range files {
		isRequested := id == "" || id == silencedraft.ID(f.name)
		if !isRequested || f.require(c, f.read) != nil {
			continue
		}
		if s := a.readSilence(f); s.Version != NoFile && maySee(&s) {
			visible = append(visible, s)
		}
	}
	return visible, err
}

func (a *API) getSilences(ctx context.Context, c *dapi.Call, _ struct{}) (result.Result, error) {
	all, err := a.visibleSilences(ctx, c, "")
	if err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b Silence) int { return cmp.Or(b.Created.Compare(a.Created), cmp.Compare(b.ID, a.ID)) })
	return result.Data(Silences{Items: all, Note: workerNotice(c)})
}
