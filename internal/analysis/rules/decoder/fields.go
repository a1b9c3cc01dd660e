package decoder

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/sorted"
)

// ftsFields maps names in <fts> to static fields.
var ftsFields = map[string]event.Field{
	"dstuser": event.DstUser, "user": event.DstUser, "srcuser": event.SrcUser, "srcip": event.SrcIP, "dstip": event.DstIP,
	"id": event.ID, "data": event.Data, "extra_data": event.Data, "system_name": event.SystemName,
}

// IsFixedFTSName reports whether <fts> knows a name without an <order> before it.
func IsFixedFTSName(name string) bool {
	_, isStatic := ftsFields[name]
	return isStatic || name == "name" || name == "location" || name == event.HostField
}

// setOrder parses <order>, which names the field for each capture group of the regex.
func (d *draft) setOrder(text string) error {
	if strings.Count(text, ",") >= d.options.MaxFields {
		return d.Advise("The limit is %d. Remove names, or raise analysisd.decoder_order_size.", d.options.MaxFields).Refuse("Order has too many fields.")
	}
	d.order = nil
	for item := range strings.SplitSeq(text, ",") {
		name := firstWord(item)
		if name == "" {
			return d.Advise("A name is empty. Remove the extra comma, or add the name.").
				Refuse(fmt.Sprintf("decode-xml: Wrong field '%s' in the order of decoder '%s'", item, d.name))
		}
		t := orderTarget(name)
		t.isChecked = t.isAddress() && slices.Equal(strings.Fields(item), []string{name, CheckedWord})
		t.isJoined = slices.Equal(strings.Fields(item), []string{event.URL.Name(), JoinedWord})
		d.order = append(d.order, t)
	}
	return nil
}

// JoinedWord follows url in an <order> if the group holds two columns of a W3C log: the path and the
// query. Wazuh ignores the word.
const JoinedWord = "joined"

// joinedURL returns the URL for the columns "PATH QUERY", in which "-" stands for no query.
func joinedURL(columns string) string {
	path, query, _ := strings.Cut(columns, " ")
	if query == "" || query == "-" {
		return path
	}
	return path + "?" + query
}

// orderTarget is like targetOf, but takes "user" for dstuser.
func orderTarget(name string) target {
	if name == "user" {
		return target{static: event.DstUser}
	}
	return targetOf(name)
}

// setFTS parses <fts> ("first time seen"), which lists the fields that <if_fts> rules
// watch for new values. It may list a dynamic (user-defined) field only if a preceding
// <order> element names that field before any static (built-in) field.
func (d *draft) setFTS(text string) error {
	fts := &event.FTS{}
	if d.fts != nil {
		fts = d.fts
		fts.Dynamic = nil // a second <fts> replaces the dynamic fields
	}
	for item := range strings.SplitSeq(text, ",") {
		name := firstWord(item)
		static, isStatic := ftsFields[name]
		switch {
		case name == "":
			return d.wrongFTS(item)
		case name == "name":
			fts.Name = true
		case name == "location":
			fts.Location = true
		case name == event.HostField:
			fts.Device = true
		case isStatic:
			if !slices.Contains(fts.Static, static) {
				fts.Static = append(fts.Static, static)
			}
		case d.order != nil:
			dynamic, ok := d.leadingDynamic(name)
			if !ok {
				return d.wrongFTS(item)
			}
			if !slices.Contains(fts.Dynamic, dynamic) {
				fts.Dynamic = append(fts.Dynamic, dynamic)
			}
		default: // without an earlier <order>, Wazuh ignores unknown names
			continue
		}
		d.fts = fts
	}
	return nil
}

// wrongFTS rejects an item of <fts>. Like Wazuh, it quotes the item only up to the end
// of its first word.
func (d *draft) wrongFTS(item string) error {
	blanks := len(item) - len(strings.TrimLeft(item, " "))
	item = item[:blanks+len(firstWord(item))]
	return d.Advise("<fts> takes name, location, %s, %s, and the fields that <order> names before its first static field.",
		event.HostField, strings.Join(sorted.Keys(ftsFields), ", ")).
		Refuse(fmt.Sprintf("decode-xml: Wrong field '%s' in the fts decoder '%s'", item, d.name))
}

// leadingDynamic searches <order> for the dynamic field with the given name, ignoring
// case, and returns the name as spelled there. The search stops at the first static
// field.
func (d *draft) leadingDynamic(name string) (string, bool) {
	for _, t := range d.order {
		if t.dynamic == "" {
			return "", false
		}
		if strings.EqualFold(t.dynamic, name) {
			return t.dynamic, true
		}
	}
	return "", false
}

// firstWord returns the first space-separated word of text.
func firstWord(text string) string {
	word, _, _ := strings.Cut(strings.TrimLeft(text, " "), " ")
	return word
}
