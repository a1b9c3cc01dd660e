<!--
  The log of the Docker daemon. The decoder "json" reads the events of the
  agent's docker-listener.
-->
<decoder name="docker">
  <program_name>^dockerd$|^docker$</program_name>
</decoder>

<decoder name="docker">
  <prematch type="pcre2">^time="[^"]+" level=\w+ msg=</prematch>
</decoder>

<decoder name="docker-fields">
  <parent>docker</parent>
  <regex type="pcre2">^time="[^"]+" level=(\w+) msg="?((?:[^"\\]|\\.)*)</regex>
  <order>docker.level, docker.message</order>
</decoder>
