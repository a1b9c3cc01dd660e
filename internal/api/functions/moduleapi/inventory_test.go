package moduleapi

import (
	"testing"

	"testudo/internal/installation/wazuhversion"
)

func TestRead_UsersGroupsExtensionsAndServices(t *testing.T) {
	f := newFixture(t)
	const get = `syscollector.get_item_agent "element_type": `
	f.expect([]struct{ call, want string }{{get + `"users", "agent_list": null`, `of 0 | 2007 [001 002]`}})

	f.stored.Set(wazuhversion.Newest)
	for _, change := range []string{
		`users INSERTED {"scan_time":"2023/11/14 22:13:20","user_name":"adm","user_id":0,"user_shell":"/bin/sh","login_tty":"tty1","checksum":"a"}`,
		`users INSERTED {"user_name":"nobody","user_id":65534,"checksum":"b"}`,
		`groups INSERTED {"group_name":"adm","group_id":4,"checksum":"c"}`,
		`browser_extensions INSERTED {"browser_name":"firefox","user_id":"0","package_name":"x","package_version":"1","checksum":"d"}`,
		`services INSERTED {"service_id":"ssh","service_state":"active","file_path":"/lib/ssh.service","checksum":"e"}`,
	} {
		if reply, err := f.server.Query(t.Context(), "agent 001 dbsync "+change); reply != "ok " || err != nil {
			t.Fatalf("%s: %q, %v", change, reply, err)
		}
	}
	f.expect([]struct{ call, want string }{
		{get + `"users", "q": "user.id<10"`, `{scan:{id:0, time:{date 2023-11-14T22:13:20+00:00}}, user:{name:adm, id:0, uid_signed:0, ` +
			`group_id_signed:0, shell:/bin/sh, is_hidden:0, is_remote:0}, login:{status:0, tty:tty1}, checksum:a, agent_id:001} of 1`},
		{get + `"users", "select": ["scan.id", "user.name"], "sort": {"fields": ["user.name"], "order": "asc"}`,
			`{scan:{id:0}, user.name:adm, agent_id:001} {scan:{id:0}, user.name:nobody, agent_id:001} of 2`},
		{get + `"users", "select": ["user.id"], "sort": {"fields": ["user.id"], "order": "desc"}`, `{user.id:65534, agent_id:001} {user.id:0, agent_id:001} of 2`},
		{get + `"users", "select": ["user.name", "user.shell"], "sort": {"fields": ["user.name"], "order": "asc"}`,
			`{user:{name:adm, shell:/bin/sh}, agent_id:001} {user.name:nobody, agent_id:001} of 2`},
		{get + `"groups", "agent_list": ["001", "002"]`, `{scan:{id:0}, group:{id:4, name:adm, id_signed:0, is_hidden:0}, checksum:c, agent_id:001} of 1`},
		{get + `"browser_extensions", "search": {"value": "fox", "negation": false}, "select": ["user.id", "package.name", "package.version"]`,
			`{user.id:0, package:{name:x, version:1}, agent_id:001} of 1`},
		{get + `"services"`, `{scan:{id:0}, service:{id:ssh, state:active, starts_on_mount:0, inetd_compatibility:0}, file.path:/lib/ssh.service, checksum:e, agent_id:001} of 1`},
	})
	f.expect(readCases) // the upgrade has kept all rows
}
