package rulesetapi

import (
	"testudo/internal/api/call/dapi"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// kind holds the values that differ between rules, decoders and lists, so that the
// three can share their code.
type kind struct {
	module     string // Python module of the API functions
	action     string // prefix of the RBAC actions, e.g. "rules"
	resource   string // RBAC resource type, e.g. "rule:file"
	userDir    string // directory that the cluster synchronises; all writes go below it
	defaultDir string // directory of the default ruleset

	// Element names in the <ruleset> section of ossec.conf.
	folder, include, exclude string

	unreadable, forbidden, absent              errcode.Code // error codes for a file that can't be read
	folderUnknown, folderShipped, folderAbsent errcode.Code

	uploaded, notUploaded, deleted, notDeleted string
}

var ruleKind = &kind{
	module: "wazuh.rule", action: "rules", resource: "rule:file", userDir: layout.RulesDir, defaultDir: layout.ShippedRulesDir,
	folder: "rule_dir", include: "rule_include", exclude: "rule_exclude",
	unreadable: errcode.RuleParse, forbidden: errcode.RuleRights, absent: errcode.RuleFile,
	folderUnknown: errcode.RuleFolderUnknown, folderShipped: errcode.RuleFolderDefault, folderAbsent: errcode.RuleFolderAbsent,
	uploaded: "Rule was successfully uploaded", notUploaded: "Could not upload rule",
	deleted: "Rule file was successfully deleted", notDeleted: "Could not delete rule file",
}

var decoderKind = &kind{
	module: "wazuh.decoder", action: "decoders", resource: "decoder:file", userDir: layout.DecodersDir, defaultDir: layout.ShippedDecodersDir,
	folder: "decoder_dir", include: "decoder_include", exclude: "decoder_exclude",
	unreadable: errcode.DecoderParse, forbidden: errcode.DecoderRights, absent: errcode.DecoderFile,
	folderUnknown: errcode.DecoderFolderUnknown, folderShipped: errcode.DecoderFolderDefault, folderAbsent: errcode.DecoderFolderAbsent,
	uploaded: "Decoder was successfully uploaded", notUploaded: "Could not upload decoder",
	deleted: "Decoder file was successfully deleted", notDeleted: "Could not delete decoder file",
}

var listKind = &kind{
	module: "wazuh.cdb_list", action: "lists", resource: "list:file", userDir: layout.ListsDir,
	unreadable: errcode.ListFormat, forbidden: errcode.ListRights, absent: errcode.ListAbsent,
	uploaded: "CDB list file uploaded successfully", notUploaded: "Could not upload CDB list file",
	deleted: "CDB list file was successfully deleted", notDeleted: "Could not delete CDB list file",
}

// reader describes an API function that reads files of this kind.
func (k *kind) reader(name string, where dapi.RequestType) dapi.Function {
	return dapi.Function{
		Module: k.module, Name: name, Type: where,
		Needs: []dapi.Permission{{Action: k.action + ":read", Resource: k.resource}},
	}
}

// uploader describes an API function that uploads a file of this kind.
func (k *kind) uploader(name string) dapi.Function {
	return dapi.Function{
		Module: k.module, Name: name, Type: dapi.LocalMaster,
		Needs: []dapi.Permission{
			{Action: k.action + ":update", Resource: "*:*"}, {Action: k.action + ":delete", Resource: k.resource},
		},
	}
}

func (k *kind) deleter(name string) dapi.Function {
	return dapi.Function{
		Module: k.module, Name: name, Type: dapi.LocalMaster,
		Needs: []dapi.Permission{{Action: k.action + ":delete", Resource: k.resource}},
	}
}
