// Package settingsapi implements the API's functions that read and change settings by their keys
// (docs/reference/configuration.md#changes-by-key). Other functions that change settings use API.Change.
//
// # A change
//
// Package confedit edits the texts of the master's files, and settings.Master.Edit checks, commits and
// applies the result. The answer then comes from the states that the nodes report to package
// noderestart, for which the master waits up to five seconds.
//
// # Permissions
//
// API.Change compares every key before and after an edit, and refuses by the result. So a function that
// builds on it can't set a path or redirect a secret either, however it edits the Draft.
//
// # Versions
//
// A key's version is a digest of its value, with which a caller refuses to overwrite a newer change.
// The version of a secret has a salt that lasts as long as the master's role, so that it confirms no guess.
package settingsapi
