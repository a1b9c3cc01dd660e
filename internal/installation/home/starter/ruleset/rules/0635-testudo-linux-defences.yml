# Linux: turning off defences and logs, and hiding.

title: A command stopped a security or logging service
id: edddbb3e-6271-437c-b236-834dbee7fda5
name: linux_security_service_stopped
level: medium
tags: [attack.t1562.001]
logsource: {product: linux, category: process_creation}
detection:
  systemctl:
    Program: systemctl
    CommandLine|re: '^(?!.*HUP).* (?:stop|disable|mask|kill) (?:.* )?(?:auditd|r?syslog|syslog-ng|systemd-journald|wazuh-agent|ossec|apparmor|fail2ban|falco|falcon-sensor|osqueryd|sysmon|mdatp|clamav-daemon|elastic-agent|auditbeat|aegis)(?:\.service|\.socket)?(?: |$)'
  init_script:
    - {Program: [service, rc-service, chkconfig], CommandLine|re: ' (?:auditd|r?syslog|syslog-ng|systemd-journald|wazuh-agent|ossec|apparmor|fail2ban|falco|falcon-sensor|osqueryd|sysmon|mdatp|clamav-daemon|elastic-agent|auditbeat|aegis) (?:stop|off)'}
    - {Program: [auditd, rsyslog, apparmor, wazuh-control, ossec-control], CommandLine|endswith: [' stop', ' teardown']}
  killed:
    Program: [kill, pkill, killall]
    CommandLine|re: '^(?!.*(?:HUP|USR| -[01] )).* (?:auditd|r?syslogd?|syslog-ng|wazuh|ossec|falco|osqueryd|sysmon|clamd|fail2ban)'
  condition: systemctl or init_script or killed
advice:
  means: A service that protects or watches this host was stopped, so what follows may go unseen.
  check: Ask the administrators whether they stopped it.
  do: If not, start it again, and treat the host as broken into.
---
title: Security software was uninstalled
id: 470b9e5f-2109-4c0e-8f2f-9996ef4ea716
name: linux_security_software_removed
level: medium
tags: [attack.t1562.001]
logsource: {product: linux, category: process_creation}
detection:
  removal:
    Program: [apt, apt-get, dpkg, yum, dnf, rpm, zypper]
    CommandLine|re: ' (?:remove|purge|erase|--purge|--remove|-[erP]) (?:.* )?(?:auditd?|wazuh-agent|apparmor|falcon-sensor|mdatp|osquery|sysmonforlinux|fail2ban|clamav)(?: |$)'
  condition: removal
advice:
  means: A program that protects or watches this host was removed.
  check: Ask the administrators whether they removed it.
  do: If not, install it again, and treat the host as broken into.
---
title: A command turned auditing off or deleted its rules
id: c7e642d7-d775-4b9b-b5ba-2c1f4e8b9f20
name: linux_auditing_disabled
level: medium
tags: [attack.t1562.012]
logsource: {product: linux, category: process_creation}
detection:
  command:
    Program: auditctl
    CommandLine|re: ' (?:-e ?0|-D)(?: |$)| -[aA] (?:never,task|task,never)'
  condition: command
advice:
  means: The host no longer records which programs run.
  check: Ask the administrators whether they were changing the audit rules.
  do: If not, load the rules again with augenrules --load, and treat the host as broken into.
---
title: SELinux, AppArmor or a protection of the kernel was turned off
id: 78f2aea6-0089-49d6-a600-a54d4b8753ec
name: linux_confinement_disabled
level: medium
tags: [attack.t1562.001]
logsource: {product: linux, category: process_creation}
detection:
  selinux:
    - {Program: setenforce, CommandLine|endswith: [' 0', ' permissive']}
    - {Program: sed, CommandLine|re: 'SELINUX=(?:disabled|permissive)/g? '}
    - {Program: echo, CommandLine: echo 0, Redirection|endswith: [/selinux/enforce, /ptrace_scope, /randomize_va_space]}
  apparmor:
    Program: [aa-teardown, aa-disable]
  kernel:
    Program: sysctl
    CommandLine|contains: [randomize_va_space=0, ptrace_scope=0]
  condition: selinux or apparmor or kernel
