<!--
  Product: sudo, su
  Send: the journal or syslog
  Detects: commands and shells as another user, their first use, wrong passwords, forbidden
    commands
-->
<group name="syslog,sudo,">

  <rule id="5400" level="0" noalert="1">
    <decoded_as>sudo</decoded_as>
    <description>Message of sudo.</description>
  </rule>

  <rule id="5402" level="3">
    <if_sid>5400</if_sid>
    <regex type="pcre2">^ *\S+ : [A-Z]+=</regex>
    <user>^root$</user>
    <description>sudo: $(srcuser) ran a command as root.</description>
    <mitre><id>T1548.003</id></mitre>
    <group>pci_dss_10.2.2,nist_800_53_AC.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="5407" level="3">
    <if_sid>5400</if_sid>
    <regex type="pcre2">^ *\S+ : [A-Z]+=</regex>
    <description>sudo: $(srcuser) ran a command as $(dstuser).</description>
    <mitre><id>T1548.003</id></mitre>
    <group>pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="5403" level="4">
    <if_sid>5400</if_sid>
    <regex type="pcre2">^ *\S+ : [A-Z]+=</regex>
    <if_fts />
    <description>sudo: first command of $(srcuser) on this host.</description>
    <mitre><id>T1548.003</id></mitre>
    <group>pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97918" level="8">
    <if_sid>5402, 5403, 5407</if_sid>
    <regex type="pcre2"> ; ENV=(?:[^;]* )?LD_(?:PRELOAD|AUDIT)=</regex>
    <description>sudo: $(srcuser) forced a library into a command of $(dstuser).</description>
    <mitre><id>T1574.006</id></mitre>
    <group>pci_dss_10.2.2,nist_800_53_AC.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="5401" level="5">
    <if_sid>5400</if_sid>
    <field name="reason">^\d+ incorrect password attempt</field>
    <description>sudo: $(srcuser) gave a wrong password.</description>
    <mitre><id>T1548.003</id></mitre>
    <group>pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="5404" level="10">
    <if_sid>5401</if_sid>
    <field name="reason" type="pcre2">^(?:[3-9]|\d\d+) </field>
    <description>sudo: $(srcuser) gave three or more wrong passwords.</description>
    <info>Means: Somebody who is logged in tried to become root without knowing the account's password.</info>
    <info>Check: Ask the account's owner whether they mistyped it.</info>
    <info>Do: If not, end the account's sessions, and replace its password and SSH keys.</info>
    <mitre><id>T1548.003</id></mitre>
    <group>pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="5405" level="5">
    <if_sid>5400</if_sid>
    <field name="reason">^user NOT in sudoers|^user NOT authorized</field>
    <description>sudo: $(srcuser) may not use sudo.</description>
    <mitre><id>T1548.003</id></mitre>
    <group>pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="5406" level="5">
    <if_sid>5400</if_sid>
    <field name="reason">^command not allowed</field>
    <description>sudo: $(srcuser) may not run this command.</description>
    <mitre><id>T1548.003</id></mitre>
    <group>pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98030" level="4">
    <if_sid>5400</if_sid>
    <field name="reason">\S</field>
    <description>sudo: refused for $(srcuser): $(reason).</description>
    <group>pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98031" level="10">
    <if_sid>5401, 5405, 5406, 98030</if_sid>
    <regex type="pcre2">^ *(?:www-data|apache|nginx|wwwrun|tomcat) : </regex>
    <description>sudo: the web server's account $(srcuser) tried to gain privileges.</description>
    <info>Means: The web server's account tried to use sudo, so somebody probably runs commands through a website.</info>
    <info>Check: Look in the web server's log for the requests of that second, and for new files in its directories.</info>
    <info>Do: If no application explains it, take the site offline, remove the planted files, and update it.</info>
    <mitre><id>T1548.003</id></mitre>
    <group>pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

</group>

<group name="syslog,su,">

  <rule id="5300" level="0" noalert="1">
    <decoded_as>su</decoded_as>
    <description>Message of su.</description>
  </rule>

  <rule id="5301" level="5">
    <if_sid>5300</if_sid>
    <match>^FAILED SU (to |^- |^BAD SU </match>
    <description>su: $(srcuser) failed to become $(dstuser).</description>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="5302" level="6">
    <if_sid>5301</if_sid>
    <user>^root$</user>
    <description>su: $(srcuser) failed to become root.</description>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- shadow writes this beside the line of rule 5301. -->
  <rule id="97012" level="5">
    <if_sid>5300</if_sid>
    <regex type="pcre2">^FAILED su for </regex>
    <description>su: $(srcuser) was refused as $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="5303" level="3">
    <if_sid>5300</if_sid>
    <regex type="pcre2">^\(to |^\+ |^\S+ to \S+ on </regex>
    <user>^root$</user>
    <description>su: $(srcuser) became root.</description>
    <mitre><id>T1078.003</id></mitre>
    <group>authentication_success,pci_dss_10.2.2,nist_800_53_AC.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="5304" level="3">
    <if_sid>5300</if_sid>
    <regex type="pcre2">^\(to |^\+ |^\S+ to \S+ on </regex>
    <description>su: $(srcuser) became $(dstuser).</description>
    <mitre><id>T1078.003</id></mitre>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="5305" level="4">
    <if_sid>5303, 5304</if_sid>
    <if_fts />
    <description>su: first use by $(srcuser) on this host.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

</group>
