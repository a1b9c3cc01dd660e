<!--
  Records of cloud services, raw or wrapped by an agent's module. A raw record gets copies of the
  fields that the rules read, under the module's names, so that one rule serves both forms.

  The rules are in 0471-testudo-cloud.xml. With that number, this file would take the rules of all
  clouds with it when it gives way to a decoder of yours named "aws" or "github".
-->

<!-- The id of the role in the body of a request to Azure. The body is JSON text, which may be quoted again. -->
<var name="ASSIGNED_ROLE">(?i)"RoleDefinitionId\\*":\s*\\*"[^"]*/([\da-f-]+)\\*"</var>

<!-- AWS. The module's records. -->
<decoder name="aws">
  <refines>json</refines>
  <field name="integration">^aws$</field>
  <set name="srcip" from="aws.sourceIPAddress" />
  <set name="dstuser" from="aws.userIdentity.userName, aws.additionalEventData.UserName" />
  <set name="dstuser" from="aws.userIdentity.arn" type="pcre2">^arn:.*[:/](.+)</set>
</decoder>

<!-- Raw CloudTrail. -->
<decoder name="aws">
  <refines>json</refines>
  <field name="eventSource" type="pcre2">^[\w-]+\.\w</field>
  <field name="eventName" />
  <set name="srcip" from="sourceIPAddress" />
  <set name="dstuser" from="userIdentity.userName, additionalEventData.UserName" />
  <set name="dstuser" from="userIdentity.arn" type="pcre2">^arn:.*[:/](.+)</set>
  <set name="aws.eventName" from="eventName" />
  <set name="aws.eventSource" from="eventSource" />
  <set name="aws.sourceIPAddress" from="sourceIPAddress" />
  <set name="aws.userIdentity.type" from="userIdentity.type" />
  <set name="aws.errorCode" from="errorCode" />
  <set name="aws.errorMessage" from="errorMessage" />
  <set name="aws.requestParameters.policyArn" from="requestParameters.policyArn" />
  <set name="aws.requestParameters.groupName" from="requestParameters.groupName" />
  <set name="aws.responseElements.ConsoleLogin" from="responseElements.ConsoleLogin" />
  <set name="aws.serviceEventDetails.CredentialVerification" from="serviceEventDetails.CredentialVerification" />
  <set name="aws.serviceEventDetails.UserAuthentication" from="serviceEventDetails.UserAuthentication" />
</decoder>

<!-- CloudTrail through EventBridge. -->
<decoder name="aws">
  <refines>json</refines>
  <field name="detail.eventSource" />
  <field name="detail.eventName" />
  <set name="srcip" from="detail.sourceIPAddress" />
  <set name="dstuser" from="detail.userIdentity.userName, detail.additionalEventData.UserName" />
  <set name="dstuser" from="detail.userIdentity.arn" type="pcre2">^arn:.*[:/](.+)</set>
  <set name="aws.eventName" from="detail.eventName" />
  <set name="aws.eventSource" from="detail.eventSource" />
  <set name="aws.sourceIPAddress" from="detail.sourceIPAddress" />
  <set name="aws.userIdentity.type" from="detail.userIdentity.type" />
  <set name="aws.errorCode" from="detail.errorCode" />
  <set name="aws.errorMessage" from="detail.errorMessage" />
  <set name="aws.requestParameters.policyArn" from="detail.requestParameters.policyArn" />
  <set name="aws.requestParameters.groupName" from="detail.requestParameters.groupName" />
  <set name="aws.responseElements.ConsoleLogin" from="detail.responseElements.ConsoleLogin" />
  <set name="aws.serviceEventDetails.CredentialVerification" from="detail.serviceEventDetails.CredentialVerification" />
  <set name="aws.serviceEventDetails.UserAuthentication" from="detail.serviceEventDetails.UserAuthentication" />
</decoder>

<!-- A rule can't test for a missing errorCode, so only successful calls get aws.completedCall. -->
<decoder name="aws">
  <refines>json</refines>
  <field name="aws.eventName" />
  <field name="integration">^aws$</field>
  <field name="aws.errorCode" negate="yes" />
  <set name="aws.completedCall" from="aws.eventName" />
</decoder>

<decoder name="aws">
  <refines>json</refines>
  <field name="eventSource" />
  <field name="aws.eventName" />
  <field name="aws.errorCode" negate="yes" />
  <set name="aws.completedCall" from="aws.eventName" />