advice:
  means: A protection that limits what a hijacked program can do is off.
  check: Ask the administrators whether they were looking for a fault.
  do: Turn it on again, and if nobody knows about it, treat the host as broken into.
---
title: The host's firewall was turned off or emptied
id: 1e544dcc-7f12-442d-a66e-0005dee655d1
name: linux_firewall_disabled
level: medium
tags: [attack.t1562.004]
logsource: {product: linux, category: process_creation}
detection:
  ufw:
    Program: ufw
    CommandLine|endswith: [' disable', ' reset', ' default allow', ' default allow incoming']
  iptables:
    Program: [iptables, ip6tables, iptables-nft, iptables-legacy]
    CommandLine|re: '^\S+(?: -w| -t filter)* (?:(?:-F|--flush)(?: INPUT)?|(?:-P|--policy) INPUT ACCEPT)$'
  nftables:
    Program: nft
    CommandLine|endswith: flush ruleset
  service:
    Program: [systemctl, service]
    CommandLine|re: ' (?:stop|disable|mask) (?:.* )?(?:firewalld|ufw|nftables|iptables)\b| (?:firewalld|ufw|iptables) stop'
  # systemd runs the firewall's own scripts at each boot and shutdown, and they empty its tables.
  own_script:
    Ancestry|re: '^(?:/usr)?/(?:lib/ufw/ufw-init|sbin/netfilter-persistent|libexec/iptables/ip6?tables\.init)$'
  own_script_stops:
    CommandLine|re: '^\S+ \S*/(?:ufw-init|netfilter-persistent|ip6?tables\.init) (?:stop|force-stop|flush|flush-all)$'
    ParentProcessId|gt: 1
  own_unit:
    CommandLine: [/usr/sbin/nft flush ruleset, /sbin/nft flush ruleset]
    ParentProcessId: 1
    LogonId: 4294967295
  condition: ufw or service or own_script_stops or (iptables and not own_script) or (nftables and not own_unit)
advice:
  means: Every service of this host may now be reachable from the network.
  check: Ask the administrators whether they were changing the firewall.
  do: Turn it on again, and if nobody knows about it, look for new programs that listen.
---
title: A system log was deleted, emptied or edited
id: 4baff4e1-05b6-492f-837f-102bcc90eae1
name: linux_logs_erased
level: high
tags: [attack.t1070.002]
logsource: {product: linux, category: process_creation}
detection:
  eraser:
    Program: [rm, shred, unlink, truncate, srm, wipe]
    CommandLine|re: ' /var/log(?:/?|/\*|/(?:auth\.log|secure|syslog|messages|kern\.log|cron|[wb]tmp|lastlog|faillog|audit/audit\.log)\*?|/(?:audit|journal)(?:/\*?)?)(?: |$)'
  in_directory:
    Program: [rm, shred, truncate]
    CurrentDirectory: /var/log
    CommandLine|re: ' (?:auth\.log|secure|syslog|messages|kern\.log|cron|[wb]tmp|lastlog|faillog|audit/audit\.log)(?: |$)'
  overwritten:
    Redirection|re: '^>/var/log/(?:auth\.log|secure|syslog|messages|kern\.log|cron|[wb]tmp|lastlog|faillog|audit/audit\.log)$'
  edited:
    Program: [sed, cp, ln, dd, tee]
    CommandLine|re: '(?:^\S*sed -i.* |/dev/null |of=|^\S*tee )/var/log/(?:auth\.log|secure|syslog|messages|kern\.log|cron|[wb]tmp|lastlog|faillog|audit/audit\.log)(?: |$)'
  all_files:
    Program: find
    CommandLine|re: '^\S+ /var/log/? (?:-type f )?(?:-delete|-exec (?:rm|shred|truncate))'
  journal:
    Program: journalctl
    CommandLine|re: '--vacuum-(?:time[ =]\d(?:s\w*|m|min)?|size[ =][01]K?)(?: |$)'
  condition: eraser or in_directory or overwritten or edited or all_files or journal
advice:
  means: Somebody destroyed the record of logins and commands, as intruders do to cover their tracks.
  check: Ask the administrators, and read this host's alerts of the hours before.
  do: If nobody did it, disconnect the host, and treat it as broken into.
