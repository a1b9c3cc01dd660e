package webui

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"testudo/internal/analysis/respond/block"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// A target of the form is allTarget, or one of the prefixes and a value.
const (
	allTarget    = "all"
	groupTarget  = "group:"
	agentsTarget = "agents:" // and ids, separated by commas
)

var blockDurations = []option{
	{Value: "15m", Name: "15 minutes"},
	{Value: "1h", Name: "1 hour"},
	{Value: "4h", Name: "4 hours"},
	{Value: "24h", Name: "1 day"},
	{Value: "7d", Name: "7 days"},
	{Value: "30d", Name: "30 days"},
}

// blockFormPage is the data of blockform.html.
type blockFormPage struct {
	Form               url.Values
	Targets, Durations []option
	Back               string
	Active             []blockView // the address's blocks so far
	EarlyEnd           string
	Problem            string
}

// newBlock shows the form for a block, and places it. After a refusal, the form keeps its values.
func (h *Handler) newBlock(r *request) (content, error) {
	if !r.mayBlock() {
		return content{}, forbidden("block addresses", rbac.Block)
	}
	if r.Method != http.MethodPost {
		form := filled(r.URL.Query(), "ip", "agent", "reason", "back")
		form.Set("reason", oneLine(cmp.Or(form.Get("reason"), "Blocked by hand"), block.MaxReason))
		return h.blockForm(r, form, ""), nil
	}
	var answer struct{ Data block.Block }
	err := h.do(r, http.MethodPost, "/blocks", must(json.Marshal(blockRequest(r.PostForm))), &answer)
	mistakes := []errcode.Code{invalidRequest, errcode.InvalidBlock, errcode.AddressNotBlocked, errcode.UnknownAgent, errcode.GroupAbsent}
	switch f, _ := errcode.As(err); {
	case f == nil:
		return content{redirect: address(blockView{&answer.Data}.Path(), url.Values{}, "back", backOf(r.PostForm))}, err
	case f.Code == errcode.PermissionDenied:
		return h.blockForm(r, r.PostForm, "You may not block on these agents. Choose your own agents or groups."), nil
	case slices.Contains(mistakes, f.Code):
		return h.blockForm(r, r.PostForm, sentence(f.Message())), nil
	}
	return content{}, err // after a timeout, for example, the block may exist
}

// oneLine returns a text as one printable line of at most limit characters.
func oneLine(text string, limit int) string {
	words := strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
	line := []rune(strings.Join(words, " "))
	return string(line[:min(len(line), limit)])
}

// blockRequest returns the request of a filled form. Agents that the user has typed replace the chosen target.
func blockRequest(form url.Values) block.Request {
	request := block.Request{
		IP:       strings.TrimSpace(form.Get("ip")),
		Agents:   strings.Fields(strings.ReplaceAll(form.Get("only"), ",", " ")),
		Duration: form.Get("duration"),
		Reason:   form.Get("reason"),
	}
	switch target := form.Get("target"); {
	case len(request.Agents) > 0:
	case strings.HasPrefix(target, agentsTarget):
		request.Agents = strings.Split(strings.TrimPrefix(target, agentsTarget), ",")
	case strings.HasPrefix(target, groupTarget):
		request.Group = strings.TrimPrefix(target, groupTarget)
	default:
		request.All = target == allTarget
	}
	return request
}

func (h *Handler) blockForm(r *request, form url.Values, refusal string) content {
	targets := append(h.agentTargets(r, form["agent"]), option{Value: allTarget, Name: "All agents"})
	for _, group := range h.groupNames(r) {
		targets = append(targets, option{Value: groupTarget + group, Name: "The group " + group})
	}
	p := &blockFormPage{
		Form:      form,
		Targets:   choose(cmp.Or(form.Get("target"), targets[0].Value), targets...),
		Durations: choose(cmp.Or(form.Get("duration"), block.DefaultDuration), blockDurations...),
		Back:      backOf(form),
		EarlyEnd:  block.EarlyEnd,
		Problem:   refusal,
	}
	p.Active, _ = h.activeBlocks(r, form.Get("ip")) // a second block does no harm
	return content{template: "blockform", title: "Block an address", data: p, still: true}
}

// agentTargets returns one target for the agents with the given ids, or none without an agent. It leaves out the
// manager, which stands for a node's own logs and for devices.
func (h *Handler) agentTargets(r *request, words []string) []option {
	var ids []string
	for _, word := range words {
		if id, err := agent.ParseID(word); err == nil && id != agent.Manager && !slices.Contains(ids, id.String()) {
			ids = append(ids, id.String())
		}
	}
	if len(ids) == 0 {
		return nil
	}
	names := ids
	var found affected[struct{ ID, Name string }]
	err := h.get(r, "/agents?select=name&agents_list="+strings.Join(ids, ","), &found)
	if err == nil && len(found.Data.Items) > 0 { // otherwise the ids serve as names
		ids, names = nil, nil
		for _, a := range found.Data.Items {
			ids = append(ids, a.ID)
			names = append(names, a.Name)
		}
	}
	return []option{{Value: agentsTarget + strings.Join(ids, ","), Name: firstFew(names)}}
}
