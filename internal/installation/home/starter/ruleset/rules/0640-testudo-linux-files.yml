# Linux: writes to the files through which intruders come back. The category file_write has those that
# auditd or Sysmon reports, and those that a command names (docs/reference/sigma.md#linux).

title: The list of libraries that every program loads was written
id: e92a7946-60e7-44f3-b07f-b4262ea8fc6f
name: linux_preload_written
level: high
tags: [attack.t1574.006]
logsource: {product: linux, category: file_write}
detection:
  file:
    TargetFilename: /etc/ld.so.preload
  condition: file
advice:
  means: A library is now forced into every program, which is how rootkits hide.
  check: Read /etc/ld.so.preload, and ask the administrators whether a product needs it.
  do: If not, disconnect the host and reinstall it, because its own tools can't be trusted any more.
---
title: The keys that may log in to an account were changed
id: 49754b63-998c-4ad2-bc55-71221713bca1
name: linux_ssh_keys_written
level: medium
tags: [attack.t1098.004]
logsource: {product: linux, category: file_write}
detection:
  file:
    TargetFilename|endswith: [/authorized_keys, /authorized_keys2]
  cloud_agent:
    Program|startswith: [google_guest_ag, google_accounts, waagent, gitea, forgejo]
  condition: file and not cloud_agent
advice:
  means: Whoever has a key of this file can log in, even after the password is changed.
  check: Read the file, and ask the account's owner about each key.
  do: Remove a key that nobody knows, and look at the logins that used it.
---
title: The rules of sudo were changed without visudo
id: 8f10ee05-a89c-4431-a4db-f244bd1e94fb
name: linux_sudoers_written
level: medium
tags: [attack.t1548.003]
logsource: {product: linux, category: file_write}
detection:
  file:
    - TargetFilename: [/etc/sudoers, /etc/doas.conf]
    # sudo ignores files with a dot in their names.
    - TargetFilename|re: '^/etc/sudoers\.d/[^.]+$'
  visudo:
    Program: visudo
  condition: file and not visudo
advice:
  means: Somebody changed who may run commands as root.
  check: Read the file, and ask the administrators about each rule in it.
  do: Remove a rule that nobody knows, and lock the account that it names.
---
title: The list of accounts was changed without the tools for it
id: 58c894a8-c549-45eb-88b1-edbba8169bcd
name: linux_accounts_written
level: high
tags: [attack.t1136.001, attack.t1098]
logsource: {product: linux, category: file_write}
detection:
  file:
    TargetFilename: [/etc/passwd, /etc/shadow, /etc/group]
  # The tools for accounts, and programs that change a password through PAM, rename a new file into place.
  tool:
    - SourceFilename: [/etc/passwd+, /etc/shadow+, /etc/group+, /etc/nshadow, /etc/npasswd]
    - Program: [useradd, usermod, userdel, groupadd, groupmod, groupdel, gpasswd, passwd, chpasswd, chage, chfn, chsh, newusers, vipw, vigr, pwck, grpck, pwconv, grpconv, update-passwd]
    - Program|startswith: systemd-sysuser
  condition: file and not tool
advice:
  means: Somebody wrote an account or a password directly into the file, which leaves no line in the log.
  check: Compare the file with its copy that ends in a dash, and look for accounts with the id 0.
  do: If nobody knows the change, undo it, disconnect the host, and reinstall it.
---
title: The way in which logins are checked was changed
id: 13d8a0fe-ef98-4030-abe9-ed0e8876fe22
name: linux_pam_written
level: medium
tags: [attack.t1556.003]
logsource: {product: linux, category: file_write}
detection:
  file:
    - TargetFilename|startswith: /etc/pam.d/
    - TargetFilename|re: '^(?:/usr)?/lib\S*/security/pam_\w+\.so$'
  tool:
    Program: [pam-auth-update, authselect, authconfig, pam-config]
  condition: file and not tool
advice:
  means: A change to PAM can let an intruder in with any password, or record everybody's passwords.
  check: Ask the administrators, and verify the file with dpkg --verify or rpm -Va.
  do: If nobody knows the change, reinstall the host, and change the passwords of all who have logged in since.