---
title: The history of typed commands was erased or turned off
id: 30458fd0-eb71-47d9-b77c-cf102b20a002
name: linux_history_erased
level: medium
tags: [attack.t1070.003, attack.t1562.003]
logsource: {product: linux, category: process_creation}
detection:
  file:
    - {Program: [rm, shred, unlink, truncate], CommandLine|contains: [.bash_history, .zsh_history, $HISTFILE]}
    - {Program: [ln, cp], CommandLine|re: '/dev/null \S*sh_history'}
    - Redirection|re: '^>[^>].*\.(?:ba|z)sh_history$'
  builtin:
    - {Program: history, CommandLine|contains: ' -c'}
    - {Program: unset, CommandLine|contains: HISTFILE}
    - {Program: set, CommandLine|contains: +o history}
    - {Program: [export, env], CommandLine|contains: [HISTFILE=/dev/null, HISTSIZE=0, HISTFILESIZE=0]}
  condition: file or builtin
advice:
  means: Somebody doesn't want their commands to be read afterwards.
  check: Ask whoever uses the account, and look at where it logged in from.
  do: If it wasn't them, lock the account, and replace its password and keys.
---
title: The time of a system file or hidden file was forged
id: 80e7d10e-fce8-4658-850e-3079bd8eabe9
name: linux_file_times_forged
level: medium
tags: [attack.t1070.006]
logsource: {product: linux, category: process_creation}
detection:
  touch:
    Program: touch
    CommandLine|re: ' (?:-[acm]*[rtd] ?|--(?:reference|date)[ =]).* (?:/usr(?:/local)?)?(?:/s?bin/|/lib/|/etc/|/var/www/|/dev/shm/|\S*/\.ssh/|(?:/var)?/tmp/\.)\S+$'
  system_reference:
    Program: touch
    CommandLine|re: ' (?:-[acm]*r |--reference[ =])(?:(?:/usr)?/s?bin/\w+|/etc/passwd) '
  condition: touch or system_reference
advice:
  means: A file was made to look old, so that nobody notices that it is new or changed.
  check: Look at the file's content, and ask the administrators.
  do: If nobody knows it, keep a copy, remove it, and treat the host as broken into.
---
title: A file that starts programs or grants access was locked or unlocked
id: 38d8635e-e0b2-447f-979b-43d7e212967a
name: linux_file_made_immutable
level: medium
tags: [attack.t1222.002]
logsource: {product: linux, category: process_creation}
detection:
  chattr:
    Program: chattr
    CommandLine|re: ' [-+=]\w*[ia]\w* .*(?:cron|\.ssh|ld\.so\.preload|/etc/(?:passwd|shadow|sudoers|systemd)|/tmp/|/dev/shm/|/s?bin/|/var/log/)'
  condition: chattr
advice:
  means: Malware sets this attribute so that even root can't remove its files, and clears it to change protected ones.
  check: Read the file, and ask the administrators.
  do: If nobody knows it, clear the attribute with chattr -i, restore the file, and treat the host as broken into.
---
title: A program was disguised or hidden
id: b110be83-be4b-4660-8075-5838412c192a
name: linux_process_disguised
level: medium
tags: [attack.t1036.005, attack.t1564.013]
logsource: {product: linux, category: process_creation}
detection:
  kernel_name:
    - {Program: exec, CommandLine|contains: ' -a ['}
    - CommandLine|startswith: ['[kworker', '[kthread', '[ksoftirq', '[kswapd', '[migration']
  covered:
    Program: mount
    CommandLine|re: ' /proc/\d+/?$'
  copied_tool:
    Program: cp
    CommandLine|re: ' (?:/usr)?/bin/(?:(?:ba|da)?sh|nc|curl|wget|python3?|perl) (?:/dev/shm/|(?:/var)?/tmp/)[^/ ]+$'
  condition: kernel_name or covered or copied_tool
advice:
  means: A program took a false name or was hidden from the list of processes.
  check: Find the real file through /proc/PID/exe, and look in /proc/mounts for mounts below /proc.
  do: Keep a copy of the file, end its processes, and treat the host as broken into.
