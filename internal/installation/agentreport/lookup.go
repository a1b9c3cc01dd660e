package agentreport

import (
	"strconv"

	"testudo/internal/installation/agent"
)

// LookupBatch is how many agents fit into one LookupRequest and its reply.
const LookupBatch = 3000

// LookupRequest returns a request that asks which of the given agents exist. A wazuh-db of
// any release understands it. The reply is a list of rows with only an id.
func LookupRequest(ids []agent.ID) string {
	return "global sql SELECT id FROM agent WHERE " + IDCondition(ids)
}

// IDCondition returns the SQL condition that the column id is one of ids.
func IDCondition(ids []agent.ID) string {
	text := []byte("id IN (")
	for i, id := range ids {
		if i > 0 {
			text = append(text, ',')
		}
		text = strconv.AppendInt(text, int64(id), 10)
	}
	return string(append(text, ')'))
}
