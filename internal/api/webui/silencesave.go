package webui

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"slices"

	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/author/silencedraft"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/api/functions/editapi"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// addSilence lets the master save the silence, and returns the name of its file.
func (h *Handler) addSilence(r *request, p *silencePage, chosen []silencedraft.Value) (string, error) {
	body := editapi.NewSilence{Alert: p.reference, Reason: p.Reason, Expires: &p.Expires}
	for _, v := range chosen {
		body.Fields = append(body.Fields, v.Key)
	}
	var answer struct{ Data editapi.Silence }
	err := h.do(r, http.MethodPost, "/silences", must(json.Marshal(body)), &answer)
	return path.Base(answer.Data.Path), err
}

// uploadSilence saves the silence as an upload of rules, for a master that lacks POST /silences.
func (h *Handler) uploadSilence(r *request, x *silencedraft.Silence, chosen []silencedraft.Value, note silencedraft.Note) (string, error) {
	if !note.Expires.IsZero() {
		return "", errcode.New(errcode.InvalidSilence, "it can’t expire, because the master runs Wazuh’s analysis")
	}
	name, err := x.Save(chosen, note, func(f silencedraft.File) error {
		var answer affected[json.RawMessage]
		err := h.do(r, http.MethodPut, "/rules/files/"+f.Name, []byte(f.Text), &answer)
		switch failed := answer.Data.Failed; {
		case len(failed) == 0:
			return err
		case errcode.Code(failed[0].Error.Code) == errcode.UploadExists:
			text, _ := h.ruleFileText(r, layout.RulesDir+"/"+f.Name) // an unreadable file covers nothing
			return cmp.Or(silencedraft.CheckNew(f, silencedraft.File{Name: f.Name, Text: text}), fs.ErrExist)
		default:
			return errors.New(failed[0].Error.Message)
		}
	})
	if _, hasCode := errcode.As(err); err != nil && !hasCode {
		return "", errcode.New(errcode.InvalidSilence, err.Error())
	}
	return name, err
}

// savedOutcome tests the alert's event against the ruleset in use. isFinal is false while the ruleset
// lacks the saved file.
func (h *Handler) savedOutcome(r *request, set *ruleset.Ruleset, c *explain.Cause, name string) (_ *silenceOutcome, isFinal bool) {
	o := &silenceOutcome{File: layout.RulesDir + "/" + name, By: c.Rule.ID}
	isSaved := func(file string) bool { return path.Base(file) == name }
	isLoaded := slices.ContainsFunc(set.Rules.Rules, func(x *rule.Rule) bool { return isSaved(x.File) }) ||
		slices.ContainsFunc(set.Sigma.Rules, func(s *sigma.Rule) bool { return slices.ContainsFunc(s.Filters, isSaved) })
	switch {
	case isLoaded && (c.Instead != nil || !c.Matches):
		o.Title = "Such an event no longer raises this alert."
		o.Text = h.cfg.Node + " has loaded the silence, and has tested the alert’s event against it."
	case isLoaded:
		o.Title = "The silence is in use, but doesn’t cover this alert."
		o.Text = "The rule or its decoder may have changed meanwhile."
	case h.hasRuleFile(r, name):
		o.Title = "The silence is saved."
		o.Text = h.cfg.Node + " hasn’t loaded it yet. That takes a few seconds; if it takes longer, Rules says why."
	default:
		o.Title = "There is no such silence."
		o.Text = "It may have expired or been undone, or ossec.conf may exclude its file."
		o.File = ""
	}
	return o, isLoaded
}

// hasRuleFile reports whether the master has a rule file, or the user can't find that out.
func (h *Handler) hasRuleFile(r *request, name string) bool {
	var answer affected[json.RawMessage]
	err := h.get(r, "/rules/files/"+url.PathEscape(name), &answer)
	return errcode.Has(err, errcode.PermissionDenied) || err == nil && len(answer.Data.Failed) == 0
}
