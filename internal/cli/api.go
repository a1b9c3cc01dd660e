package cli

// apiCmd holds the subcommands of "testudo api", which use and administer the HTTP API.
type apiCmd struct {
	Password apiPasswordCmd `cmd:"" help:"Set a user's password on the master, without logging in."`
}
