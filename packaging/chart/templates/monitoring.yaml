{{- if .Values.monitoring.enabled }}
{{- $nodes := or .Values.validator.nodes .Values.follower.replicas }}
{{- /* TandemNodeDown takes every target of a job with "tandem" in its name for a node. */}}
{{- $jobs := dict }}
{{- if $nodes }}{{ $_ := set $jobs "tandem" (list "node" "follower") }}{{ end }}
{{- if .Values.workers.replicas }}{{ $_ := set $jobs "provers" (list "worker" "fleet") }}{{ end }}
{{- range $job, $components := $jobs }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "tandem.metadata" (list $ $job) | nindent 2 }}
    {{- with $.Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: tandem, app.kubernetes.io/instance: {{ quote $.Release.Name }}}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: {{ toJson $components }}}
  podTargetLabels: [app.kubernetes.io/instance]
  podMetricsEndpoints:
    - port: ops
      interval: 15s
      relabelings:
        - {targetLabel: job, replacement: {{ $job }}}
        # A pod's address changes at each start, and the rules would miss the old target for a day.
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name], separator: /}
{{- end }}
---
{{- $groups := list }}
{{- if $nodes }}{{ $groups = (.Files.Get "rules/alerts.yml" | fromYaml).groups }}{{ end }}
{{- if .Values.workers.replicas }}{{ $groups = concat $groups (.Files.Get "rules/alerts-fleet.yml" | fromYaml).groups }}{{ end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "tandem.metadata" (list $ "alerts") | nindent 2 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