</decoder>

<decoder name="aws">
  <refines>json</refines>
  <field name="detail.eventSource" />
  <field name="aws.eventName" />
  <field name="aws.errorCode" negate="yes" />
  <set name="aws.completedCall" from="aws.eventName" />
</decoder>

<!-- GuardDuty. The module replaces a list of one port probe by its element. -->
<decoder name="aws">
  <refines>json</refines>
  <field name="aws.source">^guardduty$</field>
  <set name="srcip" from="aws.service.action.awsApiCallAction.remoteIpDetails.ipAddressV4, aws.service.action.kubernetesApiCallAction.remoteIpDetails.ipAddressV4, aws.service.action.rdsLoginAttemptAction.remoteIpDetails.ipAddressV4" />
  <set name="dstuser" from="aws.resource.accessKeyDetails.userName" />
  <set name="srcip" from="aws.service.action.portProbeAction.portProbeDetails.remoteIpDetails.ipAddressV4" />
  <set name="srcip" from="aws.service.action.portProbeAction.portProbeDetails" type="pcre2">"remoteIpDetails":(?s:.*?)"ipAddressV4":\s*"([^"]+)</set>
</decoder>

<decoder name="aws">
  <refines>json</refines>
  <field name="aws.service.action.networkConnectionAction.connectionDirection">^INBOUND$</field>
  <set name="srcip" from="aws.service.action.networkConnectionAction.remoteIpDetails.ipAddressV4" />
</decoder>

<decoder name="aws">
  <refines>json</refines>
  <field name="aws.service.action.networkConnectionAction.connectionDirection">^OUTBOUND$</field>
  <set name="dstip" from="aws.service.action.networkConnectionAction.remoteIpDetails.ipAddressV4" />
</decoder>

<!-- Microsoft 365. Failed sign-ins can have the ResultStatus "Success", and even the Operation
     "UserLoggedIn". So signInResult is the number or name of the error, or else a failed status, or else
     the operation. -->
<decoder name="office365">
  <refines>json</refines>
  <field name="integration">^office365$</field>
  <set name="srcip" from="office365.ClientIP, office365.ClientIPAddress, office365.ActorIpAddress, office365.ClientIp" />
  <set name="dstuser" from="office365.UserId" />
  <set name="office365.signInResult" from="office365.ErrorNumber, office365.ErrorCode" type="pcre2">^[1-9]\d+$</set>
  <set name="office365.signInResult" from="office365.LogonError" type="pcre2">^(?!None\z).</set>
  <set name="office365.signInResult" from="office365.ResultStatus" type="pcre2">(?i)^Failed$</set>
  <set name="office365.signInResult" from="office365.Operation" type="pcre2">^UserLog(?:gedIn|inFailed)$</set>
</decoder>

<decoder name="office365">
  <refines>json</refines>
  <field name="RecordType" />
  <field name="Operation" />
  <set name="srcip" from="ClientIP, ClientIPAddress, ActorIpAddress, ClientIp" />
  <set name="dstuser" from="UserId" />
  <set name="office365.signInResult" from="ErrorNumber, ErrorCode" type="pcre2">^[1-9]\d+$</set>
  <set name="office365.signInResult" from="LogonError" type="pcre2">^(?!None\z).</set>
  <set name="office365.signInResult" from="ResultStatus" type="pcre2">(?i)^Failed$</set>
  <set name="office365.signInResult" from="Operation" type="pcre2">^UserLog(?:gedIn|inFailed)$</set>
  <set name="office365.RecordType" from="RecordType" />
  <set name="office365.Operation" from="Operation" />
  <set name="office365.Workload" from="Workload" />
  <set name="office365.ObjectId" from="ObjectId" />
  <set name="office365.ResultStatus" from="ResultStatus" />
  <set name="office365.Parameters" from="Parameters" />
  <set name="office365.OperationProperties" from="OperationProperties" />
</decoder>

<!-- ResultStatus is optional, so an operation is completed unless the record reports a failure. -->
<decoder name="office365">
  <refines>json</refines>
  <field name="integration">^office365$</field>
  <field name="office365.ResultStatus" type="pcre2" negate="yes">(?i)^(?:fail|false)</field>
  <set name="office365.completedOperation" from="office365.Operation" />
</decoder>

