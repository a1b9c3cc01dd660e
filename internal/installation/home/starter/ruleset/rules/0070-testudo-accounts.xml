<!--
  Product: Linux accounts
  Send: the journal or syslog
  Detects: new, changed and deleted users and groups, new administrators
-->
<group name="syslog,adduser,">

  <rule id="5901" level="8">
    <program_name>^groupadd$|^useradd$</program_name>
    <match>^new group: </match>
    <description>Group $(group) was created.</description>
    <info>Means: A group was created, usually together with a new account or by a package.</info>
    <info>Check: See whether the host has an alert about an account or a package at that time.</info>
    <info>Do: If nothing explains it, find out who was logged in then, and remove the group.</info>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="5902" level="8">
    <decoded_as>useradd</decoded_as>
    <match>^new user: </match>
    <description>User $(dstuser) was created.</description>
    <info>Means: An account was created, usually by an administrator or by a package for its service.</info>
    <info>Check: See whether a package was installed at that time, or ask the administrators; UID 0 would make it a second root.</info>
    <info>Do: If nobody expected it, lock it with 'usermod -L -e 1 USER', and find out who was logged in then.</info>
    <mitre><id>T1136.001</id></mitre>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98040" level="12">
    <if_sid>5902</if_sid>
    <field name="uid">^0$</field>
    <description>User $(dstuser) was created with the user id of root.</description>
    <info>Means: A new account has all rights of root, under a name that doesn't show it.</info>
    <info>Check: Ask the administrators whether they created it.</info>
    <info>Do: If not, remove the account, disconnect the host, and reinstall it.</info>
    <mitre><id>T1136.001</id></mitre>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="5905" level="0">
    <decoded_as>useradd</decoded_as>
    <match>^failed adding user </match>
    <description>User $(dstuser) couldn't be created.</description>
  </rule>

  <rule id="5903" level="3">
    <program_name>^userdel$|^groupdel$</program_name>
    <match>^delete user |' removed$</match>
    <description>User or group $(dstuser)$(group) was deleted.</description>
    <mitre><id>T1531</id></mitre>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="5904" level="8">
    <program_name>^usermod$|^chfn$|^chsh$</program_name>
    <match>^change user |^changed user </match>
    <description>The account $(dstuser) was changed.</description>
    <info>Means: A property of an account has changed, such as its shell, home, password or expiry.</info>
    <info>Check: Read in the log what has changed, and see whether an administrator or a package did it.</info>
    <info>Do: If nobody expected it, undo the change, lock the account, and find out who was logged in then.</info>
    <mitre><id>T1098</id></mitre>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98041" level="12">
    <if_sid>5904</if_sid>
    <regex type="pcre2">' UID from '\d+' to '0'$</regex>
    <description>$(dstuser) got the user id of root.</description>
    <info>Means: An existing account now has all rights of root, under a name that doesn't show it.</info>
    <info>Check: Ask the administrators whether they changed it.</info>
    <info>Do: If not, lock the account, disconnect the host, and reinstall it.</info>
    <mitre><id>T1098</id></mitre>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98042" level="10">
    <if_sid>5904</if_sid>
    <regex type="pcre2">' shell from '\S*/(?:nologin|false)' to '\S*sh'$</regex>
    <description>$(dstuser) had no login shell and got one.</description>
    <info>Means: An account that was meant for a service can now be used to log in.</info>
    <info>Check: Ask the administrators, and see whether it also got a password or an SSH key.</info>
    <info>Do: If nobody knows the change, undo it, and treat the host as broken into.</info>
    <mitre><id>T1098</id></mitre>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98043" level="3">
    <decoded_as>usermod</decoded_as>
    <match>^lock user </match>
    <description>The password of $(dstuser) was locked.</description>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98044" level="5">
    <decoded_as>usermod</decoded_as>
    <match>^unlock user </match>
    <description>The password of $(dstuser) was unlocked.</description>
    <mitre><id>T1098</id></mitre>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="2960" level="3">
    <program_name>^gpasswd$|^usermod$|^useradd$</program_name>
    <regex type="pcre2">^(?:add \S+|user \S+ added by \S+) to group </regex>
    <description>$(dstuser) joined the group $(group).</description>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="2961" level="8">
    <if_sid>2960</if_sid>
    <field name="group">^sudo$|^wheel$|^admin$</field>
    <description>$(dstuser) joined the administrators' group $(group).</description>
    <info>Means: An account joined a group whose members can take control of the host.</info>
    <info>Check: Ask the administrators whether one of them gave the account these rights.</info>
    <info>Do: If not, remove it with 'gpasswd -d USER GROUP', lock it, and find out who was logged in then.</info>
    <mitre><id>T1098</id></mitre>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98045" level="8">
    <if_sid>2960</if_sid>
    <field name="group">^root$|^docker$|^lxd$|^disk$|^shadow$</field>
    <description>$(dstuser) joined the privileged group $(group).</description>
    <info>Means: An account joined a group whose members can take control of the host.</info>
    <info>Check: Ask the administrators whether one of them gave the account these rights.</info>
    <info>Do: If not, remove it with 'gpasswd -d USER GROUP', lock it, and find out who was logged in then.</info>
    <mitre><id>T1098</id></mitre>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97919" level="8">
    <program_name>^gpasswd$</program_name>
    <regex type="pcre2">^members of group (?:sudo|wheel|admin|root|docker|lxd|disk|shadow) set by </regex>
    <description>The members of a privileged group were replaced.</description>
    <mitre><id>T1098</id></mitre>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98046" level="3">
    <program_name>^gpasswd$|^usermod$</program_name>
    <regex type="pcre2">^(?:delete \S+|user \S+ removed by \S+) from group </regex>
    <description>$(dstuser) left the group $(group).</description>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

</group>
