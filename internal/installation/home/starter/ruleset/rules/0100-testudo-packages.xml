<!--
  Product: dpkg, yum, dnf
  Send: `dpkg.log`, `yum.log` or `dnf.rpm.log`
  Detects: installed, upgraded and removed packages
-->
<group name="syslog,dpkg,">

  <rule id="2900" level="0">
    <decoded_as>dpkg-decoder</decoded_as>
    <description>Line of dpkg's log.</description>
  </rule>

  <rule id="2901" level="3">
    <if_sid>2900</if_sid>
    <field name="dpkg_status">^install$</field>
    <description>dpkg: installing the new package $(package).</description>
  </rule>

  <rule id="2902" level="7">
    <if_sid>2900</if_sid>
    <field name="dpkg_status">^status installed$</field>
    <description>dpkg: $(package) $(version) is installed.</description>
    <info>Means: A package was installed or updated, usually by an administrator or by automatic updates.</info>
    <info>Check: See whether the time fits your updates, and whether this host needs the package.</info>
    <info>Do: If nobody expected it, find out who was logged in then, and remove the package.</info>
    <group>config_changed,pci_dss_10.2.7,nist_800_53_CM.3,tsc_CC8.1,</group>
  </rule>

  <rule id="2903" level="7">
    <if_sid>2900</if_sid>
    <field name="dpkg_status">^remove$|^purge$</field>
    <description>dpkg: removing $(package).</description>
    <info>Means: A package was removed, usually by an administrator or by an update that replaces it.</info>
    <info>Check: See whether the time fits your updates, and whether the package protected the host, as a firewall or auditd does.</info>
    <info>Do: If nobody expected it, find out who was logged in then, and install the package again.</info>
    <group>config_changed,pci_dss_10.2.7,nist_800_53_CM.3,tsc_CC8.1,</group>
  </rule>

  <!-- Every package passes through this state on its way to "installed". -->
  <rule id="2904" level="2">
    <if_sid>2900</if_sid>
    <field name="dpkg_status">^status half-configured$</field>
    <description>dpkg: configuring $(package).</description>
    <group>config_changed,</group>
  </rule>

</group>

<group name="syslog,yum,">

  <rule id="2930" level="0" noalert="1">
    <decoded_as>yum</decoded_as>
    <description>Message of yum or dnf.</description>
  </rule>

  <rule id="2932" level="7">
    <if_sid>2930</if_sid>
    <action>Installed</action>
    <description>rpm: $(package) is installed.</description>
    <info>Means: A package was installed or updated, usually by an administrator or by automatic updates.</info>
    <info>Check: See whether the time fits your updates, and whether this host needs the package.</info>
    <info>Do: If nobody expected it, find out who was logged in then, and remove the package.</info>
    <group>config_changed,pci_dss_10.2.7,nist_800_53_CM.3,tsc_CC8.1,</group>
  </rule>

  <rule id="2933" level="7">
    <if_sid>2930</if_sid>
    <action type="osmatch">^Updated$|^Upgrade$</action>
    <description>rpm: updated to $(package).</description>
    <info>Means: A package was installed or updated, usually by an administrator or by automatic updates.</info>
    <info>Check: See whether the time fits your updates, and whether this host needs the package.</info>
    <info>Do: If nobody expected it, find out who was logged in then, and remove the package.</info>
    <group>config_changed,pci_dss_10.2.7,nist_800_53_CM.3,tsc_CC8.1,</group>
  </rule>

  <rule id="2934" level="7">
    <if_sid>2930</if_sid>
    <action type="osmatch">^Erased$|^Erase$</action>
    <description>rpm: $(package) was removed.</description>
    <info>Means: A package was removed, usually by an administrator or by an update that replaces it.</info>
    <info>Check: See whether the time fits your updates, and whether the package protected the host, as a firewall or auditd does.</info>
    <info>Do: If nobody expected it, find out who was logged in then, and install the package again.</info>
    <group>config_changed,pci_dss_10.2.7,nist_800_53_CM.3,tsc_CC8.1,</group>
  </rule>

  <rule id="98070" level="7">
    <if_sid>2930</if_sid>
    <program_name>^Installed$|^Updated$|^Erased$</program_name>
    <description>rpm: $(program_name) $(package).</description>
    <info>Means: A package was installed, updated or removed, usually by an administrator or by automatic updates.</info>
    <info>Check: See whether the time fits your updates.</info>
    <info>Do: If nobody expected it, find out who was logged in then, and undo the change.</info>
    <group>config_changed,pci_dss_10.2.7,nist_800_53_CM.3,tsc_CC8.1,</group>
  </rule>

</group>

<group name="syslog,">

  <rule id="98071" level="10">
    <if_sid>2903, 2934</if_sid>
    <field name="package" type="pcre2">^(?:auditd?|apparmor|fail2ban|firewalld|ufw|rsyslog|aide)(?:$|-\d)</field>
    <description>The security package $(package) was removed.</description>
    <info>Means: A package that protects this host or keeps its logs was removed, as intruders do to stay unseen.</info>
    <info>Check: Find out who ran the package manager, and whether an upgrade or a planned change replaced the package.</info>
    <info>Do: If nobody meant to remove it, install it again, and review this host's logins and sudo commands of that day.</info>
    <mitre><id>T1562.001</id></mitre>
    <group>config_changed,pci_dss_10.2.7,nist_800_53_CM.3,tsc_CC8.1,</group>
  </rule>

</group>