---
title: A file with scheduled jobs was written
id: 6fbcf4d3-99db-4f48-99d8-77c30bffbd60
name: linux_cron_file_written
level: medium
tags: [attack.t1053.003]
logsource: {product: linux, category: file_write}
detection:
  file:
    TargetFilename|startswith: [/etc/cron., /etc/crontab, /etc/anacrontab, /var/spool/cron/]
  tool:
    Program: [crontab, at, atd, anacron]
  deployed:
    Program: [cp, install, ln]
    CommandLine|re: '^(?!.*(?:/tmp/|/dev/shm/|/\.\w))'
  condition: file and not (tool or deployed)
advice:
  means: Somebody scheduled a job, which is the commonest way for malware to come back.
  check: Read the file, and ask the administrators about the commands in it.
  do: Remove a job that nobody knows, and the program that it starts.
---
title: A script changed what runs at boot or at a login
id: a8d5e487-51ec-48ad-addf-eb5c0b01104d
name: linux_startup_written
level: medium
tags: [attack.t1543.002, attack.t1037.004, attack.t1546.004]
logsource: {product: linux, category: file_write}
detection:
  file:
    - TargetFilename: [/etc/rc.local, /etc/rc.d/rc.local, /etc/profile, /etc/bash.bashrc, /etc/bashrc, /etc/ssh/sshrc]
    - TargetFilename|startswith: [/etc/profile.d/, /etc/update-motd.d/, /etc/init.d/, /etc/systemd/system/, /usr/lib/systemd/system/, /lib/systemd/system/]
    - TargetFilename|contains: [/.config/systemd/user/, /.config/autostart/]
  # Administrators use an editor or tee, or copy from a project.
  scripted:
    - Program: [sh, bash, dash, ash, ksh, zsh, echo, printf, base64, curl, wget]
    - {Program: [cp, mv], CommandLine|re: ' (?:/dev/shm/|(?:/var)?/tmp/[^/ ]+ |\S*/tmp/\.)'}
  setting:
    - TargetFilename|endswith: .conf
    - CommandLine|re: '^echo (?:-e )?export (?!LD_|PROMPT_COMMAND)[^;|&`]+$'
  condition: file and scripted and not setting
advice:
  means: A command will now run whenever the host starts or somebody logs in.
  check: Read the file, and ask the administrators about the commands in it.
  do: Remove what nobody knows, and the program that it starts.
---
title: A user's shell was set up to run a hidden program or a download
id: 753afaa4-47c8-45bb-a6c8-a5dc315365a6
name: linux_shell_profile_poisoned
level: medium
tags: [attack.t1546.004]
logsource: {product: linux, category: file_write}
detection:
  file:
    TargetFilename|endswith: [/.bashrc, /.bash_profile, /.bash_login, /.bash_logout, /.profile, /.zshrc, /.ssh/rc]
  content:
    CommandLine|re: '/tmp/|/dev/shm/|/dev/tcp/|\b(?:curl|wget|nc|nohup|base64) |LD_PRELOAD|alias (?:sudo|su|ssh)=|&$'
  # auditd's record of a write has the writer's command line, not the content.
  text:
    Program: [echo, printf]
  condition: file and content and text
advice:
  means: A command that looks like malware will run whenever this user opens a shell.
  check: Read the end of the file, and ask its owner.
  do: Remove the line and the program that it starts, and change the user's password.
---
title: A program for logging in or for watching the host was replaced
id: d22196f2-db96-4142-83fe-e6f67ff49bb8
name: linux_system_program_replaced
level: medium
tags: [attack.t1554]
logsource: {product: linux, category: file_write}
detection:
  file:
    TargetFilename|re: '^(?:/usr)?(?:/bin/|/sbin/)(?:sshd?|sudo|su|login|passwd|ps|top|ls|ss|netstat|lsof)$'
  condition: file
advice:
  means: A program that sees passwords or shows processes was overwritten, but not by the package manager.
  check: Verify it with dpkg --verify or rpm -Va, and ask the administrators.
  do: If nobody did it, reinstall the host, and change the passwords of all who have logged in since.
