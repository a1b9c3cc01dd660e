package rule

import (
	"slices"
	"strings"

	"testudo/internal/analysis/event"
)

// compiledRules maps the values of <compiled_rule> to their built-in checks.
var compiledRules = map[string]func(e *event.Event) bool{
	"comp_srcuser_dstuser":                  sameUsers,
	"check_id_size":                         hasLongID,
	"comp_mswin_targetuser_calleruser_diff": differentWindowsUsers,
	"is_simple_http_request":                isSimpleRequest,
	"is_valid_crawler":                      isCrawler,
}

// sameUsers reports whether srcuser and dstuser are equal or one of them is missing.
func sameUsers(e *event.Event) bool {
	src, hasSrc := e.Static.Get(event.SrcUser)
	dst, hasDst := e.Static.Get(event.DstUser)
	return !hasSrc || !hasDst || src == dst
}

func hasLongID(e *event.Event) bool {
	id, _ := e.Static.Get(event.ID)
	return len(id) >= 10
}

// differentWindowsUsers reports whether the target account and the caller of a Windows
// event differ. A name ends at a tab or at two spaces.
func differentWindowsUsers(e *event.Event) bool {
	target, hasTarget := accountAfter(e.Log, "Target Account Name")
	caller, hasCaller := accountAfter(e.Log, "Caller User Name")
	if !hasTarget || !hasCaller {
		return false
	}
	for i := range len(target) {
		if i >= len(caller) || target[i] != caller[i] {
			return true
		}
		if target[i] == '\t' || strings.HasPrefix(target[i:], "  ") {
			return false
		}
	}
	return false
}

// accountAfter returns the text after the first colon that follows label.
func accountAfter(log, label string) (string, bool) {
	_, rest, ok := strings.Cut(log, label)
	if !ok {
		return "", false
	}
	_, account, ok := strings.Cut(rest, ":")
	return account, ok
}

// isSimpleRequest reports whether the event has a URL without a query string.
func isSimpleRequest(e *event.Event) bool {
	url, ok := e.Static.Get(event.URL)
	return ok && !strings.Contains(url, "?")
}

// crawlers lists the address prefixes of the search engines that Wazuh trusts.
var crawlers = []string{"66.249.", "72.14.", "209.85.", "65.55.", "207.46.", "74.6.", "72.30.", "67.195."}

func isCrawler(e *event.Event) bool {
	return slices.ContainsFunc(crawlers, func(start string) bool { return strings.HasPrefix(e.Log, start) })
}
