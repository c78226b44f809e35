{{/* (list $ PART OPEN_PORTS RULES), where RULES has the sources for each other port.  The rest is closed. */}}
{{- define "tandem.networkPolicy" }}
{{- $part := slice . 0 2 }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "tandem.selector" $part | nindent 6 }}
  policyTypes: [Ingress]
  {{- $rules := list }}
  {{- range index . 2 }}{{ $rules = append $rules (dict "ports" (list (dict "port" .))) }}{{ end }}
  {{- range $port, $from := index . 3 }}
    {{- /* A rule with no sources would admit all. */}}
    {{- if $from }}{{ $rules = append $rules (dict "ports" (list (dict "port" (int $port))) "from" $from) }}{{ end }}
  {{- end }}
  ingress: {{ toJson $rules }}
{{- end }}

{{- $v := .Values }}
{{- $own := dict }}
{{- range list "node" "worker" "fleet" }}
  {{- $_ := set $own . (dict "podSelector" (dict "matchLabels" (include "tandem.selector" (list $ .) | fromYaml))) }}
{{- end }}
{{- $ops := $v.allow.ops }}

{{- if $v.validator.nodes }}
{{- include "tandem.networkPolicy" (list $ "node" (list 30645) (dict "8645" $v.allow.rpc "8646" $v.allow.rpc "9645" $ops)) }}
{{- include "tandem.networkPolicy" (list $ "signer" list (dict "30646" (list $own.node))) }}
{{- end }}
{{- if $v.follower.replicas }}
{{- include "tandem.networkPolicy" (list $ "follower" (list 30645 8645 8646) (dict "9645" $ops)) }}
{{- end }}
{{- if $v.workers.replicas }}
{{- include "tandem.networkPolicy" (list $ "worker" list (dict "9647" $ops)) }}
{{- include "tandem.networkPolicy" (list $ "fleet" list (dict "9645" $ops)) }}
{{- end }}
{{- if and $v.jobStore.secret (not $v.jobStore.address) }}
{{- $clients := concat (list $own.node $own.worker $own.fleet) ($v.allow.jobStore | default list) }}
{{- include "tandem.networkPolicy" (list $ "jobs" list (dict "5432" $clients)) }}
{{- end }}
