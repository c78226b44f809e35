{{- define "tandem.followerContainer" -}}
{{ include "tandem.container" .Values.image }}
env:
  {{- $service := printf "%s-rpc" .Release.Name }}
  {{- $long := printf "%s.%s" $service .Release.Namespace }}
  {{- $hosts := concat (list $service $long (print $long ".svc") (print $long ".svc.cluster.local")) .Values.follower.hosts }}
  {{- include "tandem.env" (list $ .Values.follower (dict "node.role" "follower" "prover.mode" "off" "rpc.allowed_hosts" $hosts)) | nindent 2 }}
  {{- with .Values.follower.l1Secret }}
  - name: TANDEM_L1_ENDPOINTS
    valueFrom:
      secretKeyRef: {name: {{ quote . }}, key: endpoints}
  - name: TANDEM_L1_BEACON
    valueFrom:
      secretKeyRef: {name: {{ quote . }}, key: beacon, optional: true}
  {{- end }}
  - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
volumeMounts:
  {{- include "tandem.homeMounts" . | nindent 2 }}
{{- end }}

{{- if .Values.follower.replicas }}
{{- $part := list $ "follower" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
spec:
  replicas: {{ .Values.follower.replicas }}
  {{- include "tandem.statefulSet" $part | nindent 2 }}
    spec:
      {{- include "tandem.pod" (list $ .Values.follower) | nindent 6 }}
      {{- include "tandem.spread" $part | nindent 6 }}
      terminationGracePeriodSeconds: 100
      initContainers:
        - name: prepare
          command: [bash, /etc/tandem/prepare.sh, follower]
          {{- include "tandem.followerContainer" . | nindent 10 }}
            {{- if .Values.backup.restore }}
            - {name: backups, mountPath: /backups, readOnly: true}
            {{- end }}
      containers:
        - name: node
          args: [start]
          {{- include "tandem.nodePorts" . | nindent 10 }}
          {{- /* Users must not get a stale head. */}}
          {{- include "tandem.probes" (list 9645 "/readyz" 1) | nindent 10 }}
          resources: {{ toJson .Values.follower.resources }}
          {{- include "tandem.followerContainer" . | nindent 10 }}
      volumes:
        {{- include "tandem.homeVolumes" . | nindent 8 }}
        {{- if .Values.backup.restore }}
        - {name: backups, persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        {{- include "tandem.claim" .Values.follower.storage | nindent 8 }}
---
{{ include "tandem.disruptionBudget" $part }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "tandem.metadata" (list $ "rpc") | nindent 2 }}
  annotations: {{ toJson .Values.follower.service.annotations }}
spec:
  type: {{ .Values.follower.service.type }}
  # A filter lives in one node.
  sessionAffinity: ClientIP
  selector:
    {{- include "tandem.selector" $part | nindent 4 }}
  ports:
    - {name: http, port: 8645}
    - {name: ws, port: 8646}
{{- end }}
