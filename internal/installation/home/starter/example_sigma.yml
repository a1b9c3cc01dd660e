# Examples of Sigma rules, about a made-up backup program. They are inactive while this
# file lies in etc. To activate them on all nodes, run this in the master's home:
#
#   mv etc/example_sigma.* etc/rules
#
# Their tests in example_sigma.ini run in either place:
#
#   testudo ruleset test etc/example_sigma.yml

# A detection for Windows: event 1 of Sysmon, or event 4688 of the Security log.
title: Backups purged on Windows
id: 8b03a17b-b3c0-44f6-a786-47d1872d7efe
name: example_backups_purged
author: Testudo
description: The backup program was told to delete all stored backups.
tags: [attack.impact, attack.t1490]
logsource:
  product: windows
  category: process_creation
detection:
  program:
    Image|endswith: '\example-backup.exe'
  purge:
    CommandLine|contains|all: [' purge', ' --all']
  condition: program and purge
falsepositives:
  - A storage is being replaced
level: high
advice:
  means: Somebody deleted all stored backups, as ransomware does before it encrypts.
  check: Ask whether an administrator is replacing a storage.
  do: If not, disconnect the host, and make sure that your other backups are intact.
---
# A filter silences a false positive without changing the rule.
title: The rotation may purge backups
id: 7a600d4f-4f84-444c-a36d-2794410e64a3
author: Testudo
logsource:
  product: windows
  category: process_creation
filter:
  rules: [example_backups_purged]
  rotation:
    User: 'EXAMPLE\backup-rotation'
  condition: rotation
---
# A detection for syslog lines. Keywords are searched in the whole line.
# It raises no alert itself, because the correlation below counts it.
title: Restore denied
id: b151eb24-063d-4d37-be03-65bb31f29f52
name: example_restore_denied
author: Testudo
logsource:
  product: linux
  service: syslog
detection:
  program:
    _program: example-backup
  keywords:
    - 'restore of * denied'
  condition: program and keywords
level: low
---
# A correlation: three denials on one host within ten minutes.
title: Restores denied repeatedly
id: b4d9f433-4a5a-4a77-b4fb-d5175515da3f
name: example_restores_denied
author: Testudo
correlation:
  type: event_count
  rules: [example_restore_denied]
  group-by: [Computer]
  timespan: 10m
  condition:
    gte: 3
level: medium
