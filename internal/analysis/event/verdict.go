package event

// Decoder holds the properties of a decoder that rules and alerts need.
type Decoder struct {
	Name       string // as shown in alerts: a child has its parent's name unless it sets use_own_name
	Parent     string // "" for top-level decoders
	Type       string // selects the category of rules: "syslog", "firewall", "web-log" ...
	FTSComment string
	Accumulate bool
	FTS        *FTS // nil without <fts>
}

// FTS lists a decoder's "first time seen" fields, which <if_fts> rules watch for new
// values.
type FTS struct {
	Name, Location bool
	Static         []Field
	Dynamic        []string
}

// Rule holds the properties of a rule that alerts need.
type Rule struct {
	ID          int
	Level       int
	Description string  // before $(field) is substituted
	Groups      string  // comma-separated, as in "syslog,sshd,"
	CVE, Info   *string // texts of the <cve> and <info> elements; nil without them
	Mitre       []Technique

	Context   bool // a frequency rule (it has if_matched_*); alerts show Frequency
	Frequency int  // the "frequency" attribute; 2 if not given
	Timeframe int  // the "timeframe" attribute, in seconds

	Mail      bool // alert_by_email
	NoMail    bool // no_email_alert
	AlwaysLog bool // log_alert
	NoLog     bool // no_log
	NoAR      bool // no_ar
	NoFullLog bool // no_full_log
	NoCounter bool // no_counter
}

// Technique is one <mitre> entry of a rule: <id>, or <tacticID> with <techniqueID>.
type Technique struct {
	ID     string
	Tactic string // "" for entries made of <id>
}

// Verdict is the result of applying the rules to an event.
type Verdict struct {
	Dropped bool // an incomplete firewall event, which is neither alerted nor archived

	Rule        *Rule  // nil if no rule fired
	Description string // the rule's description with $(field) expanded
	Fired       int    // hits of the rule in the current hour, including this one; 0 for forwarded alerts
	Ignored     bool   // test sessions only: the "ignore" attribute suppresses the alert
	IsParent    bool   // "ignore" suppressed the rule that matched, so Rule is its parent

	Earlier     []string // lines of previous_output: the logs that a frequency rule counted, or check_diff's previous log
	HasPrevious bool     // check_diff found a different previous log
	Previous    string   // that previous log
}
