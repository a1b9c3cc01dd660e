<!--
  Product: PAM
  Send: the journal or syslog
  Detects: failed logins and sessions of any service, changed passwords, locked and expired
    accounts
  Basis: the real program
-->
<group name="pam,syslog,">

  <rule id="5500" level="0" noalert="1">
    <decoded_as>pam</decoded_as>
    <description>Message of a PAM module.</description>
  </rule>

  <rule id="5501" level="3">
    <if_sid>5500</if_sid>
    <regex type="pcre2">^(?: +|[\w .\[\]-]+\]: (?=pam_))??(?:\S+ )?session opened for user </regex>
    <description>PAM: $(service) opened a session for $(dstuser).</description>
    <mitre><id>T1078</id></mitre>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="5502" level="2">
    <if_sid>5500</if_sid>
    <regex type="pcre2">^(?: +|[\w .\[\]-]+\]: (?=pam_))?(?:\S+ )?session closed for user </regex>
    <description>PAM: $(service) closed the session of $(dstuser).</description>
  </rule>

  <rule id="5521" level="0">
    <if_sid>5501</if_sid>
    <field name="service">^cron$|^crond$|^atd$</field>
    <description>PAM: a scheduled job starts.</description>
  </rule>

  <rule id="5522" level="0">
    <if_sid>5502</if_sid>
    <field name="service">^cron$|^crond$|^atd$</field>
    <description>PAM: a scheduled job ends.</description>
  </rule>

  <rule id="97010" level="0">
    <if_sid>5501</if_sid>
    <program_name>^cron</program_name>
    <description>PAM: an old cron starts a job.</description>
  </rule>

  <!-- These sessions are no logins. sudo reports its command in a line of its own. -->
  <rule id="98010" level="2">
    <if_sid>5501</if_sid>
    <field name="service">^sudo$|^sudo-i$|^systemd-user$|^runuser$|^runuser-l$</field>
    <description>PAM: $(service) runs a program as $(dstuser).</description>
  </rule>

  <rule id="5503" level="5">
    <if_sid>5500</if_sid>
    <regex type="pcre2">^(?: +|[\w .\[\]-]+\]: (?=pam_))?(?:\S+ )?[Aa]uthentication failure;</regex>
    <description>PAM: authentication for $(service) failed.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- For an echo (see the decoders), this rule fires only if the service's own lines don't arrive. -->
  <rule id="5551" level="10" frequency="8" timeframe="180">
    <if_matched_sid>5503</if_matched_sid>
    <same_srcip />
    <description>PAM: $(srcip) keeps failing to authenticate.</description>
    <info>Means: One address has failed to log in to a service on this host many times, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and open the service only to those who need it.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="5504" level="5">
    <if_sid>5500</if_sid>
    <regex type="pcre2">^(?:\S+ )?(?:check pass; user|error retrieving information about user) </regex>
    <description>PAM: the user is unknown.</description>
    <group>invalid_login,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="5523" level="0">
    <if_sid>5504</if_sid>
    <regex type="pcre2">^(?:\S+ )?check pass; user unknown$</regex>
    <description>PAM: unknown user; the next line has the details.</description>
  </rule>

  <rule id="5555" level="3">
    <if_sid>5500</if_sid>
    <regex type="pcre2">^\S+ password changed for </regex>
    <description>PAM: the password of $(dstuser) changed.</description>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98011" level="8">
    <if_sid>5555</if_sid>
    <user>^root$</user>
    <description>PAM: the password of root changed.</description>
    <info>Means: Somebody has set a new password for root.</info>
    <info>Check: Ask the administrators whether one of them did.</info>
    <info>Do: If not, disconnect the host, because somebody else has root's rights, and look through its logins.</info>
    <mitre><id>T1098</id></mitre>
    <group>pci_dss_8.1.2,pci_dss_10.2.5,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98012" level="9">
    <if_sid>5500</if_sid>
    <regex type="pcre2">^\S+ Consecutive login failures for user </regex>
    <description>PAM: $(dstuser) is locked after failed logins.</description>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_8.1.6,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98013" level="5">
    <if_sid>5500</if_sid>
    <regex type="pcre2">^\S+ account \S+ has expired</regex>
    <description>PAM: the expired account $(dstuser) tried to log in.</description>
    <group>invalid_login,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98014" level="5">
    <if_sid>5500</if_sid>
    <regex type="pcre2">^pam_access\S+ access denied for user </regex>
    <description>PAM: access.conf refuses $(dstuser).</description>
    <group>access_denied,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="5553" level="4">
    <match>^PAM unable to dlopen</match>
    <description>PAM: a module can't be loaded.</description>
  </rule>

  <rule id="5556" level="0" noalert="1">
    <decoded_as>unix_chkpwd</decoded_as>
    <description>Message of PAM's password helper.</description>
  </rule>

  <rule id="5557" level="5">
    <if_sid>5556</if_sid>
    <match>^password check failed</match>
    <description>PAM: wrong password for $(srcuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

</group>
