package indexer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/platform/opensearch"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
)

// Only the indexer knows the result of its templates. So the node creates each index empty, reads
// its mappings, and completes them before the first document (docs/reference/opensearch.md#the-template).

// mappingsWrong means that indices have fields of the wrong type, so that searches of the indexer
// fail (docs/reference/opensearch.md#the-template).
var mappingsWrong = status.Declaration{
	Name:     "indexer-mappings:",
	Subject:  "DESTINATION",
	Severity: status.Warning,
	Title:    "Indices have wrong mappings",
	Shared:   true,
}

const (
	uncheckedDetail = "Can't make sure that the indexer's templates give the right mappings"
	uncheckedRemedy = "Give the node's user indices:admin/mappings/get and indices:admin/mapping/put on the indices."
	wrongRemedy     = "Correct any template that sets these types. Then reindex these indices, or delete them and fill them again, as with 'testudo alerts resend --since 30d'."

	maxNamedIndices = 3

	// scanInterval is how long a check of all indices holds. It makes the indexer load all their mappings.
	scanInterval = time.Hour
)

// requiredTypes lists the fields by which searches select and count, with their usable types.
var requiredTypes = map[string][]string{
	"timestamp":    {"date"},
	"rule.level":   {"long", "integer", "short", "byte"},
	"rule.id":      {"keyword"},
	"agent.id":     {"keyword"},
	"agent.name":   {"keyword"},
	"manager.name": {"keyword"},
	"cluster.name": {"keyword"},
	"cluster.node": {"keyword"},
}

var requiredFields = sorted.Keys(requiredTypes)

// mappings holds the mapping of each index or legacy template, by its name.
type mappings map[string]struct{ Mappings mapping }

// mapping describes a document, an object or a field.
type mapping struct {
	Type             string                     `json:"type,omitempty"`
	Index            *bool                      `json:"index,omitempty"`
	DocValues        *bool                      `json:"doc_values,omitempty"`
	DateDetection    *bool                      `json:"date_detection,omitempty"`
	DynamicTemplates []object                   `json:"dynamic_templates,omitempty"` // each has one member
	Properties       map[string]json.RawMessage `json:"properties,omitempty"`
}

// at returns the mapping of a dotted path, or that of a field that takes the place of its parent.
func (m mapping) at(path string) (field mapping, exists bool) {
	if text := m.Properties[path]; text != nil {
		_ = json.Unmarshal(text, &field) // a template may have options in other forms
		return field, true
	}
	name, below, _ := strings.Cut(path, ".")
	if json.Unmarshal(m.Properties[name], &field) != nil {
		return field, false
	}
	if field.Type != "" && field.Type != "object" {
		return field, true
	}
	return field.at(below)
}

func (m mapping) has(path string) bool {
	_, exists := m.at(path)
	return exists
}

// mapsStrings reports whether a dynamic template decides the type of all unknown strings.
func (m mapping) mapsStrings() bool {
	for _, named := range m.DynamicTemplates {
		for _, text := range named {
			var t struct {
				Type  string `json:"match_mapping_type"`
				Match string `json:"match"`
				Path  string `json:"path_match"`
			}
			if json.Unmarshal(text, &t) == nil && t.Type == "string" && strings.Trim(t.Match+t.Path, "*") == "" {
				return true
			}
		}
	}
	return false
}

func (m mapping) isComplete() bool {
	isMissing := func(field string) bool { return !m.has(field) }
	return m.mapsStrings() && !slices.ContainsFunc(requiredFields, isMissing)
}

// supplement returns the parts of our template that m lacks.
func (m mapping) supplement() mapping {
	var ours struct{ Mappings mapping }
	_ = json.Unmarshal(templateJSON, &ours) // it is valid
	added := ours.Mappings
	maps.DeleteFunc(added.Properties, func(path string, _ json.RawMessage) bool { return m.has(path) })
	added.DynamicTemplates = slices.Concat(m.DynamicTemplates, added.DynamicTemplates) // an update replaces the list
	if m.mapsStrings() {
		added.DynamicTemplates = nil
	}
	if m.DateDetection != nil {
		added.DateDetection = nil
	}
	return added
}

// prepareIndices gives the entries' indices their mappings, and updates the conditions.
func (s *setup) prepareIndices(ctx context.Context, entries []*entry) error {
	indices := map[string]bool{}
	for _, e := range entries {
		indices[e.index] = true
	}
	known := len(s.prepared)
	for index := range indices {
		if s.prepared[index] && (s.unchecked != nil || s.survivesDeletion(index)) {
			continue
		}
		switch err := s.prepare(ctx, index); {
		case err == nil:
		case !isDenied(err):
			return fmt.Errorf("prepare %s: %w", index, err)
		case s.uninstalled != nil:
			return s.uninstalled
		default:
			s.unchecked = err
		}
		s.prepared[index] = true
	}
	if len(s.prepared) > known && time.Since(s.scannedAt) >= scanInterval {
		s.checkTypes(ctx)
		s.warn(mappingsWrong, s.wrongTypes, "Searches of the indexer fail because of wrong mappings", wrongRemedy)
	}
	s.warn(templateUnchecked, s.unchecked, uncheckedDetail, uncheckedRemedy)
	return nil
}

