<!-- sshd, and its helpers sshd-session and sshd-auth. -->
<decoder name="sshd">
  <program_name>^sshd</program_name>
</decoder>

<!-- A client can choose a user name such as "x from 198.51.100.1 port 22". sshd
     cuts names at the first colon, so the real address is the first that is
     followed by "ssh2:" or by the end of the line. -->
<decoder name="sshd-unknown-user-result">
  <parent>sshd</parent>
  <prematch type="pcre2">^(?:message repeated \d+ times: \[ )?(?:Failed \S+|(?:error: )?maximum authentication attempts exceeded) for invalid user </prematch>
  <regex type="pcre2" offset="after_prematch">^(.*?) from (\S+) port (\d+)(?: ssh2: |(?: ssh2)?(?: \[preauth\])?\]?\s*$)</regex>
  <order>srcuser, srcip, srcport</order>
</decoder>

<!-- The user exists, so the first address is the real one. -->
<decoder name="sshd-result">
  <parent>sshd</parent>
  <prematch type="pcre2">^(?:message repeated \d+ times: \[ )?(?:Accepted \S+|Failed \S+|(?:error: )?maximum authentication attempts exceeded) for </prematch>
  <regex type="pcre2" offset="after_prematch">^(.+?) from (\S+) port (\d+)</regex>
  <order>dstuser, srcip, srcport</order>
  <fts>name, dstuser, location</fts>
</decoder>

<decoder name="sshd-unknown-user">
  <parent>sshd</parent>
  <prematch type="pcre2">^(?:Invalid|error: PAM: [\w ]+? for illegal) user </prematch>
  <regex type="pcre2" offset="after_prematch">^(.*) from (\S+)(?: port (\d+))?\s*$</regex>
  <order>srcuser, srcip, srcport</order>
</decoder>

<decoder name="sshd-pam-result">
  <parent>sshd</parent>
  <prematch>^error: PAM: </prematch>
  <regex type="pcre2"> for (.+) from (\S+)$</regex>
  <order>dstuser, srcip</order>
</decoder>

<decoder name="sshd-pam-summary">
  <parent>sshd</parent>
  <prematch>^PAM \d+ more </prematch>
  <regex type="pcre2"> rhost=(\S+)(?: +user=(\S+))?</regex>
  <order>srcip, dstuser</order>
</decoder>

<decoder name="sshd-user-not-allowed">
  <parent>sshd</parent>
  <prematch>^User </prematch>
  <regex type="pcre2">^User (\S+)(?: from (\S+))? not allowed</regex>
  <order>dstuser, srcip</order>
</decoder>

<decoder name="sshd-end-with-user">
  <parent>sshd</parent>
  <prematch type="pcre2">^(?:Connection (?:closed|reset) by|Disconnected from|Disconnecting) (?:authenticating |invalid )?user </prematch>
  <regex type="pcre2" offset="after_prematch">^(.*?) (\S+) port (\d+)(?:: |(?: \[preauth\])?$)</regex>
  <order>srcuser, srcip, srcport</order>
</decoder>

<decoder name="sshd-bad-version">
  <parent>sshd</parent>
  <prematch>^Bad protocol version </prematch>
  <regex type="pcre2"> from (\S+) port (\d+)$</regex>
  <order>srcip, srcport</order>
</decoder>

<decoder name="sshd-bracketed-address">
  <parent>sshd</parent>
  <prematch>^reverse mapping |^refused connect |^drop connection </prematch>
  <regex type="pcre2">[\[(]([\da-f.:]+)[\])]</regex>
  <order>srcip</order>
</decoder>

<decoder name="sshd-login-timeout">
  <parent>sshd</parent>
  <prematch>^Timeout before authentication for connection </prematch>
  <regex type="pcre2"> from (\S+) to </regex>
  <order>srcip</order>
</decoder>

<!-- Messages in which the client's address comes before any text of the client. -->
<decoder name="sshd-peer">
  <parent>sshd</parent>
  <prematch type="pcre2">^(?:error: |fatal: |banner exchange: |ssh_dispatch_run_fatal: )*(?:Connection (?:from|closed by|reset by)|Received (?:disconnect|request) from|Disconnected from|Unable to negotiate with|Timeout before authentication for|Did not receive identification string from|scanned from|ROOT LOGIN REFUSED FROM) </prematch>
  <regex type="pcre2" offset="after_prematch">^([\da-f.:]+) port (\d+)</regex>
  <order>srcip, srcport</order>
</decoder>
