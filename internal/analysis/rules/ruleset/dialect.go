package ruleset

// Dialect lists the differences in how later releases of Wazuh parse rules and decoders
// (docs/reference/wazuh.md#the-homes-release). The zero value is the dialect of 4.7.5.
type Dialect struct {
	JoinGroups bool // line breaks in a rule's <group> are dropped
	UserAlias  bool // the JSON decoder stores a top-level "user" as dstuser
}

// Dialect returns the dialect that s.Release has at the moment.
func (s Settings) Dialect() Dialect {
	r := s.Release.Get()
	return Dialect{JoinGroups: r.JoinsGroupLines(), UserAlias: r.HasJSONUserAlias()}
}

// String describes the differences from 4.7.5, for the log.
func (d Dialect) String() string {
	text := "line breaks in <group> are kept"
	if d.JoinGroups {
		text = "line breaks in <group> are dropped"
	}
	if d.UserAlias {
		return text + ", and the JSON key 'user' is the field dstuser"
	}
	return text
}
