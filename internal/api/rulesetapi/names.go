package rulesetapi

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"testudo/internal/analysis/rulexml"
	"testudo/internal/installation/fault"
)

// longestName bounds the name of an uploaded file, so that a temporary name
// beside it and a compiled list still fit a directory.
const longestName = 200

const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"

// checkName refuses names that no file is written or deleted by: anything with
// a path in it, hidden files, other endings.
func (k *kind) checkName(name string) error {
	stem, more := name, ""
	if k != listKind {
		if !isXML(name) {
			return fault.New(fault.InvalidFileType, clip(name))
		}
		stem, more = strings.TrimSuffix(name, path.Ext(name)), "."
	}
	if stem == "" || len(name) > longestName || stem[0] == '.' || strings.Trim(stem, letters+more) != "" {
		return fault.New(k.badName(), clip(name))
	}
	return nil
}

// isXML returns whether a name ends in .xml, in any letter case as for the analysis.
func isXML(name string) bool { return strings.EqualFold(path.Ext(name), ".xml") }

// badName is the error of a name that leads elsewhere.
func (k *kind) badName() fault.Code {
	if k == listKind {
		return fault.ListPath
	}
	return fault.FileAbsent
}

// clip cuts what a user sent to a length that fits an error.
func clip(text string) string {
	if len(text) > longestName {
		return strings.ToValidUTF8(text[:longestName], "")
	}
	return text
}

// place gives the folder of a file to be written, relative to the kind's own
// one. Only configured folders below that are written to.
func (a *API) place(k *kind, dir string) (within string, err error) {
	if dir == k.own && k == listKind {
		return ".", nil
	}
	section, err := a.conf.ruleset(a.disk)
	if err != nil {
		return "", err
	}
	switch {
	case dir == k.shipped || strings.HasPrefix(dir, k.shipped+"/"):
		return "", fault.New(k.folderShipped, clip(dir))
	case !slices.Contains(k.placesOf(section).folders, dir):
		return "", fault.New(k.folderUnknown, clip(dir))
	case dir == k.own:
		return ".", nil
	}
	within, ok := strings.CutPrefix(dir, k.own+"/")
	if !ok {
		return "", fault.New(k.folderUnknown, clip(dir))
	}
	return within, nil
}

// checkContent refuses what could not be read back.
func (k *kind) checkContent(content string, most int64, isExternal bool) error {
	if strings.TrimSpace(content) == "" {
		return fault.New(fault.EmptyFile, nil)
	}
	if int64(len(content)) > most {
		return fault.New(fault.InvalidFileType, fmt.Sprintf("more than %d bytes", most))
	}
	if k == listKind {
		err := checkList([]byte(content))
		switch {
		case errors.Is(err, errNoEntry):
			return fault.New(fault.EmptyFile, nil)
		case err != nil:
			return fault.New(fault.ListFormat, err.Error())
		}
		return nil
	}
	return checkXML([]byte(content), isExternal)
}

// checkXML reads a file of rules or decoders with the reader of the analysis. An external
// analysis reads fewer forms. The error is fault.InvalidXML.
func checkXML(content []byte, isExternal bool) error {
	roots, err := rulexml.Parse("upload", content)
	if problem, ok := errors.AsType[*rulexml.Problem](err); ok {
		return fault.New(fault.InvalidXML, problem.Text)
	}
	if isExternal {
		if _, problem := rulexml.ParseStrict(content); problem != nil {
			return fault.New(fault.InvalidXML, fmt.Sprintf("line %d: %s", problem.Line, problem.Text))
		}
	}
	if len(roots) == 0 {
		return fault.New(fault.InvalidXML, "no element: line 1")
	}
	if _, err := parseXML(content); err != nil { // too large to show, or no text
		return fault.New(fault.InvalidXML, reason(err))
	}
	return nil
}

// pathOf is how a file is named in answers.
func pathOf(dir, name string) string { return clip(path.Join(dir, name)) }
