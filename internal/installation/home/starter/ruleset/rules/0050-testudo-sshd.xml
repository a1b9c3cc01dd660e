<!--
  Product: OpenSSH
  Send: the journal, syslog, or the output of `sshd -e`
  Detects: failed and good logins, unknown and forbidden users, revoked keys, scanners, refused
    port forwarding
  Basis: the real program
-->
<!-- The OpenSSH server. A client chooses parts of many messages, so every
     pattern starts at the beginning of the message. -->
<!-- START is the rest of an unusual header: further blanks, "HOST sshd[PID]: " without a time,
     Metalog's "[sshd] ", Cygwin's "PID 7: ", or the time stamp of s6 or Windows.
     "message repeated" stays in the log for your rules that match these words. -->
<var name="START">^(?: +|(?:[\w.-]+ )?sshd[\w\[\]-]*: |\[sshd[a-z-]*\] |PID \d+: |(?:\d+ )?[\d-]{10} [\d:.]{12,18} +|message repeated \d+ times: \[ )??</var>
<var name="NO_GUESS">(?:Failed none |Failed publickey |Failed gssapi|(?:error: )?PAM: )</var>

<group name="syslog,sshd,">

  <rule id="5700" level="0" noalert="1">
    <decoded_as>sshd</decoded_as>
    <description>Message of the SSH server.</description>
  </rule>

  <rule id="5715" level="3">
    <if_sid>5700</if_sid>
    <regex type="pcre2">$START</regex>
    <regex type="pcre2">Accepted \S+ for </regex>
    <description>SSH: $(dstuser) logged in.</description>
    <mitre><id>T1078</id><id>T1021.004</id></mitre>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="5710" level="5">
    <if_sid>5700</if_sid>
    <regex type="pcre2">$START</regex>
    <regex type="pcre2">(?:Invalid|Illegal|(?:Failed \S+|(?:error: )?PAM: [\w ]+?) for (?:invalid|illegal)) user </regex>
    <description>SSH: login with an unknown user name.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,invalid_login,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- "Invalid user" has counted the connection, and "Failed keyboard-interactive" counts the
       password. -->
  <rule id="97001" level="5">
    <if_sid>5710</if_sid>
    <regex type="pcre2">$START</regex>
    <regex type="pcre2">$NO_GUESS</regex>
    <description>SSH: a further refusal of an unknown user.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,invalid_login,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- The rules that count failures have no "ignore" time: it would hide a second
       attacker, on any agent, behind the first. -->
  <rule id="5712" level="10" frequency="8" timeframe="120">
    <if_matched_sid>5710</if_matched_sid>
    <regex type="pcre2" negate="yes">$START</regex>
    <regex type="pcre2" negate="yes">$NO_GUESS</regex>
    <same_srcip />
    <description>SSH: brute-force attack from $(srcip) with unknown user names.</description>
    <info>Means: One address tries user names over SSH that don't exist here, as programs do that guess logins.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and let SSH accept only keys.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,sshd_guessing,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="5716" level="5">
    <if_sid>5700</if_sid>
    <regex type="pcre2">$START</regex>
    <regex type="pcre2">(?:Failed (?!publickey |none |gssapi)\S+ for |(?:error: )?PAM: [\w ]+ for .+ from )</regex>
    <description>SSH: authentication of $(dstuser) failed.</description>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- A client offers its keys one after another. Rule 98022 counts connections in which none
       fits. -->
  <rule id="97000" level="2">
    <if_sid>5700</if_sid>
    <regex type="pcre2">$START</regex>
    <regex type="pcre2">Failed (?:publickey|none|gssapi\S*) for </regex>
    <description>SSH: an offered key or method doesn't fit $(dstuser).</description>
  </rule>

  <rule id="5760" level="5">
    <if_sid>5716</if_sid>
    <regex type="pcre2">$START</regex>
    <regex type="pcre2">Failed (?:password|keyboard-interactive(?!/pam))</regex>
    <description>SSH: login failed.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- This line follows "PAM: Authentication failure", but only for some attempts. -->
  <rule id="97002" level="5">
    <if_sid>5716</if_sid>
    <regex type="pcre2">$START</regex>
    <regex type="pcre2">Failed keyboard-interactive/pam </regex>
    <description>SSH: PAM refused $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="5720" level="10" frequency="8" timeframe="360">
    <if_matched_sid>5716</if_matched_sid>
    <same_srcip />
    <description>SSH: $(srcip) keeps failing to authenticate.</description>
    <info>Means: One address keeps failing to log in over SSH, because it guesses or has an outdated password or key.</info>
    <info>Check: See whether the address is one of yours, and whether it has logged in since.</info>
    <info>Do: If it is yours, correct its password or key; otherwise block it, and change the password of any account that it got into.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,sshd_guessing,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="5763" level="10" frequency="8" timeframe="120">
    <if_matched_sid>5760</if_matched_sid>
    <same_srcip />
    <description>SSH: brute-force attack from $(srcip).</description>
    <info>Means: One address has sent many wrong passwords over SSH in a short time, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and let SSH accept only keys.</info>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failures,sshd_guessing,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- A client with more keys than MaxAuthTries causes this too. -->
  <rule id="5758" level="5">
    <if_sid>5700</if_sid>
    <regex type="pcre2">$START</regex>
    <regex type="pcre2">(?:(?:error: )?maximum authentication attempts exceeded|Disconnecting: Too many authentication failures)</regex>
    <description>SSH: a client used all attempts of one connection.</description>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="5718" level="5">
    <if_sid>5700</if_sid>
    <regex type="pcre2">$START</regex>
    <regex type="pcre2">User .+ not allowed because </regex>
    <description>SSH: $(dstuser) isn't allowed to log in.</description>
    <group>authentication_failed,authentication_echo,invalid_login,sshd_not_allowed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- A count starts again at a counted alert of its own level. So this rule and 98022 stay
       silent while the rules above report the same attack. -->
  <rule id="5719" level="10" frequency="10" timeframe="120">
    <if_sid>5718</if_sid>
    <if_matched_group>sshd_not_allowed|sshd_guessing</if_matched_group>
    <same_location/>
    <same_field>testudo.host</same_field>
    <description>SSH: many logins of users who aren't allowed.</description>
    <info>Means: SSH has refused many logins to accounts that its settings don't allow.</info>
    <info>Check: Read the earlier logs to see whether the attempts come from strangers or from a job of your own.</info>
    <info>Do: Correct your own job, or else let the firewall admit SSH only from your networks.</info>
    <mitre><id>T1110</id></mitre>
    <group>invalid_login,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="5755" level="3">
    <if_sid>5700</if_sid>
    <match>^Authentication refused: bad ownership or modes</match>
    <description>SSH: a key file is ignored because others can write to it.</description>
    <group>authentication_failed,authentication_echo,</group>
  </rule>

  <rule id="98020" level="8">
    <if_sid>5700</if_sid>
    <regex type="pcre2">^error: Authentication key .+ revoked by file </regex>
    <description>SSH: a client offered a revoked key.</description>
    <mitre><id>T1078</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="5721" level="0">
    <if_sid>5700</if_sid>
    <match>^Received disconnect from |^error: Received disconnect from </match>
    <description>SSH: the client disconnected.</description>
  </rule>

  <rule id="5722" level="0">
    <if_sid>5700</if_sid>
    <match>^Connection closed by </match>
    <description>SSH: the client closed the connection.</description>
  </rule>

  <rule id="5761" level="0">
    <if_sid>5700</if_sid>
    <match>^Disconnected from |^Disconnecting authenticating |^Disconnecting invalid |^Disconnecting illegal </match>
    <description>SSH: the session ended.</description>
  </rule>

  <!-- At the default log level, this line is the only trace of a failed login at a
       server that accepts only keys. -->
  <rule id="98021" level="2">
    <if_sid>5722</if_sid>
    <match>^Connection closed by authenticating </match>
    <description>SSH: $(srcip) gave up logging in as $(srcuser).</description>
    <group>sshd_gave_up,</group>
  </rule>

  <rule id="97003" level="2">
    <if_sid>5761</if_sid>
    <regex type="pcre2">^Disconnected from authenticating </regex>
    <description>SSH: $(srcip) disconnected before logging in as $(srcuser).</description>
    <group>sshd_gave_up,</group>
  </rule>

  <rule id="97004" level="5">
    <if_sid>5761</if_sid>
    <regex type="pcre2">^Disconnecting .* port \d+: Too many authentication failures</regex>
    <description>SSH: $(srcip) was disconnected after too many attempts.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,sshd_gave_up,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98022" level="10" frequency="12" timeframe="120">
    <if_sid>98021, 97003, 97004</if_sid>
    <if_matched_group>sshd_gave_up|sshd_guessing</if_matched_group>
    <same_srcip />
    <description>SSH: $(srcip) keeps connecting without valid credentials.</description>
    <info>Means: One address keeps opening SSH connections and leaves without logging in, as when it tries keys or accounts.</info>
    <info>Check: See whether the address is your own monitoring or a job with an outdated key, and whether it has logged in since.</info>
    <info>Do: If you don't know the address, block it, and let the firewall admit SSH only from your networks.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="5762" level="2">
    <if_sid>5700</if_sid>
    <match>^Connection reset by </match>
    <description>SSH: $(srcip) reset the connection.</description>
  </rule>

  <rule id="5740" level="2">
    <if_sid>5700</if_sid>
    <regex type="pcre2">^(?:error: )?kex_exchange_identification: read: Connection reset</regex>
    <description>SSH: the connection broke during the handshake.</description>
  </rule>

  <rule id="5701" level="6">
    <if_sid>5700</if_sid>
    <regex type="pcre2">^Bad protocol version identification |^banner exchange: Connection from \S+ port \d+: invalid format</regex>
    <description>SSH: $(srcip) speaks another protocol, as scanners do.</description>
    <mitre><id>T1595</id></mitre>
    <group>recon,</group>
  </rule>

  <!-- The health checks of load balancers look the same, hence the low level. -->
  <rule id="5706" level="2">
    <if_sid>5700</if_sid>
    <regex type="pcre2">^Did not receive identification string|^(?:error: )?kex_exchange_identification: Connection closed</regex>
    <description>SSH: a client connected and sent nothing.</description>
    <group>recon,</group>
  </rule>

  <rule id="5731" level="6">
    <if_sid>5700</if_sid>
    <match>^scanned from </match>
    <description>SSH: $(srcip) runs a version scanner.</description>
    <mitre><id>T1595</id></mitre>
    <group>recon,</group>
  </rule>

  <rule id="5702" level="4">
    <if_sid>5700</if_sid>
    <match>^reverse mapping checking </match>
    <description>SSH: the DNS name of $(srcip) doesn't resolve.</description>
    <group>obeys_trust,</group>
  </rule>

  <rule id="5703" level="6" frequency="6" timeframe="360">
    <if_matched_sid>5702</if_matched_sid>
    <same_srcip />
    <description>SSH: many connections from $(srcip), whose DNS name doesn't resolve.</description>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,obeys_trust,</group>
  </rule>

  <rule id="5704" level="4">
    <if_sid>5700</if_sid>
    <match>^fatal: Timeout before authentication|^Timeout before authentication</match>
    <description>SSH: $(srcip) didn't log in within LoginGraceTime.</description>
    <group>obeys_trust,</group>
  </rule>

  <rule id="5705" level="10" frequency="6" timeframe="360">
    <if_matched_sid>5704</if_matched_sid>
    <same_location/>
    <same_field>testudo.host</same_field>
    <description>SSH: many connections wait out LoginGraceTime.</description>
    <info>Means: Many SSH connections stayed open without a login, which can lock others out or be an attack on a flaw in OpenSSH.</info>
    <info>Check: See which addresses connect, and whether 'testudo vulnerabilities show CVE-2024-6387' names this host.</info>
    <info>Do: Upgrade OpenSSH, and block the addresses that you don't know.</info>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,obeys_trust,</group>
  </rule>

  <rule id="5748" level="6">
    <if_sid>5700</if_sid>
    <match>^Corrupted MAC on input</match>
    <description>SSH: a packet failed its integrity check.</description>
  </rule>

  <rule id="5749" level="4">
    <if_sid>5700</if_sid>
    <match>^Bad packet length </match>
    <description>SSH: a packet has an impossible length.</description>
  </rule>

  <rule id="5750" level="0">
    <if_sid>5700</if_sid>
    <match>^Unable to negotiate with |^fatal: Unable to negotiate with </match>
    <description>SSH: client and server have no algorithm in common.</description>
  </rule>

  <rule id="5752" level="2">
    <if_sid>5750</if_sid>
    <match>: no matching key exchange method found</match>
    <description>SSH: no key exchange in common with $(srcip).</description>
  </rule>

  <rule id="5753" level="2">
    <if_sid>5750</if_sid>
    <match>: no matching cipher found</match>
    <description>SSH: no cipher in common with $(srcip).</description>
  </rule>

  <rule id="5759" level="2">
    <if_sid>5750</if_sid>
    <match>: no matching MAC found</match>
    <description>SSH: no MAC in common with $(srcip).</description>
  </rule>

  <rule id="98023" level="8">
    <if_sid>5700</if_sid>
    <match>^error: beginning MaxStartups throttling</match>
    <description>SSH: too many pending logins; the server drops new connections.</description>
    <mitre><id>T1499</id></mitre>
    <group>service_availability,</group>
  </rule>

  <rule id="98024" level="4">
    <if_sid>5700</if_sid>
    <regex type="pcre2">^drop connection #\d+ from \S+ on \S+ penalty</regex>
    <description>SSH: the server blocks $(srcip) for its earlier behaviour.</description>
    <group>access_denied,obeys_trust,</group>
  </rule>

  <rule id="98025" level="5">
    <if_sid>5700</if_sid>
    <regex type="pcre2">^refused \w+ port forward: |^Received request .+ but the request was denied</regex>
    <description>SSH: the server refused to forward a port.</description>
    <mitre><id>T1572</id></mitre>
    <group>access_denied,</group>
  </rule>

  <rule id="5737" level="5">
    <if_sid>5700</if_sid>
    <match>^fatal: Cannot bind any address</match>
    <description>SSH: the server can't open its port.</description>
    <group>service_availability,</group>
  </rule>

</group>
