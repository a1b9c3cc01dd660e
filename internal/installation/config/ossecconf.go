package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ossecxml"
)

const multipleSections = "There are multiple cluster sections in configuration. Using only last section."

// clusterReader reads the <cluster> section (docs/reference/settings.md#cluster). A checker
// validates the values afterwards.
type clusterReader struct {
	*report
	config *Config
	lines  map[string]int // line number of each option; the key "" gives that of the section
	given  map[string]string
}

// readClusterFile reads ossec.conf, or text if that is not nil. It returns the line
// number of each <cluster> option, or nil if the section is missing or the file can't
// be read.
func (r *report) readClusterFile(c *Config, text []byte) map[string]int {
	if text == nil {
		text = r.content
	}
	if text != nil {
		return r.readCluster(c, bytes.NewReader(text))
	}
	file, err := os.Open(r.file)
	if err != nil {
		r.unreadable(0, systemText(err, r.file))
		return nil
	}
	defer file.Close()
	return r.readCluster(c, file)
}

func (r *report) readCluster(c *Config, from io.Reader) map[string]int {
	roots, strayLines, err := ossecxml.ParseConf(from, ossecxml.Limits{})
	if err != nil {
		line, text := 0, systemText(err, r.file)
		if syntax, ok := errors.AsType[*ossecxml.SyntaxError](err); ok {
			line, text = syntax.Line, syntax.Error()
		}
		r.unreadable(line, text)
		return nil
	}
	for _, line := range strayLines {
		r.warnf(line, "", strayText)
	}
	roots = c.overrides.applyToConf(roots)
	var section *ossecxml.Element
	for _, root := range roots {
		if root.Name != confRoot {
			continue
		}
		for _, e := range root.Children {
			if e.Name != "cluster" {
				continue
			}
			if section != nil {
				r.warnf(e.Line, "cluster", multipleSections)
			}
			section = e
		}
	}
	r.strayElements(roots, section != nil)
	cr := clusterReader{report: r, config: c, given: map[string]string{}}
	if section != nil {
		cr.lines = map[string]int{"": section.Line}
		cr.section(section)
		r.ifEnabled(c).readHAProxy(c, section, roots)
	}
	(&daemonReader{report: r.ifEnabled(c), config: c}).all(roots)
	return cr.lines
}

// unreadable reports that ossec.conf can't be read. It uses Wazuh's wording, in which
// error 3006 includes the text of error 1101.
func (r *report) unreadable(line int, why string) {
	r.add(SeverityError, errcode.ReadConfig, line, "", errcode.UnknownComponent.Text()+": "+why)
}

// systemText formats a system error as Python does: [Errno 2] No such file or
// directory: '/x'.
func systemText(err error, path string) string {
	number, ok := errors.AsType[syscall.Errno](err)
	if !ok {
		return err.Error()
	}
	text := number.Error()
	return fmt.Sprintf("[Errno %d] %s%s: '%s'", int(number), strings.ToUpper(text[:1]), text[1:], path)
}

func (cr *clusterReader) section(section *ossecxml.Element) {
	cl := &cr.config.Cluster
	cl.Present, cl.Disabled = true, false
	var nodes []string
	for _, option := range section.Children {
		if option.Name == "nodes" {
			nodes = append(nodes, cr.nodes(option)...)
			continue
		}
		if option.Name != haproxySection {
			cr.option(option)
		}
	}
	if len(nodes) > 0 {
		cl.Nodes = nodes
	}
	for name, text := range cr.given {
		cr.keep(name, text)
	}
	cr.port()
	cr.disabled()
}

func (cr *clusterReader) nodes(option *ossecxml.Element) (nodes []string) {
	if strings.TrimSpace(option.Text) != "" {
		cr.warnf(option.Line, "cluster.nodes", "text directly in <nodes> is ignored; write <nodes><node>ADDRESS</node></nodes>")
	}
	for _, e := range option.Children {
		if e.Text == "" {
			continue
		}
		if _, again := cr.lines["nodes"]; !again {
			cr.note("nodes", e.Line)
		}
		nodes = append(nodes, e.Text)
	}
	return nodes
}

// option records one option. An empty option counts as absent, and a repeated one
// overrides the earlier value.
func (cr *clusterReader) option(option *ossecxml.Element) {
	name := option.Name
	if len(option.Children) > 0 || len(option.Attrs) > 0 {
		if slices.Contains(clusterOptions, name) {
			cr.add(SeverityError, errcode.ClusterConfig, option.Line, "cluster."+name,
				fmt.Sprintf("Option '%s' must hold a plain text.", name))
		} else {
			cr.unknownOption(option, "cluster."+name, clusterOptions)
		}
		return
	}
	if option.Text == "" {
		if name == "key" && cr.given[name] == "" {
			cr.lines[name] = option.Line // see checker.key
		}
		return
	}
	if cr.given[name] != "" {
		cr.warnf(option.Line, "cluster."+name, "option '%s' is given again (first on line %d); the last one counts", name, cr.lines[name])
	}
	cr.given[name] = option.Text
	cr.note(name, option.Line)
}

// note records the line of an option.
func (cr *clusterReader) note(name string, line int) {
	cr.lines[name] = line
	cr.config.sources["cluster."+name] = cr.source(line)
}

// keep stores an option's text in the Config. It skips <port> and <disabled>, which
// separate methods parse.
func (cr *clusterReader) keep(name, text string) {
	cl := &cr.config.Cluster
	switch name {
	case "port", "disabled":
	case "name":
		cl.Name = text
	case "node_name":
		cl.NodeName = text
	case "node_type":
		cl.Role = Role(text)
	case "key":
		cl.Key = Secret(text)
	case "bind_addr":
		cl.BindAddr = text
	case "hidden":
		cl.Hidden = text
	default:
		cl.Extra[name] = text
	}
}

// port reads the port; its range is checked later, and only when the cluster is
// enabled.
func (cr *clusterReader) port() {
	text, given := cr.given["port"]
	if !given {
		return
	}
	for _, r := range text {
		if r < '0' || r > '9' {
			cr.add(SeverityError, errcode.ClusterConfig, cr.lines["port"], "cluster.port", "Cluster port must be an integer.")
			return
		}
	}
	number, err := strconv.Atoi(text)
	if err != nil {
		number = -1 // too large for any port
	}
	cr.config.Cluster.Port = number
}

func (cr *clusterReader) disabled() {
	switch text, given := cr.given["disabled"]; {
	case !given || text == "no":
	case text == "yes":
		cr.config.Cluster.Disabled = true
	default:
		cr.add(SeverityError, errcode.ClusterConfig, cr.lines["disabled"], "cluster.disabled",
			fmt.Sprintf("Allowed values for 'disabled' field are 'yes' and 'no'. Found: '%s'", printable(text)))
	}
}
