package webui

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/api/functions/settingsapi"
	"testudo/internal/installation/errcode"
)

// destinationsPage is the data of destinations.html.
type destinationsPage struct {
	destinationapi.List
	Types     []destinationapi.Type
	MayChange bool

	// The result of the form that has led here.
	Lines   []string
	IsDone  bool   // the change is in force on all nodes
	Added   string // the name of the new or edited destination
	Test    *destinationapi.TestReport
	Refusal string
	Confirm string // the ID of the destination whose removal needs confirmation; Refusal says why
}

// StateOf returns a destination's state on all nodes, with the tone of the worst.
func (*destinationsPage) StateOf(d destinationapi.Destination) state {
	has := func(states ...destinationapi.State) bool {
		return slices.ContainsFunc(d.Nodes, func(n destinationapi.NodeState) bool { return slices.Contains(states, n.State) })
	}
	s := state{off, d.Summary()}
	switch {
	case has(destinationapi.Failing):
		s.Tone = bad
	case len(d.Notes()) > 0:
		s.Tone = warn
	case has(destinationapi.Working):
		s.Tone = good
	}
	return s
}

// destinations lists the destinations of alerts.
func (h *Handler) destinations(r *request) (content, error) {
	if !settingsapi.MayRead(r.who.Permissions) {
		return content{}, denied("the destinations", settingsapi.ToRead.Action)
	}
	return h.showDestinations(r, new(destinationsPage))
}

func (h *Handler) showDestinations(r *request, p *destinationsPage) (content, error) {
	var answer struct{ Data destinationapi.List }
	err := h.get(r, "/destinations", &answer)
	if err != nil && r.Method != http.MethodPost {
		return content{}, err
	}
	if err != nil { // the user must still learn the result
		answer.Data.Problems = []string{"the destinations can’t be read: " + err.Error()}
	}
	p.List = answer.Data
	p.Types = destinationapi.Types
	p.MayChange = settingsapi.MayChange(r.who.Permissions)
	return content{template: "destinations", title: "Destinations", data: p, still: true}, nil
}

func requireDestinationRight(r *request) error {
	if settingsapi.MayChange(r.who.Permissions) {
		return nil
	}
	return forbidden("change or test destinations", settingsapi.ToChange.Action)
}

// destinationRefusal returns the reason for a refusal that the user can mend, or else "".
func destinationRefusal(err error) string {
	refusal, _ := errcode.As(err)
	if refusal == nil {
		return ""
	}
	if reason, ok := refusal.Extra.(string); ok && refusal.Code == errcode.InvalidSetting {
		return reason
	}
	if slices.Contains([]errcode.Code{errcode.UnknownDestination, errcode.AmbiguousDestination, invalidRequest}, refusal.Code) {
		return refusal.Message()
	}
	return ""
}

// isEverywhere reports whether a change of settings is in force on all nodes, without a warning.
func isEverywhere(o *settingsapi.Outcome) bool {
	isMissing := func(n settingsapi.NodeState) bool { return n.State != settingsapi.InForce }
	return len(o.Warnings) == 0 && !slices.ContainsFunc(o.Nodes, isMissing)
}

// testDestination sends a sample from each node, and shows the results above the list.
func (h *Handler) testDestination(r *request) (content, error) {
	if err := requireDestinationRight(r); err != nil {
		return content{}, err
	}
	var answer struct{ Data *destinationapi.TestReport }
	body := must(json.Marshal(map[string]string{"name": r.PostForm.Get("name")}))
	err := h.do(r, http.MethodPost, "/destinations/test", body, &answer)
	p := &destinationsPage{Test: answer.Data, Refusal: destinationRefusal(err)}
	if err != nil && p.Refusal == "" {
		return content{}, err
	}
	return h.showDestinations(r, p)
}

// editDestination changes a destination, and shows the list with the result.
func (h *Handler) editDestination(r *request) (content, error) {
	if err := requireDestinationRight(r); err != nil {
		return content{}, err
	}
	var answer struct{ Data destinationapi.Change }
	update := destinationapi.Update{Name: r.PostForm.Get("name"), Options: postedOptions(r.PostForm)}
	err := h.do(r, http.MethodPut, "/destinations", must(json.Marshal(update)), &answer)
	if err == nil {
		done := &answer.Data
		return h.showDestinations(r, &destinationsPage{Lines: done.EditedLines(), IsDone: isEverywhere(&done.Outcome), Added: done.Name})
	}
	var form destinationForm
	if !form.refuse(err, nil) {
		return content{}, err
	}
	return h.showDestinations(r, &destinationsPage{Refusal: "Nothing was saved. " + form.Refusal})
}

// removeDestination removes a destination, and shows the list with the result. If that would discard
// alerts, it asks for confirmation first.
func (h *Handler) removeDestination(r *request) (content, error) {
	if err := requireDestinationRight(r); err != nil {
		return content{}, err
	}
	var answer struct{ Data destinationapi.Change }
	query := url.Values{"name": {r.PostForm.Get("name")}}
	if r.PostForm.Get("discard_queue") == "true" {
		query.Set("discard_queue", "true")
	}
	err := h.do(r, http.MethodDelete, "/destinations?"+query.Encode(), nil, &answer)
	if err == nil {
		return h.showDestinations(r, &destinationsPage{Lines: answer.Data.RemovedLines(), IsDone: isEverywhere(&answer.Data.Outcome)})
	}
	if refusal, _ := errcode.As(err); refusal != nil && refusal.Code == errcode.DestinationHasQueue {
		return h.showDestinations(r, &destinationsPage{Refusal: refusal.Message(), Confirm: query.Get("name")})
	}
	if refusal := destinationRefusal(err); refusal != "" {
		return h.showDestinations(r, &destinationsPage{Refusal: refusal})
	}
	return content{}, err
}
