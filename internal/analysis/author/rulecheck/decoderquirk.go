package rulecheck

import (
	"cmp"
	"slices"

	decoders "testudo/internal/analysis/rules/decoder"
)

// This file reports the options of decoders that work as in Wazuh, against their plain meaning.

const jsonPlugin = "JSON_Decoder"

var jsonOptions = []string{"json_null_field", "json_array_structure"}

// checkDecoderOptions reports the elements of a decoder that have no effect.
func (c *checker) checkDecoderOptions(d *decoder) {
	c.checkLastCounts(d.definition, "order", "type", "plugin_decoder", "json_null_field", "json_array_structure")
	c.checkFirstSeen(d)
	if text := d.text("use_own_name"); d.has("use_own_name") && !slices.Contains([]string{"true", "false", "no"}, text) {
		c.report(misreadValue, d.place("use_own_name"), "<use_own_name> reads %.20q as false.", text).
			advise("Write <use_own_name>true</use_own_name>.")
	}
	top := cmp.Or(d.lastParent, d)
	readsJSON := func(other *decoder) bool { return other.text("plugin_decoder") == jsonPlugin }
	if d.has(jsonOptions...) && !readsJSON(d) && !slices.ContainsFunc(top.children, readsJSON) {
		c.report(noEffect, d.place(jsonOptions...), "The options for JSON are ignored: decoder %s doesn't use %s.",
			d.name, jsonPlugin).
			advise("Move them to the decoder with that plugin.")
	}

	plugin := d.text("plugin_decoder")
	offset := d.offset("plugin_decoder")
	switch {
	case plugin == jsonPlugin && offset == "after_regex":
		c.report(noEffect, d.place("plugin_decoder"), "%s can't continue after a regex.", plugin).
			advise(`Match the text before the JSON with <prematch>, and write offset="after_prematch".`)
	case offset != "" && decoders.ReadsWholeLog(plugin):
		c.report(noEffect, d.place("plugin_decoder"), "The offset is ignored: %s always reads the whole log.", plugin).
			advise("Remove the offset.")
	}
	if d.lastParent != nil {
		c.checkChildOptions(d)
	}
}

// checkChildOptions compares a child with the decoder whose options its events get. That is the
// first child of its name if that has a <prematch>, and otherwise the parent.
func (c *checker) checkChildOptions(d *decoder) {
	parent := d.lastParent
	if d.has("program_name") && d.text("program_name") != parent.text("program_name") {
		c.report(noEffect, d.place("program_name"), "<program_name> is ignored in a child decoder.").
			advise("Write a decoder without <parent> for this program, or select the logs with <prematch>.")
	}
	if d.has("prematch") {
		for _, name := range []string{"type", "accumulate"} {
			if parent.has(name) && !d.has(name) && parent.text(name) != "syslog" {
				c.report(noEffect, d.place(), "Decoder %s has a <prematch>, so its events don't get the <%s> of its parent.",
					d.name, name).
					advise("Give the child its own <%s>.", name)
			}
		}
		return
	}

	head := first(parent.children, func(other *decoder) bool { return other.name == d.name })
	owner := parent
	if head.has("prematch") {
		owner = head
	}
	for _, e := range d.all("type", "fts", "ftscomment", "accumulate", "use_own_name", "json_null_field", "json_array_structure") {
		isDefault := slices.Contains([]string{"syslog", "false", "string", "array"}, e.Text) && !owner.has(e.Name)
		isRepeated := owner.has(e.Name) && owner.text(e.Name) == e.Text
		if !isDefault && !isRepeated {
			c.report(noEffect, d.at(e),
				"<%s> is ignored in a child without <prematch>: its events get the options of the decoder at %s.",
				e.Name, owner.place()).
				advise("Put it into the first child of this name, and give that child a <prematch>.")
		}
	}
	offset := d.offset("plugin_decoder")
	if d != head && offset != "" && offset != owner.offset("plugin_decoder") && parent.has("prematch") {
		c.report(noEffect, d.place("plugin_decoder"), "The offset of the plugin is ignored in a child without <prematch>.").
			advise("Make this the first child of its name, and give it a <prematch>.")
	}
}

// checkFirstSeen reports the names in <fts> that don't become a part of its key.
func (c *checker) checkFirstSeen(d *decoder) {
	hasOrder := false
	for _, e := range d.all("order", "fts") {
		if e.Is("order") {
			hasOrder = true
			continue
		}
		for _, name := range listItems(e.Text) {
			switch {
			case name == "extra_data":
				c.report(misreadValue, d.at(e), "<fts> reads extra_data as data, which is another field.").
					advise("Name the field data in <order> and <fts>.")
			case !hasOrder && !decoders.IsFixedFTSName(name):
				c.report(noEffect, d.at(e), "<fts> ignores %.60q, because no <order> comes before it.", name).
					advise("Put <fts> after <order>.")
			}
		}
	}
}