// survivesDeletion reports whether a legacy template maps an index, if an operator deletes it and a
// bulk request creates it again.
func (s *setup) survivesDeletion(index string) bool {
	isComposed := slices.ContainsFunc(s.templates, func(t listedTemplate) bool { return t.Components != "" && t.matches(index) })
	return s.templates != nil && s.uninstalled == nil && !isComposed
}

// prepare creates an index if it is missing, and adds the mappings that it lacks.
func (s *setup) prepare(ctx context.Context, index string) error {
	var found mappings
	read := func() error { return s.client.Do(ctx, http.MethodGet, "/"+index+"/_mapping", nil, &found) }
	err := read()
	if opensearch.StatusOf(err) == http.StatusNotFound || err == nil && len(found) == 0 {
		refusal := s.client.Do(ctx, http.MethodPut, "/"+index, object{}, nil)
		if refusal != nil && !isDenied(refusal) {
			return refusal
		}
		err = read() // also after a refusal, because another node may have been faster
		if isMissingIndex(err) && refusal != nil {
			return nil //nolint:nilerr // the bulk request reports the cause, or creates a data stream
		}
	}
	if err != nil {
		return err
	}
	for name, now := range found { // an alias answers with the names of its indices
		if now.Mappings.fault() != "" {
			s.scannedAt = time.Time{}
		}
		if now.Mappings.isComplete() {
			continue
		}
		path := "/" + url.PathEscape(name) + "/_mapping"
		if err := s.client.Do(ctx, http.MethodPut, path, now.Mappings.supplement(), nil); err != nil {
			return err
		}
		s.log.Info("Added the mappings that the indexer's templates lack.", "index", name)
	}
	return nil
}

func isMissingIndex(err error) bool {
	e, ok := errors.AsType[*opensearch.Error](err)
	return ok && e.Type == "index_not_found_exception"
}

// checkTypes looks for wrong types in all indices, including those of earlier days. A failure
// keeps the last result, and doesn't delay the alerts.
func (s *setup) checkTypes(ctx context.Context) {
	// The filter keeps the answer small, however many fields the indices have.
	filters := make([]string, len(requiredFields))
	for i, field := range requiredFields {
		filters[i] = "*.mappings.properties." + strings.ReplaceAll(field, ".", ".properties.")
	}
	var found mappings
	path := fmt.Sprintf("/wazuh-%s-4.x-*,-wazuh-%[1]s-4.x-sample-*/_mapping?filter_path=%s", s.kind, strings.Join(filters, ","))
	if err := s.client.Do(ctx, http.MethodGet, path, nil, &found); err != nil {
		s.unchecked = err
		return
	}

	var faults []string
	for _, index := range slices.Backward(sorted.Keys(found)) {
		if fault := found[index].Mappings.fault(); fault != "" {
			faults = append(faults, fmt.Sprintf("%.255q has %s", index, fault))
		}
	}
	if len(faults) > maxNamedIndices {
		faults = append(faults[:maxNamedIndices], fmt.Sprintf("and %d more", len(faults)-maxNamedIndices))
	}
	if faults != nil {
		s.wrongTypes = errors.New(strings.Join(faults, ", "))
		return
	}
	s.wrongTypes = nil
	s.scannedAt = time.Now()
}

// fault describes the first required field that searches can't use, or returns "".
func (m mapping) fault() string {
	isOff := func(option *bool) bool { return option != nil && !*option }
	for _, path := range requiredFields {
		field, exists := m.at(path)
		switch {
		case !exists:
		case !slices.Contains(requiredTypes[path], field.Type):
			return fmt.Sprintf("%s as %.32q instead of %q", path, cmp.Or(field.Type, "object"), requiredTypes[path][0])
		case isOff(field.Index) || isOff(field.DocValues):
			return path + " with index or doc_values turned off"
		}
	}
	return ""
}

// verify implements forward.Destination.Verify.
func (s *setup) verify() error {
	if s.wrongTypes == nil {
		return nil
	}
	err := fmt.Errorf("the alert has arrived, but wrong mappings make searches fail: %w", s.wrongTypes)
	return forward.WithRemedy(err, wrongRemedy)
}

// caveat returns the sentences that follow the indexer's answer if the mappings are unknown.
func (s *setup) caveat() string {
	if s.unchecked == nil {
		return ""
	}
	return fmt.Sprintf(". %s: %v. %s", uncheckedDetail, s.unchecked, uncheckedRemedy)
}
