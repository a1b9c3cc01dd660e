<!-- What agents and nodes report about themselves. -->
<decoder name="ossec">
  <prematch>^ossec: </prematch>
  <type>ossec</type>
</decoder>

<decoder name="ossec-agent">
  <parent>ossec</parent>
  <type>ossec</type>
  <prematch offset="after_parent">^Agent </prematch>
  <regex offset="after_prematch">^(\w+): '(\S+)'</regex>
  <order>status, extra_data</order>
</decoder>
