package indexer

import (
	"context"
	_ "embed" // for the template
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/platform/opensearch"
	"testudo/internal/platform/status"
)

const (
	// setupInterval is how long a check of the template and the pipelines holds. The indexer
	// may have been rebuilt since.
	setupInterval = time.Minute

	templateVersion = 1 // raise it with each change of template.json
	pipelinePrefix  = "testudo-geoip-"
)

// templateJSON doesn't set ignore_malformed. With it, OpenSearch accepts a value that it can't
// index and doesn't tell the sender; an object in a keyword field isn't even in _ignored.
//
//go:embed template.json
var templateJSON []byte

// templateUnchecked means that the indexer doesn't let the node check or complete the mappings of its indices
// (docs/reference/opensearch.md).
var templateUnchecked = status.Declaration{
	Name:     "indexer-template:",
	Subject:  "DESTINATION",
	Severity: status.Warning,
	Title:    "The indexer's template can't be checked",
	Shared:   true,
}

// geoIPDenied means that the indexer doesn't let the node install the pipelines for GeoIP
// (docs/reference/opensearch.md).
var geoIPDenied = status.Declaration{
	Name:     "indexer-geoip:",
	Subject:  "DESTINATION",
	Severity: status.Warning,
	Title:    "Alerts are indexed without GeoLocation",
	Shared:   true,
}

// setup keeps the template, the mappings and the pipelines of one kind of index in place.
type setup struct {
	client     *opensearch.Client
	name       string // name of the destination
	kind       string // "alerts" or "archives"
	wantsGeoIP bool
	log        *slog.Logger
	health     *status.Board

	checkedAt time.Time
	hasGeoIP  bool
	warned    map[string]bool // the conditions that are raised

	templates   []listedTemplate
	uninstalled error           // why the template is missing; nil if it isn't known to be
	prepared    map[string]bool // the indices that were checked since checkedAt
	unchecked   error           // why the mappings of an index are unknown or incomplete
	wrongTypes  error           // names the indices that can't be searched
	scannedAt   time.Time       // when checkTypes last found all indices right
}

// forget makes the next call of ensure ask the indexer.
func (s *setup) forget() { s.checkedAt = time.Time{} }

// ensure prepares the indexer for the entries. A step that the indexer forbids only causes a
// warning, because the alerts matter more. The exception is an index that can get neither the
// template nor its mappings: it would keep the wrong types.
func (s *setup) ensure(ctx context.Context, entries []*entry) error {
	if time.Since(s.checkedAt) >= setupInterval {
		if err := s.install(ctx); err != nil {
			return err
		}
		s.prepared = map[string]bool{}
		s.unchecked = nil
	}
	return s.prepareIndices(ctx, entries)
}

// install installs the template and the pipelines, if they are missing.
func (s *setup) install(ctx context.Context) error {
	s.templates, s.uninstalled = nil, nil
	err := s.client.Do(ctx, http.MethodGet, "/_cat/templates?format=json", nil, &s.templates)
	if err != nil && !isDenied(err) {
		return err
	}
	replacesOurs := func(t listedTemplate) bool { return s.replacesOurs(ctx, t) }
	if err == nil && !slices.ContainsFunc(s.templates, replacesOurs) {
		if err := s.installTemplate(ctx); err != nil {
			s.uninstalled = fmt.Errorf("install the template: %w", err)
		}
	}
	if s.uninstalled != nil && !isDenied(s.uninstalled) {
		return s.uninstalled
	}
	if s.wantsGeoIP {
		err := s.installPipelines(ctx)
		if err != nil && !isDenied(err) {
			return fmt.Errorf("install the pipelines for GeoIP: %w", err)
		}
		s.hasGeoIP = err == nil
		s.warn(geoIPDenied, err, "Alerts are indexed without GeoLocation",
			"Let the node's user manage ingest pipelines, or set indexer.geoip to false.")
	}
	s.checkedAt = time.Now()
	return nil
}

