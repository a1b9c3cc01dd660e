# Linux: the filter that the rules for written files share. Its tests are the lines of ordinary days.

title: Package managers and configuration management write system files
logsource: {product: linux, category: file_write}
filter:
  rules:
    - linux_preload_written
    - linux_ssh_keys_written
    - linux_sudoers_written
    - linux_accounts_written
    - linux_pam_written
    - linux_cron_file_written
    - linux_startup_written
    - linux_shell_profile_poisoned
    - linux_system_program_replaced
  manager:
    Program: [dpkg, rpm, dnf, dnf5, dnf-3, dnf-automatic, yum, zypper, pacman, apk, packagekitd, snapd, cloud-init, puppet, chef-client, cinc-client, salt-minion, salt-call, cf-agent]
  ansible:
    - SourceFilename|contains: [/.ansible_tmp, /ansible-tmp-]
    - {Program: python, CommandLine|contains: /AnsiballZ_}
  # The file gets its real name later, or never.
  draft:
    - TargetFilename|endswith: [.dpkg-new, .dpkg-tmp, .dpkg-dist, .dpkg-old, .rpmnew, .rpmsave, .swp, .swx, .tmp, '~', /4913]
    - {Program: sed, TargetFilename|re: '/sed\w{6}$'}
    - TargetFilename|contains: /.ansible_tmp
    - {Program: [python, rpm], TargetFilename|re: ';[\da-f]{8}$'}
  # Services and packages' scripts run as root in /. Only the former have no login user.
  system:
    CurrentDirectory: /
    User: root
    LogonId: 4294967295
    TargetFilename|neq: /etc/ld.so.preload
  update:
    CurrentDirectory: /
    User: root
    ProcessId|exists: true
    TargetFilename|endswith|neq: [/ld.so.preload, /authorized_keys, /etc/passwd, /etc/shadow]
  condition: manager or ansible or draft or system or update
