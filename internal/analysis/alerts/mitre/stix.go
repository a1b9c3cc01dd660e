package mitre

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"time"
)

// Limits of a STIX bundle. MITRE's has about 50 MB.
const (
	maxBundle    = 100 << 20
	maxDescribed = 32 << 20 // bytes of all descriptions, which the database holds in several copies
	maxObjects   = 100_000
)

var errObjects = fmt.Errorf("the bundle has more than %d objects, or %d MiB of descriptions", maxObjects, maxDescribed>>20)

const (
	techniqueType = "attack-pattern"
	tacticType    = "x-mitre-tactic"
	relationType  = "relationship"

	// enterpriseName names the kill chain of ATT&CK for Enterprise, and the source of the
	// reference that holds an object's public id.
	enterpriseName = "mitre-attack"
)

// tableOf maps the STIX types that the database keeps to their tables.
var tableOf = map[string]string{
	techniqueType: "technique", tacticType: "tactic", "course-of-action": "mitigation",
	"intrusion-set": "group", "malware": "software", "tool": "software",
}

// object holds the members of a STIX object that the database keeps, for all types.
type object struct {
	Type        string      `json:"type"`
	ID          string      `json:"id"`
	Spec        string      `json:"spec_version"` // only in STIX 2.1
	Name        string      `json:"name"`
	Description string      `json:"description"`
	Created     time.Time   `json:"created"`
	Modified    time.Time   `json:"modified"`
	Version     string      `json:"x_mitre_version"`
	Revoked     bool        `json:"revoked"`
	Deprecated  bool        `json:"x_mitre_deprecated"`
	References  []reference `json:"external_references"`

	Aliases         []string `json:"aliases"`
	SoftwareAliases []string `json:"x_mitre_aliases"`
	Contributors    []string `json:"x_mitre_contributors"`
	Platforms       []string `json:"x_mitre_platforms"`

	// A technique.
	Phases       []phase  `json:"kill_chain_phases"`
	Detection    string   `json:"x_mitre_detection"`
	Network      bool     `json:"x_mitre_network_requirements"`
	Remote       bool     `json:"x_mitre_remote_support"`
	DataSources  []string `json:"x_mitre_data_sources"`
	Bypassed     []string `json:"x_mitre_defense_bypassed"`
	Effective    []string `json:"x_mitre_effective_permissions"`
	Impacts      []string `json:"x_mitre_impact_type"`
	Permissions  []string `json:"x_mitre_permissions_required"`
	Requirements []string `json:"x_mitre_system_requirements"`

	// A tactic.
	ShortName string `json:"x_mitre_shortname"`

	// A relationship.
	Relation string `json:"relationship_type"`
	Source   string `json:"source_ref"`
	Target   string `json:"target_ref"`

	// A marking, which holds MITRE's copyright notice.
	Definition struct{ Statement string } `json:"definition"`
}

// phase assigns a technique to the tactic with this short name.
type phase struct {
	Chain string `json:"kill_chain_name"`
	Name  string `json:"phase_name"`
}

type reference struct {
	Source      string `json:"source_name"`
	ID          string `json:"external_id"`
	URL         string `json:"url"`
	Description string `json:"description"`
}

// objectList holds at most maxObjects.
type objectList []*object

// UnmarshalJSON implements json.Unmarshaler.
func (l *objectList) UnmarshalJSON(text []byte) error {
	in := json.NewDecoder(bytes.NewReader(text))
	if first, _ := in.Token(); first != json.Delim('[') {
		return errors.New(`"objects" is no list`)
	}
	described := 0
	for in.More() {
		o := new(object)
		if err := in.Decode(o); err != nil {
			return err
		}
		described += len(o.Description)
		if len(*l) == maxObjects || described > maxDescribed {
			return errObjects
		}
		*l = append(*l, o)
	}
	return nil
}

// Convert reads MITRE's bundle of ATT&CK for Enterprise, in STIX 2.0 or 2.1. It returns the
// content of a mitre.db, and the number of rows in the tables of the main items, such as
// "technique". The same bundle always gives the same content.
func Convert(r io.Reader) (content []byte, counts map[string]int, err error) {
	var bundle struct {
		Type    string     `json:"type"`
		Spec    string     `json:"spec_version"` // only in STIX 2.0
		Objects objectList `json:"objects"`
	}
	text, err := io.ReadAll(io.LimitReader(r, maxBundle+1))
	switch {
	case err != nil:
		return nil, nil, err
	case len(text) > maxBundle:
		return nil, nil, fmt.Errorf("the file is larger than %d MiB", maxBundle>>20)
	}
	switch err := json.Unmarshal(text, &bundle); {
	case errors.Is(err, errObjects):
		return nil, nil, err
	case err != nil:
		return nil, nil, fmt.Errorf("the file is incomplete or isn't STIX: %w", err)
	}
	if bundle.Type != "bundle" {
		return nil, nil, errors.New(`the file isn't a STIX bundle: it lacks "type": "bundle"`)
	}
	objects := latest(bundle.Objects)
	if err := checkEnterprise(objects); err != nil {
		return nil, nil, err
	}
	counts, metadata := map[string]int{}, map[string]string{}
	for _, o := range objects {
		metadata["mitre_version"] = cmp.Or(metadata["mitre_version"], bundle.Spec, o.Spec)
		switch table := tableOf[o.Type]; {
		case table != "":
			counts[table]++
		case o.Type == "x-mitre-collection":
			metadata["attack_version"] = o.Version
		case o.Type == "marking-definition":
			metadata["copyright"] = cmp.Or(metadata["copyright"], o.Definition.Statement)
		}
	}
	debug.FreeOSMemory() // SQLite allocates outside Go's heap, so it can't reuse the text's memory
	content, err = database(objects, metadata)
	return content, counts, err
}

// latest returns the newest version of each object; STIX allows several in a bundle.
func latest(all []*object) (objects []*object) {
	index := make(map[string]int, len(all))
	for i := range all {
		switch at, seen := index[all[i].ID]; {
		case !seen:
			index[all[i].ID] = len(objects)
			objects = append(objects, all[i])
		case all[i].Modified.After(objects[at].Modified):
			objects[at] = all[i]
		}
	}
	return objects
}

// checkEnterprise returns an error unless the objects are fit to name techniques: each
// tactic and each current technique of Enterprise has a public id, and each such technique
// has a tactic.
func checkEnterprise(objects []*object) error {
	var techniques, tactics []*object
	for _, o := range objects {
		switch {
		case o.Type == tacticType:
			tactics = append(tactics, o)
		case o.Type == techniqueType && !o.Revoked && !o.Deprecated && slices.ContainsFunc(o.Phases, func(p phase) bool { return p.Chain == enterpriseName }):
			techniques = append(techniques, o)
		}
	}
	if len(techniques) == 0 {
		return errors.New("the bundle has no technique of ATT&CK for Enterprise")
	}
	for _, o := range techniques {
		hasTechnique := func(t *object) bool { return slices.Contains(o.Phases, phase{enterpriseName, t.ShortName}) }
		if !slices.ContainsFunc(tactics, hasTechnique) {
			return fmt.Errorf("the bundle lacks the tactics of %.80q", o.ID)
		}
	}
	for _, o := range slices.Concat(techniques, tactics) {
		isOwn := func(r reference) bool { return r.Source == enterpriseName && r.ID != "" && r.URL != "" }
		if o.Name == "" || !slices.ContainsFunc(o.References, isOwn) {
			return fmt.Errorf("%.80q lacks its name, or the external reference with its id and URL", o.ID)
		}
	}
	return nil
}
