package rulesetapi

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/installation/errcode"
)

// maxNameBytes limits the length of an uploaded file's name. It leaves room for the
// longer names of the temporary file and the compiled list.
const maxNameBytes = 200

const nameChars = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"

// checkName validates the name of a file to upload or delete. It rejects paths, hidden
// files and wrong extensions.
func (k *kind) checkName(name string) error {
	stem, extraChars := name, ""
	if k != listKind {
		if !isXML(name) && !k.isSigma(name) {
			return errcode.New(errcode.InvalidFileType, clip(name))
		}
		stem, extraChars = strings.TrimSuffix(name, path.Ext(name)), "."
	}
	if stem == "" || len(name) > maxNameBytes || stem[0] == '.' || strings.Trim(stem, nameChars+extraChars) != "" {
		return errcode.New(k.badName(), clip(name))
	}
	return nil
}

// isXML reports whether name ends in .xml. Like the analysis engine, it ignores case.
func isXML(name string) bool { return strings.EqualFold(path.Ext(name), ".xml") }

// badName returns the error code for an invalid file name.
func (k *kind) badName() errcode.Code {
	if k == listKind {
		return errcode.ListPath
	}
	return errcode.FileAbsent
}

// clip truncates user input for use in an error message.
func clip(text string) string {
	if len(text) > maxNameBytes {
		return strings.ToValidUTF8(text[:maxNameBytes], "")
	}
	return text
}

// writableDir checks that files may be written to dir, and returns dir relative to
// k.userDir. The directory must be k.userDir or lie below it. For rules and decoders,
// it must also be listed in ossec.conf. For a Sigma file, a parent may be listed instead.
func (a *API) writableDir(k *kind, dir, name string) (within string, err error) {
	if k == listKind { // only PutText and DeleteText name a subdirectory
		return "." + strings.TrimPrefix(dir, k.userDir), nil
	}
	section, err := a.conf.ruleset(a.disk)
	if err != nil {
		return "", err
	}
	isListed := func(folder string) bool { return folder == dir || k.isSigma(name) && isSigmaDir(folder, dir) }
	switch {
	case dir == k.defaultDir || strings.HasPrefix(dir, k.defaultDir+"/"):
		return "", errcode.New(k.folderShipped, clip(dir))
	case !slices.ContainsFunc(k.locationsIn(section).folders, isListed):
		return "", errcode.New(k.folderUnknown, clip(dir))
	case dir == k.userDir:
		return ".", nil
	}
	within, ok := strings.CutPrefix(dir, k.userDir+"/")
	if !ok {
		return "", errcode.New(k.folderUnknown, clip(dir))
	}
	return within, nil
}

// checkContent rejects an upload that is empty, is larger than limit or doesn't parse.
func (k *kind) checkContent(name, content string, limit int64, isExternal bool) error {
	if strings.TrimSpace(content) == "" {
		return errcode.New(errcode.EmptyFile, nil)
	}
	if int64(len(content)) > limit {
		return errcode.New(errcode.InvalidFileType, fmt.Sprintf("more than %d bytes", limit))
	}
	if k == listKind {
		err := checkList([]byte(content))
		switch {
		case errors.Is(err, errNoEntry):
			return errcode.New(errcode.EmptyFile, nil)
		case err != nil:
			return errcode.New(errcode.ListFormat, err.Error())
		}
		return nil
	}
	if k == ruleKind && ruleset.IsSilence(name) {
		if _, err := ruleset.ReadTerms(content); err != nil { // nodes that skip the terms would stay silenced for ever
			return errcode.New(errcode.ConfigRejected, fmt.Sprintf("line %d: the silence can't be stored, because %v", err.Line, err))
		}
	}
	if k.isSigma(name) {
		if broken := sigma.Check(sigma.File{Text: []byte(content)}); broken != nil {
			return errcode.New(errcode.ConfigRejected, reason(broken))
		}
		return nil
	}
	return checkXML([]byte(content), isExternal)
}

// checkXML parses a rule or decoder file with the analysis engine's parser. If
// isExternal is set, it also applies the stricter syntax of wazuh-analysisd. It fails
// with errcode.InvalidXML.
func checkXML(content []byte, isExternal bool) error {
	roots, err := rulexml.Parse("upload", content)
	if problem, ok := errors.AsType[*rulexml.Problem](err); ok {
		return errcode.New(errcode.InvalidXML, fmt.Sprintf("line %d: %s", problem.Line, problem.Message()))
	}
	if isExternal {
		if _, problem := rulexml.ParseStrict(content); problem != nil {
			return errcode.New(errcode.InvalidXML, fmt.Sprintf("line %d: %s", problem.Line, problem.Message()))
		}
	}
	if len(roots) == 0 {
		return errcode.New(errcode.InvalidXML, "no element: line 1")
	}
	if _, err := parseXML(content); err != nil { // reject a file that the API couldn't show: too large, or not text
		return errcode.New(errcode.InvalidXML, reason(err))
	}
	return nil
}

// pathOf returns a file's path as it appears in replies.
func pathOf(dir, name string) string { return clip(path.Join(dir, name)) }
