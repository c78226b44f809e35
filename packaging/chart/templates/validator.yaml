{{- define "tandem.validatorContainer" -}}
{{ include "tandem.container" .Values.image }}
env:
  {{- /* Closed even where no network plugin enforces the policy. */}}
  {{- $defaults := empty .Values.allow.rpc | ternary (dict "rpc.http" "127.0.0.1:8645" "rpc.ws" "127.0.0.1:8646") dict }}
  {{- /* Proving stays on without a job store too, so that workers added later have the earlier witnesses. */}}
  {{- include "tandem.env" (list $ .Values.validator $defaults) | nindent 2 }}
  {{- if .Values.jobStore.secret }}
  {{- include "tandem.jobStoreEnv" . | nindent 2 }}
  {{- end }}
  - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
volumeMounts:
  {{- include "tandem.homeMounts" . | nindent 2 }}
  {{- range $i, $_ := .Values.validator.nodes }}
  - {name: home-{{ $i }}, mountPath: /run/tandem/{{ $i }}, readOnly: true}
  {{- end }}
{{- end }}

{{- if .Values.validator.nodes }}
{{- $part := list $ "node" }}
# The node and its standby.  Neither has the validator key, so no number of them can make it sign twice.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
spec:
  replicas: {{ len .Values.validator.nodes }}
  {{- include "tandem.statefulSet" $part | nindent 2 }}
    spec:
      {{- include "tandem.pod" (list $ .Values.validator) | nindent 6 }}
      {{- include "tandem.spread" $part | nindent 6 }}
      terminationGracePeriodSeconds: 100
      initContainers:
        - name: prepare
          command: [bash, /etc/tandem/prepare.sh, node]
          {{- include "tandem.validatorContainer" . | nindent 10 }}
            {{- if .Values.backup.restore }}
            - {name: backups, mountPath: /backups, readOnly: true}
            {{- end }}
      containers:
        - name: node
          args: [start]
          {{- include "tandem.nodePorts" . | nindent 10 }}
          {{- /* A node that has just started does not know yet whether it is behind.  Drains ignore minReadySeconds,
                 and an initial delay would be spent while the state loads. */}}
          {{- include "tandem.probes" (list 9645 "/localz" 7) | nindent 10 }}
          resources: {{ toJson .Values.validator.resources }}
          {{- include "tandem.validatorContainer" . | nindent 10 }}
        {{- if include "tandem.hasL1" . }}
        - name: settle
          args: [settle]
          resources: {{ toJson .Values.validator.settleResources }}
          {{- include "tandem.validatorContainer" . | nindent 10 }}
        {{- end }}
      volumes:
        {{- include "tandem.homeVolumes" . | nindent 8 }}
        {{- range $i, $secret := .Values.validator.nodes }}
        - {name: home-{{ $i }}, secret: {secretName: {{ quote $secret }}, defaultMode: 288}} # 0440
        {{- end }}
        {{- if .Values.backup.restore }}
        - {name: backups, persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        {{- include "tandem.claim" .Values.validator.storage | nindent 8 }}
---
{{ include "tandem.disruptionBudget" $part }}
{{- range $i, $_ := .Values.validator.nodes }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "tandem.metadata" (list $ (printf "peers-%d" $i)) | nindent 2 }}
  annotations: {{ toJson $.Values.validator.service.annotations }}
spec:
  type: {{ $.Values.validator.service.type }}
  # A node that catches up needs its peers most.
  publishNotReadyAddresses: true
  {{- if ne $.Values.validator.service.type "ClusterIP" }}
  # The node limits and bans peers by their address.
  externalTrafficPolicy: Local
  {{- end }}
  selector:
    statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-node-{{ $i }}
  ports:
    - {name: peers, port: 30645}
{{- end }}
{{- end }}
