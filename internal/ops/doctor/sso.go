package doctor

import (
	"context"
	"slices"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// signOn checks that a node that can be the master reaches the provider of single sign-on.
// Problems with its files are reported by exam.start.
func (x *exam) signOn(ctx context.Context) {
	settings := x.cfg.SSO
	isPlainWorker := x.isWorker() && !x.eligible
	if !settings.IsUsed() || isPlainWorker || auth.CheckProviderFiles(settings) != nil {
		return
	}
	if err := auth.CheckProvider(ctx, settings); err != nil {
		x.warn("Check the provider, and the section sso of "+layout.Settings+". Passwords still work.",
			"This node can't use the provider of single sign-on: %s.", logging.Quote(err.Error()))
		return
	}
	x.fine("The provider of single sign-on answers. Only a login shows whether it accepts the secret and %s.",
		settings.RedirectURI())
}

// claims warns if single sign-on can let nobody in.
func (x *exam) claims(db *userdb.Snapshot) {
	givesRole := func(id int) bool { return id >= userdb.FirstID && len(db.Rules[id].Roles) > 0 }
	if x.cfg.SSO.IsUsed() && !slices.ContainsFunc(db.IDs(userdb.Rules), givesRole) {
		x.warn("Run 'testudo users claims groups=GROUP --add ROLE'.",
			"Nobody can log in by single sign-on, because no claim gives a role.")
	}
}
