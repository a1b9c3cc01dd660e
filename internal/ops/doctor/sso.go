package doctor

import (
	"context"
	"fmt"
	"slices"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/rbac"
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

// rulePatterns names the security rules with a pattern that is malformed, or whose meaning has changed.
func (x *exam) rulePatterns(db *userdb.Snapshot) {
	for _, id := range db.IDs(userdb.Rules) {
		rule := db.Rules[id]
		patterns := rule.SuspectPatterns()
		if len(patterns) == 0 {
			continue
		}
		p := slices.MaxFunc(patterns, func(a, b rbac.Pattern) int { return patternRisk(a) - patternRisk(b) })
		text := describePattern(p)
		if slices.ContainsFunc(rule.Roles, func(role int) bool { return db.Denies(db.Roles[role]) }) {
			text += " One of its roles denies something, so people who lose that role gain rights."
		}
		x.warn(fmt.Sprintf("Check the rule's patterns, and save it with PUT /security/rules/%d, even if they are right.", id),
			"Security rule %d, %s, has the pattern %s, %s", id, logging.Quote(rule.Name), logging.Printable(p.Text), text)
	}
}

// patternRisk ranks the patterns of one rule: a malformed one before a changed one, and each first inside NOT.
func patternRisk(p rbac.Pattern) (risk int) {
	if p.IsMalformed {
		risk += 2
	}
	if p.IsNegated {
		risk++
	}
	return risk
}

// describePattern completes the sentence of rulePatterns.
func describePattern(p rbac.Pattern) string {
	const changed = "which must now match the whole value; before Testudo 0.6 and Wazuh 4.14.10, its start was enough. "
	switch {
	case p.IsMalformed && p.IsNegated:
		return "which is malformed. It is inside NOT, so the whole rule matches nobody."
	case p.IsMalformed:
		return "which is malformed, and so matches nothing."
	case p.IsNegated:
		return changed + "It is inside NOT, so more people may get the rule's roles."
	}
	return changed + "Some people may lose or gain the rule's roles."
}
