# Linux: commands with which intruders make themselves permanent. 0640 has the files that they write.

title: A script added a scheduled job
id: b2a666c5-b8ff-4aa0-81e0-e73caf98c716
name: linux_cron_job_planted
level: medium
tags: [attack.t1053.003, attack.t1053.002]
logsource: {product: linux, category: process_creation}
detection:
  piped:
    Program: [crontab, at]
    PipedFrom: [echo, printf, curl, wget, base64]
  temporary_file:
    Program: [crontab, at]
    CommandLine|re: ' (?:/dev/shm/|(?:/var)?/tmp/\.)'
  service:
    Program: crontab
    User: [www-data, apache, nginx, tomcat, redis, '33', '48']
    CommandLine|endswith: ' -'
  transient_timer:
    Program: systemd-run
    CommandLine|re: ' --on-\w+.* (?:/dev/shm/|(?:/var)?/tmp/|\S*sh -c )'
  condition: piped or temporary_file or service or transient_timer
advice:
  means: A job was scheduled without an editor, as malware does to come back after it is ended.
  check: Read the account's jobs with crontab -l and atq.
  do: Remove a job that nobody knows, and the program that it starts.
---
title: A command gave an account the user id of root
id: 27343740-4d0f-4d77-9365-655fb039edf9
name: linux_second_root_made
level: high
tags: [attack.t1136.001, attack.t1098]
logsource: {product: linux, category: process_creation}
detection:
  command:
    Program: [useradd, usermod, adduser]
    CommandLine|re: ' (?:-o?u ?|--uid[ =])0(?: |$)'
  condition: command
advice:
  means: Another account now has all rights of root, under a name that doesn't show it.
  check: Look in /etc/passwd for accounts with the id 0, and ask the administrators.
  do: If nobody made it, remove the account, disconnect the host, and reinstall it.
---
title: A script set the password of root, or an account lost its password
id: 7f7feca9-819c-4e44-996a-c5b7d2e78aa4
name: linux_password_removed
level: medium
tags: [attack.t1098, attack.t1556]
logsource: {product: linux, category: process_creation}
detection:
  removed:
    Program: passwd
    CommandLine|re: '^\S+ (?:-d|--delete) \S+$'
  root:
    Program: [chpasswd, passwd]
    PipedFrom: [echo, printf]
    ParentCommandLine|re: 'root:|passwd (?:--stdin )?root'
  condition: removed or root
advice:
  means: Somebody may now log in with a password that you don't know, or without any.
  check: Ask the administrators whether they made the change.
  do: If not, set a new password, and look at the account's logins since.
---
title: A command added an account to the administrators
id: 282b4507-5667-4822-8fa2-691e35fbb4e1
name: linux_administrator_made
level: medium
tags: [attack.t1098.007]
logsource: {product: linux, category: process_creation}
detection:
  option:
    Program: [useradd, usermod]
    CommandLine|re: ' (?:-[am]*[Gg] ?|--groups[ =])(?:\S+,)?(?:sudo|wheel|root)\b'
  operand:
    Program: [gpasswd, adduser]
    CommandLine|re: '^\S+ (?:-a )?\w\S* (?:sudo|wheel|root)$'
  condition: option or operand
advice:
  means: The account can now do everything on this host.
  check: Ask the administrators whether they meant to give it these rights.
  do: If not, remove it from the group, lock it, and look at what it has run.
---
title: A kernel module was loaded from an unusual place
id: 98e76a54-5440-4c20-8de2-b1b86ac32e44
name: linux_kernel_module_inserted
level: medium
tags: [attack.t1547.006, attack.t1014]
logsource: {product: linux, category: process_creation}
detection:
  load:
    Program: insmod
  installed:
    CommandLine|re: '^\S+ (?:/usr)?/lib/modules/(?!.*\.\./)'
  condition: load and not installed
advice:
  means: Code that no package has installed now runs in the kernel, where it can hide files and processes.
  check: Ask the administrators whether they built this driver.
  do: If not, disconnect the host and reinstall it, because its own tools can't be trusted any more.
---
title: A program was started with a library from a temporary directory
id: 8086cb3b-ab0b-429c-ac30-18752b7dcb3d
name: linux_library_preloaded
level: medium
tags: [attack.t1574.006]
logsource: {product: linux, category: process_creation}
detection:
  variable:
    Program: [sh, bash, dash, ash, ksh, zsh, env, export]
    CommandLine|re: 'LD_(?:PRELOAD|AUDIT)=["'']?(?:/dev/shm/|(?:/var)?/tmp/(?!mkinitramfs|dracut)|\./|\S*/\.\w)'
  condition: variable
advice:
  means: A library was forced into a program, where it can steal passwords or hide things.
  check: Look at the library, and ask whoever uses the account.
  do: If nobody knows it, keep a copy, and end the processes that have loaded it.
---
title: A service was set up to run a temporary file or a shell
id: 77cdb9f9-3ff1-421f-aad5-b9dc713b97ed
name: linux_service_planted
level: medium
tags: [attack.t1543.002]
logsource: {product: linux, category: process_creation}
detection:
  unit_text:
    Program: [sh, bash, dash, ash, ksh, zsh]
    CommandLine|re: '(?:ExecStart=|RUN\+="|Invoke \{ ?")(?:/dev/shm/|(?:/var)?/tmp/|[^\n]*(?:/dev/tcp/|\| ?(?:ba)?sh\b))'
  unit_file:
    Program: systemctl
    CommandLine|re: ' (?:enable|link) (?:--now )?(?:/dev/shm/|(?:/var)?/tmp/)'
  condition: unit_text or unit_file
advice:
  means: A service will start a program from a place where no software is installed, also after a reboot.
  check: Read the service with systemctl cat, and ask the administrators.
  do: If nobody knows it, disable and remove it, and find out how the intruder became root.
---
title: A script that runs visitors' commands was written
id: 6a1507fc-038d-4552-a501-f9081bf7ec6a
name: linux_web_shell_written
level: high
tags: [attack.t1505.003]
logsource: {product: linux, category: process_creation}
detection:
  text:
    Program: [echo, printf]
    CommandLine|re|i: '(?:system|exec|passthru|eval|popen|assert) ?\(.{0,20}\$_(?:GET|POST|REQUEST|COOKIE)|getRuntime\(\)\.exec\(request'
  condition: text
advice:
  means: Somebody planted a page through which anybody who knows it can run commands on the web server.
  check: Find the file, and look for its name in the web server's log.
  do: Take the site offline, remove the file, and close the hole through which it came.
---
title: A command opened the SSH server to root or to empty passwords
id: d9fcfed5-deb7-483f-969e-a3de5700f81d
name: linux_ssh_server_weakened
level: medium
tags: [attack.t1556, attack.t1098.004]
logsource: {product: linux, category: process_creation}
detection:
  setting:
    Program: [sed, echo, printf, sshd]
    CommandLine|re: '(?:PermitRootLogin|PermitEmptyPasswords)[ =]yes(?:[/|]g?)?(?: /etc/ssh/\S+| -.*)?$'
  condition: setting
advice:
  means: The SSH server now accepts logins that it used to refuse.
  check: Ask the administrators whether they changed the setting.
  do: If not, change it back, give root a new password, and look at the logins since.
