<!-- OpenSSH. -->
<decoder name="sshd">
  <program_name>^sshd</program_name>
</decoder>

<decoder name="sshd-failed-unknown">
  <parent>sshd</parent>
  <prematch>^Failed \S+ for invalid user </prematch>
  <regex offset="after_prematch">^(\S*) from (\S+) port (\d+)</regex>
  <order>srcuser, srcip, srcport</order>
</decoder>

<decoder name="sshd-failed">
  <parent>sshd</parent>
  <prematch>^Failed \S+ for </prematch>
  <regex offset="after_prematch">^(\S+) from (\S+) port (\d+)</regex>
  <order>dstuser, srcip, srcport</order>
</decoder>

<decoder name="sshd-accepted">
  <parent>sshd</parent>
  <prematch>^Accepted \S+ for </prematch>
  <regex offset="after_prematch">^(\S+) from (\S+) port (\d+)</regex>
  <order>dstuser, srcip, srcport</order>
</decoder>