// isDenied reports whether the indexer, or a proxy that passes only some paths, will keep
// refusing a request.
func isDenied(err error) bool {
	return slices.Contains([]int{http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed}, opensearch.StatusOf(err))
}

// warn raises a condition while err isn't nil, and logs it once.
func (s *setup) warn(condition status.Declaration, err error, detail, remedy string) {
	condition = condition.For(s.name)
	if err == nil {
		s.health.Clear(condition)
		delete(s.warned, condition.Name)
		return
	}
	s.health.Raise(condition, fmt.Sprintf("%s: %v.", detail, err), remedy)
	if !s.warned[condition.Name] {
		s.log.Warn(detail+". "+remedy, "error", err)
	}
	s.warned[condition.Name] = true
}

// listedTemplate is a row of _cat/templates, which lists legacy and composable templates.
type listedTemplate struct {
	Name       string `json:"name"`
	Patterns   string `json:"index_patterns"` // as in "[a-*, b-*]"
	Version    string `json:"version"`
	Components string `json:"composed_of"` // as in "[]"; empty for a legacy template
}

func (t listedTemplate) matches(index string) bool {
	patterns := strings.Split(strings.Trim(t.Patterns, "[]"), ",")
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := path.Match(strings.TrimSpace(pattern), index) // a bad pattern doesn't match
		return matches
	})
}

// replacesOurs reports whether t makes it needless or useless to install our template.
func (s *setup) replacesOurs(ctx context.Context, t listedTemplate) bool {
	switch {
	case !t.matches("wazuh-" + s.kind + "-4.x-2000.01.01"):
		return false
	case t.Components != "": // it disables all legacy templates
		return true
	case t.Name == s.templateName():
		version, _ := strconv.Atoi(t.Version)
		return version >= templateVersion
	}
	var found mappings
	if s.client.Do(ctx, http.MethodGet, "/_template/"+url.PathEscape(t.Name), nil, &found) != nil {
		return t.Patterns != "[*]" // a guess; prepareIndices checks the result
	}
	return found[t.Name].Mappings.has("agent.id")
}

func (s *setup) templateName() string { return "testudo-" + s.kind }

// installTemplate installs ours as a legacy template with a low order. A composable one
// would silently override Wazuh's, if that is installed later.
func (s *setup) installTemplate(ctx context.Context) error {
	var template map[string]any
	if err := json.Unmarshal(templateJSON, &template); err != nil {
		return err
	}
	template["index_patterns"], template["version"] = []string{"wazuh-" + s.kind + "-4.x-*"}, templateVersion
	if err := s.client.Do(ctx, http.MethodPut, "/_template/"+s.templateName(), template, nil); err != nil {
		return err
	}
	s.log.Info("Installed a template in the indexer.", "template", s.templateName())
	return nil
}

// installPipelines installs a pipeline for each of addressFields. Running one lookup for
// the alerts that need it costs the indexer much less than trying all fields of all alerts.
func (s *setup) installPipelines(ctx context.Context) error {
	var installed map[string]json.RawMessage
	err := s.client.Do(ctx, http.MethodGet, "/_ingest/pipeline/"+pipelinePrefix+"*", nil, &installed)
	if err != nil && opensearch.StatusOf(err) != http.StatusNotFound {
		return err
	}
	for _, field := range addressFields {
		if installed[pipelinePrefix+field] != nil {
			continue
		}
		processor := map[string]any{"geoip": map[string]any{
			"field": field, "target_field": "GeoLocation", "ignore_missing": true, "ignore_failure": true,
			"properties": []string{"city_name", "country_name", "region_name", "location"},
		}}
		if err := s.client.Do(ctx, http.MethodPut, "/_ingest/pipeline/"+pipelinePrefix+field, map[string]any{"processors": []any{processor}}, nil); err != nil {
			return err
		}
	}
	return nil
}
