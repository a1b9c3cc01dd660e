package session

// FeatureCalls means that distributed API requests carry their deadline and can be
// cancelled, and that short answers arrive in a single frame.
const FeatureCalls = "calls"

// FeatureFingerprint means that a worker may name its file list by a fingerprint (t_files), and gets
// the master's changes without uploading the list.
const FeatureFingerprint = "fingerprint"

// FeatureFarewell means that the node says so before it stops on purpose.
const FeatureFarewell = "farewell"

// Features that a node offers only in some roles or configurations
// (docs/internals/extensions.md).
const (
	FeatureReplies = "replies" // the reply to a distributed API request may carry the result
	FeatureEnrol   = "enrol"   // the master enrols agents and lets workers confirm each key's delivery
	FeatureOrder   = "order"   // offered with FeatureEnrol; a worker of Testudo 0.4 sends a request's id and age only then
	FeatureOpen    = "open"    // offered with FeatureEnrol; the master restricts agents that enrol without a credential
	FeatureTokens  = "tokens"  // the master signs and checks the tokens of the HTTP API
	FeatureGuarded = "guarded" // the master restricts this worker, so API requests must carry the user's token
	FeatureRecords = "records" // the master makes the events of this restricted worker's logins and changes
	FeatureVersion = "version" // the worker takes its version from the master
	FeatureAnswers = "answers" // the worker accepts a master daemon's answer in one frame, without upload
)
