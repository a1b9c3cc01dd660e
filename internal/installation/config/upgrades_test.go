package config

import (
	"reflect"
	"testing"
	"time"
)

func TestLoad_Upgrades(t *testing.T) {
	for _, test := range []struct {
		name, sections string
		change         func(u *Upgrades)
		warnings       int
	}{
		{name: "defaults", change: func(*Upgrades) {}},
		{
			name: "all options",
			sections: `<agent-upgrade><wpk_repository>mirror.example/wpk</wpk_repository><chunk_size>32768</chunk_size>
				<max_threads>2</max_threads></agent-upgrade>
				<task-manager><task_timeout>1h</task_timeout><cleanup_time>2d</cleanup_time></task-manager>`,
			change: func(u *Upgrades) {
				u.Repository, u.ChunkSize, u.Parallel, u.TaskTimeout, u.KeepTasks = "mirror.example/wpk", 32768, 2, time.Hour, 48*time.Hour
			},
		},
		{name: "off", sections: `<agent-upgrade><enabled>no</enabled></agent-upgrade>`, change: func(u *Upgrades) { u.Enabled = false }},
		{
			name: "a mistyped option turns upgrades off", sections: `<agent-upgrade><wpk_repo>mirror.example</wpk_repo></agent-upgrade>`,
			change: func(u *Upgrades) { u.Enabled = false }, warnings: 1,
		},
		{
			name: "so does a timeout of 0", sections: `<task-manager><task_timeout>0</task_timeout></task-manager>`,
			change: func(u *Upgrades) { u.Enabled = false }, warnings: 1,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			c, problems := Load(LoadOptions{Home: writeHome(t, map[string]string{ConfPath: "<ossec_config>" + test.sections + "</ossec_config>"})})
			want := defaultUpgrades()
			test.change(&want)
			want.Unusable = c.Upgrades.Unusable
			if !reflect.DeepEqual(c.Upgrades, want) || HasErrors(problems) || len(want.Unusable) != test.warnings {
				t.Errorf("got %+v, want %+v; problems: %v", c.Upgrades, want, problems)
			}
		})
	}
}
