{{/* Most of these take (list $ PART), where PART is also the end of the objects' names. */}}

{{- define "tandem.selector" -}}
app.kubernetes.io/name: tandem
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "tandem.metadata" -}}
name: {{ (first .).Release.Name }}-{{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "tandem.selector" . | nindent 2 }}
{{- end }}

{{/* (list $ VALUES): what every pod has, placed as that part's values say. */}}
{{- define "tandem.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
# Process 1 would ignore a SIGTERM that comes before its handler.
shareProcessNamespace: true
securityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
imagePullSecrets: {{ toJson (first .).Values.imagePullSecrets }}
nodeSelector: {{ toJson (last .).nodeSelector }}
tolerations: {{ toJson (last .).tolerations }}
{{- end }}

{{/* Takes the image. */}}
{{- define "tandem.container" -}}
image: {{ quote . }}
# The pod's status then has the error of a container that ends.
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Options as JSON with dotted names, whether they were written so or, as by --set, nested. */}}
{{- define "tandem.options" -}}
{{- $flat := dict }}
{{- range $name, $value := . }}
  {{- if kindIs "map" $value }}
    {{- range $key, $inner := $value }}{{ $_ := set $flat (printf "%s.%s" $name $key) $inner }}{{ end }}
  {{- else }}{{ $_ := set $flat $name $value }}{{ end }}
{{- end }}
{{- toJson $flat }}
{{- end }}

{{/* (list $ VALUES DEFAULTS): the variables of a process of Tandem. */}}
{{- define "tandem.env" -}}
{{- $options := index . 2 }}
{{- range list (first .).Values.options (index . 1).options }}
  {{- range $name, $value := include "tandem.options" . | fromJson }}
    {{- if not (kindIs "invalid" $value) }}{{ $_ := set $options $name $value }}{{ end }}
  {{- end }}
{{- end }}
{{- /* YAML reads a bare `off` as false. */}}
{{- if eq (get $options "prover.mode" | toString) "false" }}{{ $_ := set $options "prover.mode" "off" }}{{ end -}}
- {name: CREDENTIALS_DIRECTORY, value: /run/tandem}
{{- range $name, $value := $options }}
- name: TANDEM_{{ $name | replace "." "_" | upper }}
  {{- /* toJson prints a large number without an exponent. */}}
  value: {{ (kindIs "slice" $value | ternary (join "," $value) (kindIs "string" $value | ternary $value (toJson $value))) | quote }}
{{- end }}
{{- end }}

{{- define "tandem.jobStoreEnv" -}}
- name: TANDEM_PROVER_QUEUE
  value: {{ .Values.jobStore.address | default (printf "postgresql://tandem@%s-jobs/postgres" .Release.Name) | quote }}
- name: PGPASSWORD
  valueFrom:
    secretKeyRef: {name: {{ quote .Values.jobStore.secret }}, key: password}
{{- end }}

{{/* Without a byte order mark, which Tandem skips and fromJson does not. */}}
{{- define "tandem.genesis" }}{{ trimPrefix "\ufeff" .Values.genesis }}{{ end }}

{{- define "tandem.hasL1" -}}
{{ if dig "l1" "contract" "" (include "tandem.genesis" . | fromJson) | trimPrefix "0x" | trimAll "0" }}true{{ end }}
{{- end }}

{{/* Of a pod with a home.  The rest of it is in prepare.sh. */}}
{{- define "tandem.homeMounts" -}}
- {name: data, mountPath: /var/lib/tandem}
- {name: files, mountPath: /etc/tandem, readOnly: true}
- {name: tmp, mountPath: /tmp}
{{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}

{{- define "tandem.homeVolumes" -}}
- {name: files, configMap: {name: {{ .Release.Name }}-files}}
- {name: tmp, emptyDir: {}}
{{- with .Values.extraVolumes }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}

{{/* Takes a part's `storage`. */}}
{{- define "tandem.claim" -}}
accessModes: [{{ .accessMode | default "ReadWriteOnce" }}]
resources:
  requests: {storage: {{ .size }}}
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* (list PORT READINESS PASSES).  Readiness is a command, whose output, unlike a page, reaches the pod's events. */}}
{{- define "tandem.probes" -}}
# A node loads its whole state before it listens.
startupProbe:
  httpGet: {path: /livez, port: {{ first . }}}
  periodSeconds: 2
  failureThreshold: 1800
livenessProbe:
  httpGet: {path: /livez, port: {{ first . }}}
  timeoutSeconds: 10
  periodSeconds: 20
  failureThreshold: 6
readinessProbe:
  exec:
    command: [bash, /etc/tandem/probe.sh, "{{ first . }}", {{ index . 1 }}]
  timeoutSeconds: 5
  periodSeconds: 5
  successThreshold: {{ last . }}
{{- end }}

{{- define "tandem.nodePorts" -}}
ports:
  - {name: peers, containerPort: 30645}
  - {name: http, containerPort: 8645}
  - {name: ws, containerPort: 8646}
  - {name: ops, containerPort: 9645}
{{- end }}

{{/* Two nodes of a part prefer different machines, and a drain takes one at a time. */}}
{{- define "tandem.spread" -}}
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- include "tandem.selector" . | nindent 14 }}
{{- end }}

{{- define "tandem.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "tandem.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "tandem.selector" . | nindent 6 }}
{{- end }}

{{/* The head of a StatefulSet of nodes, up to its pods' labels. */}}
{{- define "tandem.statefulSet" -}}
serviceName: {{ (first .).Release.Name }}-{{ last . }}
# No pod waits for another one to start.  Updates still go one at a time.
podManagementPolicy: Parallel
selector:
  matchLabels:
    {{- include "tandem.selector" . | nindent 4 }}
template:
  metadata:
    labels:
      {{- include "tandem.selector" . | nindent 6 }}
    annotations:
      checksum/genesis: {{ sha256sum (first .).Values.genesis | quote }}
{{- end }}
