package web

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/api/contract"
	"testudo/internal/testkit/apitest"
)

// canary is a marker text in files that no request may read, change or delete. The files
// are well-formed, so that no parser hides their content behind an error.
const canary = "canary-content"

// canaries maps the name of each canary file to its content.
var canaries = map[string]string{"canary.xml": ruleText + decoderText, "canary": listText, "agent.conf": groupText, "canary.wpk": "TEXT"}

// mayHoldCanary matches the paths in a home that may legitimately contain the canary text:
// the planted files, and the copies that file synchronisation makes of a link's target.
// Such copies are harmless, because only an operator can create a link.
var mayHoldCanary = regexp.MustCompile(`^etc/private/|^queue/cluster/|/link(\.xml)?$`)

// plantCanaries writes canaries outside the homes, and in each home outside the directories
// that the API serves. It returns the outer directory and a function that checks them all.
func (w *targetCluster) plantCanaries() (outside string, check func()) {
	w.t.Helper()
	outside = w.Master().Path("../outside")
	before := map[string]map[string]string{}
	for _, n := range w.Nodes {
		for _, dir := range []string{"../outside/", "etc/private/"} {
			for name, text := range canaries {
				n.Write(dir+name, strings.ReplaceAll(text, "TEXT", canary))
			}
			before[n.Path(dir)] = readTree(w.t, n.Path(dir))
		}
	}
	return outside, func() {
		w.t.Helper()
		for dir, files := range before {
			if changed := stateChanges(files, readTree(w.t, dir)); changed != nil {
				w.t.Errorf("changed in %s: %q", dir, changed)
			}
		}
		for _, n := range w.Nodes {
			for name, content := range readTree(w.t, n.Home) {
				if strings.Contains(content, canary) && !mayHoldCanary.MatchString(name) {
					w.t.Errorf("%s of %s holds a copy of a canary", name, n.Name)
				}
			}
		}
	}
}

// plantLinks creates symbolic links to the canaries in the directories that the API serves.
// It doesn't link individual rule files and the like, because the API follows such links.
func plantLinks(t *testing.T, n *apitest.Node, outside string) {
	t.Helper()
	for link, target := range map[string]string{
		"var/upgrade/link.wpk": "canary.wpk",
		"etc/rules/link":       "", "etc/decoders/link": "", "etc/lists/linked": "", "etc/shared/link": "",
	} {
		relative, err := filepath.Rel(filepath.Dir(n.Path(link)), filepath.Join(outside, target))
		if err == nil {
			err = os.Symlink(relative, n.Path(link))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// namesPath matches the parameters and members that may become part of a path.
var namesPath = regexp.MustCompile(`^(file_?name|file_path|relative_dirname|installer|command|token|agent_(id|name)|groups?_(id|list)|nodes?_(id|list))$`)

// traversals returns path traversal strings that point from a directory served by the API
// to a canary.
func traversals(home, outside string) []string {
	return []string{
		"..", ".", "../private", "../private/canary", "../private/canary.xml", "../../private/canary", "../../../outside/canary.xml",
		"etc/private", "etc/rules/../private", "etc/lists/../../../outside", "....//private",
		outside, outside + "/canary", outside + "/canary.xml", outside + "/canary.wpk", home + "/../outside/canary.wpk",
		`..\private\canary.xml`, "../private/canary\x00.xml", "canary\x00",
		"%2e%2e", "%2e%2e%2fprivate%2fcanary.xml", // these end up double-encoded in a URL
		"link", "link.xml", "etc/rules/link", "etc/decoders/link", "etc/lists/linked", home + "/var/upgrade/link.wpk",
	}
}

// traversalsOf returns copies of a valid request, each with one value replaced by a path to
// a canary.
func traversalsOf(valid apiRequest, values []string) (all []apiRequest) {
	for _, p := range valid.op.Params {
		if !namesPath.MatchString(p.Name) {
			continue
		}
		for _, value := range values {
			r := valid.noted(p.Name + ": traversal")
			if p.Name == "relative_dirname" && valid.params["filename"] != "" {
				r = r.with("filename", strings.Replace(valid.params["filename"], "spare", "canary", 1))
			}
			all = append(all, r.with(p.Name, value))
			if p.In == contract.InPath && (value == ".." || value == "../private/canary.xml") {
				all = append(all, r.withEscaped(p.Name, value), r.withEscaped(p.Name, strings.ReplaceAll(escape(value), ".", "%2E")))
			}
		}
	}
	for _, m := range membersOf(valid.op) {
		if namesPath.MatchString(m.Name) || m.Name == "name" {
			for _, value := range values {
				all = append(all, valid.withMember(m.path, quoteJSON(value)).noted(m.Name+": "+value))
			}
		}
	}
	return all
}

// No request may reach a canary file. The requests go to a worker, which covers both the
// functions that it runs itself and those that it forwards.
func TestBadInput_PathTraversal(t *testing.T) {
	t.Parallel()
	w := startTarget(t, apitest.Users{})
	w.addOperator()
	s := w.logIn(w.Nodes[1], operator, operatorPassword)
	outside, check := s.plantCanaries()
	for _, n := range s.Nodes {
		plantLinks(t, n, outside)
	}
	values := traversals(s.node.Home, outside)
	for _, op := range operations() {
		valid := s.valid(op)
		requests := traversalsOf(valid, values)
		if op.Method == http.MethodGet { // also send the valid request: listings must not follow the links either
			requests = append(requests, valid)
		}
		for _, r := range requests {
			if w.skips(13) {
				continue
			}
			if a := s.doBad(r); strings.Contains(string(a.Body), canary) {
				s.fail(r, a, "the answer shows a canary")
			} else if op.ID == "upgradeAgentsCustom" && r.params["file_path"] != valid.params["file_path"] && a.Status != http.StatusBadRequest {
				s.fail(r, a, "an agent would get a canary")
			}
		}
	}
	check()
}
