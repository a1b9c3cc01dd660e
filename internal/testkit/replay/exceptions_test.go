package replay

// pending lists the kinds of messages that have no decoder yet.
const pending = "" +
	"8" +
	"5" +

	"d" +
	"p" +
	"e" +

	"9" +
	"3" +
	"f" +
	"u"

// An exception is a deliberate difference from Wazuh. The recorded part is compared after
// replacing wazuh with ours; the test fails if the part doesn't contain wazuh.
type exception struct {
	record      string
	parts       []string // keys of results
	wazuh, ours string   // if wazuh is "", ours replaces the whole part
	reason      string
}

var exceptions = []exception{}
