package mitre

import (
	_ "embed"
	"errors"
	"strings"
	"sync"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/platform/sqlitedb"
)

//go:embed enterprise.tsv
var enterprise string

// builtInCopyright is the notice that MITRE's licence requires in each copy of its data.
const builtInCopyright = "© 2025 The MITRE Corporation. This work is reproduced and distributed with the permission of The MITRE Corporation."

// BuiltIn returns the built-in techniques. The caller must not modify the result.
func BuiltIn() Names { return builtInNames() }

var builtInNames = sync.OnceValue(func() Names {
	names, tactics := Names{}, map[string]alert.Tactic{}
	for _, o := range builtInObjects() {
		if o.Type == tacticType {
			tactics[o.ShortName] = alert.Tactic{ID: o.ID, Name: o.Name}
		}
		for _, p := range o.Phases {
			names[o.ID] = technique{o.Name, append(names[o.ID].tactics, tactics[p.Name])}
		}
	}
	return names
})

// builtInObjects returns the rows of enterprise.tsv as STIX objects, tactics first. Their
// public ids stand in for MITRE's STIX ids.
func builtInObjects() (objects []*object) {
	shortNames := map[string]string{}
	for line := range strings.Lines(enterprise) {
		if line[0] == '#' {
			continue
		}
		columns := strings.Split(strings.TrimSpace(line), "\t")
		o, page := &object{Type: techniqueType, ID: columns[0], Name: columns[1], Deprecated: len(columns) > 3}, "techniques/"
		if len(columns) == 2 {
			o.Type, o.ShortName, page = tacticType, strings.ToLower(strings.ReplaceAll(o.Name, " ", "-")), "tactics/"
			shortNames[o.ID] = o.ShortName
		} else {
			for tactic := range strings.FieldsSeq(columns[2]) {
				o.Phases = append(o.Phases, phase{Chain: enterpriseName, Name: shortNames[tactic]})
			}
		}
		url := "https://attack.mitre.org/" + page + strings.ReplaceAll(o.ID, ".", "/")
		o.References = []reference{{Source: enterpriseName, ID: o.ID, URL: url}}
		o.Description = "See " + url
		objects = append(objects, o)
		if parent, _, ok := strings.Cut(o.ID, "."); ok {
			objects = append(objects, &object{Type: relationType, ID: o.ID + "-of", Relation: "subtechnique-of", Source: o.ID, Target: parent})
		}
	}
	return objects
}

var builtInDatabase = sync.OnceValues(func() ([]byte, error) {
	return database(builtInObjects(), map[string]string{"mitre_version": "2.0", "copyright": builtInCopyright})
})

func readBuiltIn(fn func(*sqlitedb.Conn) error) (err error) {
	image, err := builtInDatabase()
	if err != nil {
		return err
	}
	c, err := sqlitedb.OpenMemory()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	if err := c.Deserialize("main", image); err != nil {
		return err
	}
	return fn(c)
}