<decoder name="office365">
  <refines>json</refines>
  <field name="RecordType" />
  <field name="Operation" />
  <field name="ResultStatus" type="pcre2" negate="yes">(?i)^(?:fail|false)</field>
  <set name="office365.completedOperation" from="Operation" />
</decoder>

<!-- Entra ID and Azure. Sign-ins get azure.signInCode; changes get azure.operation and azure.result. First
     the export of a diagnostic setting. -->
<decoder name="azure">
  <refines>json</refines>
  <field name="operationName" />
  <field name="category" />
  <field name="time" />
  <set name="srcip" from="properties.ipAddress, properties.initiatedBy.user.ipAddress, callerIpAddress" />
  <set name="dstuser" from="properties.userPrincipalName, properties.servicePrincipalName, properties.initiatedBy.user.userPrincipalName, properties.initiatedBy.app.displayName" />
  <set name="dstuser" from="identity.claims.http://schemas.xmlsoap.org/ws/2005/05/identity/claims/upn" />
  <set name="azure.operation" from="operationName" />
  <set name="azure.result" from="properties.result, resultType" />
  <set name="azure.assignedRole" from="properties.requestbody" type="pcre2">$ASSIGNED_ROLE</set>
</decoder>

<decoder name="azure">
  <refines>json</refines>
  <field name="operationName" type="pcre2">^Sign-in activity$</field>
  <set name="srcip" from="properties.ipAddress, callerIpAddress" />
  <set name="dstuser" from="properties.userPrincipalName, properties.servicePrincipalName" />
  <set name="azure.signInCode" from="properties.status.errorCode, resultType" />
</decoder>

<!-- The tables of Log Analytics. Its query API returns InitiatedBy as JSON text. -->
<decoder name="azure">
  <refines>json</refines>
  <field name="TimeGenerated" />
  <field name="OperationName" type="pcre2">^Sign-in activity$</field>
  <set name="srcip" from="IPAddress" />
  <set name="dstuser" from="UserPrincipalName, ServicePrincipalName" />
  <set name="azure.signInCode" from="ResultType" />
</decoder>

<decoder name="azure">
  <refines>json</refines>
  <field name="TimeGenerated" />
  <field name="Type" type="pcre2">^(?:AuditLogs|AzureActivity)$</field>
  <set name="srcip" from="InitiatedBy.user.ipAddress, CallerIpAddress" />
  <set name="srcip" from="InitiatedBy" type="pcre2">[{,]\s*"ipAddress":\s*"([^"]+)</set>
  <set name="dstuser" from="InitiatedBy.user.userPrincipalName, Caller" />
  <set name="dstuser" from="InitiatedBy" type="pcre2">[{,]\s*"userPrincipalName":\s*"([^"]+)</set>
  <set name="azure.operation" from="OperationNameValue, OperationName" />
  <set name="azure.result" from="Result, ActivityStatusValue" />
  <set name="azure.assignedRole" from="Properties.requestbody, Properties" type="pcre2">$ASSIGNED_ROLE</set>
</decoder>

<!-- Graph's signIns, directoryAudits and riskDetections, raw or from the module azure-logs. -->
<decoder name="azure">
  <refines>json</refines>
  <field name="status.errorCode" />
  <field name="createdDateTime" />
  <set name="srcip" from="ipAddress" />
  <set name="dstuser" from="userPrincipalName, servicePrincipalName" />
  <set name="azure.signInCode" from="status.errorCode" />
</decoder>

<decoder name="azure">
  <refines>json</refines>
  <field name="activityDisplayName" />
  <set name="srcip" from="initiatedBy.user.ipAddress" />
  <set name="dstuser" from="initiatedBy.user.userPrincipalName, initiatedBy.app.displayName" />
  <set name="azure.operation" from="activityDisplayName" />
  <set name="azure.result" from="result" />
</decoder>

<decoder name="azure">
  <refines>json</refines>
  <field name="riskEventType" />
  <set name="srcip" from="ipAddress" />
  <set name="dstuser" from="userPrincipalName" />
</decoder>

<!-- The same from the module ms-graph. -->
<decoder name="azure">
  <refines>json</refines>
  <field name="ms-graph.status.errorCode" />
  <field name="ms-graph.createdDateTime" />
  <set name="srcip" from="ms-graph.ipAddress" />
  <set name="dstuser" from="ms-graph.userPrincipalName, ms-graph.servicePrincipalName" />
  <set name="azure.signInCode" from="ms-graph.status.errorCode" />
