<!-- File integrity monitoring: files, registry keys and registry values. -->
<group name="ossec,syscheck,">

  <rule id="554" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_new_entry</decoded_as>
    <description>The file $(file) was added.</description>
    <group>syscheck_entry_added,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <!-- New files through which intruders come back. Rule 550 reports changes to existing ones. -->
  <rule id="97910" level="12">
    <if_sid>554</if_sid>
    <field name="file" type="pcre2">^/etc/ld\.so\.preload$</field>
    <description>$(file) was added, which forces a library into every program.</description>
    <info>Means: A library is now forced into every program, which is how rootkits hide.</info>
    <info>Check: Read /etc/ld.so.preload, and ask the administrators whether a product needs it.</info>
    <info>Do: If not, disconnect the host and reinstall it, because its own tools can't be trusted any more.</info>
    <mitre><id>T1574.006</id></mitre>
    <group>syscheck_entry_added,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="97911" level="8">
    <if_sid>554</if_sid>
    <field name="file" type="pcre2">^/etc/sudoers\.d/(?!README$)[^./]+$</field>
    <description>New rules for sudo were added in $(file).</description>
    <info>Means: A new file can let accounts run commands as root.</info>
    <info>Check: Read the file, and ask the administrators whether they or a package added it.</info>
    <info>Do: If not, remove it, lock the accounts that it names, and find out who was logged in.</info>
    <mitre><id>T1548.003</id></mitre>
    <group>syscheck_entry_added,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="97912" level="7">
    <if_sid>554</if_sid>
    <field name="file" type="pcre2">^(?:/etc/cron\.(?:d|hourly|daily|weekly|monthly)|/var/spool/cron(?:/crontabs)?)/(?!tmp\.|\.placeholder$)[^/]+$</field>
    <field name="file" negate="yes" type="pcre2">\.(?:dpkg-\w+|ucf-\w+|rpmnew|rpmsave|swp)$|~$</field>
    <description>A scheduled job was added in $(file).</description>
    <info>Means: A new job runs regularly; packages add such jobs, and so do intruders who want to come back.</info>
    <info>Check: Read the file, and see with 'dpkg -S FILE' or 'rpm -qf FILE' whether a package owns it.</info>
    <info>Do: If neither a package nor an administrator added it, keep a copy, remove it, and disconnect the host.</info>
    <mitre><id>T1053.003</id></mitre>
    <group>syscheck_entry_added,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="97913" level="8">
    <if_sid>554</if_sid>
    <field name="file" type="pcre2">/authorized_keys2?$</field>
    <description>Keys for logging in were added in $(file).</description>
    <info>Means: Whoever has one of these keys can log in to the account without its password.</info>
    <info>Check: Read the file, and ask the account's owner whether each key is theirs.</info>
    <info>Do: Remove unknown keys, end the account's sessions, and look through its logins.</info>
    <mitre><id>T1098.004</id></mitre>
    <group>syscheck_entry_added,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="97914" level="8">
    <if_sid>554</if_sid>
    <field name="perm" type="pcre2">^..[sS]</field>
    <field name="file" negate="yes" type="pcre2">^/(?:s?bin|usr/s?bin)/(?:at|crontab|exim4|fusermount3?|mount\.(?:cifs|nfs)|new[gu]idmap|ntfs-3g|pkexec|pppd|sudo)$|^/(?:snap|usr/lib(?:exec)?)/</field>
    <field name="file" negate="yes" type="pcre2">\.dpkg-\w+$</field>
    <description>The new program $(file) runs with its owner's rights.</description>
    <info>Means: Everybody who may run this new program gets its owner's rights, often those of root.</info>
    <info>Check: See with 'dpkg -S FILE' or 'rpm -qf FILE' whether a package owns it.</info>
    <info>Do: If neither a package nor an administrator added it, disconnect the host and reinstall it.</info>
    <mitre><id>T1548.001</id></mitre>
    <group>syscheck_entry_added,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="97915" level="7">
    <if_sid>554</if_sid>
    <field name="file" type="pcre2">/security/pam_\w+\.so$</field>
    <description>The module $(file) for checking logins was added.</description>
    <info>Means: A new PAM module, once it is configured, can read passwords and let anybody log in.</info>
    <info>Check: See with 'dpkg -S FILE' or 'rpm -qf FILE' whether a package owns it.</info>
    <info>Do: If neither a package nor an administrator added it, reinstall the host and change the passwords that were used on it.</info>
    <mitre><id>T1556.003</id></mitre>
    <group>syscheck_entry_added,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="97916" level="7">
    <if_sid>554</if_sid>
    <field name="file" type="pcre2">^/etc/(?:rc\.local|ssh/sshrc|profile\.d/[^/]+\.sh|update-motd\.d/[\w-]+|systemd/system/(?!snap\.|dbus-)[^/]+\.(?:service|timer))$</field>
    <description>$(file) was added, which runs at boot or at a login.</description>
    <info>Means: A new file runs at boot or at a login; packages add such files, and so do intruders who want to come back.</info>
    <info>Check: Read the file, and see whether a package or an administrator added it.</info>
    <info>Do: If not, keep a copy, remove it, and disconnect the host.</info>
    <mitre><id>T1543.002</id></mitre>
    <group>syscheck_entry_added,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="97917" level="8">
    <if_sid>554</if_sid>
    <field name="file" type="pcre2">^(?:/usr)?/s?bin/\.[^/]+$</field>
    <field name="perm" type="pcre2">^..x</field>
    <description>The hidden program $(file) was added.</description>
    <info>Means: A program whose name starts with a dot was put among the system's programs, where a plain 'ls' doesn't show it.</info>
    <info>Check: See with 'dpkg -S FILE' or 'rpm -qf FILE' whether a package owns it.</info>
    <info>Do: If neither a package nor an administrator added it, disconnect the host and reinstall it.</info>
    <mitre><id>T1564.001</id></mitre>
    <group>syscheck_entry_added,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="550" level="7">
    <category>ossec</category>
    <decoded_as>syscheck_integrity_changed</decoded_as>
    <description>The file $(file) was modified.</description>
    <info>Means: A watched file has changed, usually through an update or an administrator's work.</info>
    <info>Check: See whether the host has alerts about packages, accounts or sudo that explain it; a scan may report a change hours later.</info>
    <info>Do: If nothing explains it, compare the file with its package or a backup, restore it, and find out who was logged in.</info>
    <mitre><id>T1565.001</id></mitre>
    <group>syscheck_entry_modified,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="553" level="7">
    <category>ossec</category>
    <decoded_as>syscheck_deleted</decoded_as>
    <description>The file $(file) was deleted.</description>
    <info>Means: A watched file is gone, usually through an update or an administrator's work.</info>
    <info>Check: See whether the host has alerts about packages or sudo that explain it; a scan may report a deletion hours later.</info>
    <info>Do: If nothing explains it, restore the file from its package or a backup, and find out who was logged in.</info>
    <mitre><id>T1070.004</id></mitre>
    <group>syscheck_entry_deleted,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <!-- useradd, passwd, vipw and the like. Rule 550 reports what they change in the real files. -->
  <rule id="97923" level="5">
    <if_sid>553</if_sid>
    <field name="file" type="pcre2">^/etc/(?:(?:passwd|g?shadow|group|sub[ug]id)(?:[-+]|\.(?:\d+|lock|edit))|npasswd|nshadow|\.pwd\.lock)\z</field>
    <description>The file $(file), a lock or copy made by the account tools, was deleted.</description>
    <group>syscheck_entry_deleted,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="598" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_key_added</decoded_as>
    <description>The registry key $(file) was added.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_added,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="594" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_key_modified</decoded_as>
    <description>The registry key $(file) was modified.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_modified,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="597" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_key_deleted</decoded_as>
    <description>The registry key $(file) was deleted.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_deleted,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="752" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_value_added</decoded_as>
    <description>The registry value $(value_name) in $(file) was added.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_added,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="750" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_value_modified</decoded_as>
    <description>The registry value $(value_name) in $(file) was modified.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_modified,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="751" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_value_deleted</decoded_as>
    <description>The registry value $(value_name) in $(file) was deleted.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_deleted,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

</group>
