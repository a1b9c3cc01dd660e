package ingesttoken

import (
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/secrettoken"
	"testudo/internal/platform/statefile"
	"testudo/internal/platform/status"
)

// Tokens holds the tokens, by hash (docs/internals/formats.md#senders-tokens).
var Tokens = &ledger.Declaration{
	Name:      tableName,
	Holds:     "the senders' tokens for the HTTP input",
	Storage:   ledger.MergedTable,
	OnWorkers: true,
	OnRestore: ledger.Merge("merged; a removal wins", removalWins),
	IfLost: "Senders that were added since the backup are gone, and removed ones work until a worker connects. " +
		"Check 'testudo senders list'.",
	IfUnreadable: ledger.AwaitRepair, // an empty table would end the workers' tokens too
	Check:        ledger.IsJSON[token],
	Format:       fileFormat{},
	Unreadable:   tableUnusable,
	Unsaved:      tableUnusable,

	WhileUnreadable: "The HTTP input asks all senders to try again later.",
}

const tableName = "senders"

// tableUnusable means that the node can't read or write its copy of the senders' tokens
// (docs/reference/inputs.md#tokens-of-senders).
var tableUnusable = status.Declaration{
	Name:     "senders-unusable",
	Severity: status.Warning,
	Title:    "The file of the senders' tokens is unusable",
}

func removalWins(r ledger.Restore) (ledger.Records, bool) {
	all := secrettoken.Merge(decodeTokens(r.Present), decodeTokens(r.Backup))
	return all.encode(), r.HasPresent()
}

func decodeTokens(records ledger.Records) tokens { return ledger.DecodeJSON[token](records) }

func (ts tokens) encode() ledger.Records { return ledger.EncodeJSON(ts) }

// fileFormat implements ledger.Format. Operators can read its tokens, which the usual format would
// encode in base64.
type fileFormat struct{}

type fileContent struct {
	Version int    `json:"version"`
	Tokens  tokens `json:"tokens"`
}

var file = statefile.File[fileContent]{Name: layout.TableFile(tableName), Version: 1}

func (fileFormat) Encode(records ledger.Records) ([]byte, error) {
	return statefile.Encode(file, fileContent{file.Version, decodeTokens(records)})
}

func (fileFormat) Decode(text []byte) (ledger.Records, error) {
	content, err := statefile.Decode(file, text)
	return content.Tokens.encode(), err
}