</decoder>

<decoder name="azure">
  <refines>json</refines>
  <field name="ms-graph.activityDisplayName" />
  <set name="srcip" from="ms-graph.initiatedBy.user.ipAddress" />
  <set name="dstuser" from="ms-graph.initiatedBy.user.userPrincipalName, ms-graph.initiatedBy.app.displayName" />
  <set name="azure.operation" from="ms-graph.activityDisplayName" />
  <set name="azure.result" from="ms-graph.result" />
</decoder>

<decoder name="azure">
  <refines>json</refines>
  <field name="ms-graph.riskEventType" />
  <set name="srcip" from="ms-graph.ipAddress" />
  <set name="dstuser" from="ms-graph.userPrincipalName" />
</decoder>

<!-- Google Cloud Logging. Only successful calls get gcp.completedCall. -->
<decoder name="gcp">
  <refines>json</refines>
  <field name="integration">^gcp$</field>
  <set name="srcip" from="gcp.protoPayload.requestMetadata.callerIp, gcp.httpRequest.remoteIp, gcp.jsonPayload.connection.src_ip, gcp.jsonPayload.sourceIP" />
  <set name="dstuser" from="gcp.protoPayload.authenticationInfo.principalEmail" />
  <set name="gcp.call" from="gcp.protoPayload.methodName" />
</decoder>

<decoder name="gcp">
  <refines>json</refines>
  <field name="logName" />
  <field name="resource.type" />
  <set name="srcip" from="protoPayload.requestMetadata.callerIp, httpRequest.remoteIp, jsonPayload.connection.src_ip, jsonPayload.sourceIP" />
</decoder>

<decoder name="gcp">
  <refines>json</refines>
  <field name="protoPayload.methodName" />
  <set name="srcip" from="protoPayload.requestMetadata.callerIp" />
  <set name="dstuser" from="protoPayload.authenticationInfo.principalEmail" />
  <set name="gcp.call" from="protoPayload.methodName" />
  <set name="gcp.protoPayload.request.sink.disabled" from="protoPayload.request.sink.disabled" />
  <set name="gcp.protoPayload.serviceData.policyDelta.bindingDeltas" from="protoPayload.serviceData.policyDelta.bindingDeltas" />
  <set name="gcp.protoPayload.serviceData.policyDelta.auditConfigDeltas" from="protoPayload.serviceData.policyDelta.auditConfigDeltas" />
</decoder>

<decoder name="gcp">
  <refines>json</refines>
  <field name="gcp.protoPayload.methodName" />
  <field name="gcp.protoPayload.status.code" type="pcre2" negate="yes">^[1-9]</field>
  <set name="gcp.completedCall" from="gcp.call" />
</decoder>

<decoder name="gcp">
  <refines>json</refines>
  <field name="protoPayload.methodName" />
  <field name="protoPayload.status.code" type="pcre2" negate="yes">^[1-9]</field>
  <set name="gcp.completedCall" from="gcp.call" />
</decoder>

<!-- An activity of Workspace's Reports API. Its first event counts. -->
<decoder name="gcp">
  <refines>json</refines>
  <field name="id.applicationName" />
  <field name="events" />
  <set name="srcip" from="ipAddress" />
  <set name="dstuser" from="actor.email" />
  <set name="gcp.call" from="events" type="pcre2">^\[[^\[]*?"name":\s*"(\w+)"</set>
  <set name="gcp.completedCall" from="gcp.call" />
</decoder>

<!-- GitHub's audit log. Depending on the release, the JSON decoder puts a raw record's "user", whom the change concerns, into dstuser. -->
<decoder name="github">
  <refines>json</refines>
  <field name="integration">^github$</field>
  <set name="srcip" from="github.actor_ip" />
  <set name="dstuser" from="github.actor" />
</decoder>

<decoder name="github">
  <refines>json</refines>
  <field name="_document_id" />
  <field name="action" />
  <set name="srcip" from="actor_ip" />
  <set name="github.user" from="user, dstuser" />
  <set name="dstuser" from="actor" />
  <set name="github.action" from="action" />
  <set name="github.repo" from="repo" />
  <set name="github.permission" from="permission" />
  <set name="github.visibility" from="visibility" />
</decoder>
