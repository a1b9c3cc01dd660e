package cli

// apiCmd holds the subcommands of "testudo api", which use and administer the HTTP API.
type apiCmd struct{}
