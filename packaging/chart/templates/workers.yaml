{{- if .Values.workers.replicas }}
{{- $part := list $ "worker" }}
{{- $workers := .Values.workers }}
{{- $scales := gt (int $workers.maxReplicas) (int $workers.replicas) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
spec:
  {{- if not $scales }}
  replicas: {{ $workers.replicas }}
  {{- end }}
  # A new pod may need the old one's card.
  strategy:
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  selector:
    matchLabels:
      {{- include "tandem.selector" $part | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "tandem.selector" $part | nindent 8 }}
    spec:
      {{- include "tandem.pod" (list $ $workers) | nindent 6 }}
      # A worker returns its jobs at once, unless the job store hangs, for which it waits a minute.
      terminationGracePeriodSeconds: 90
      containers:
        - name: worker
          {{- include "tandem.container" .Values.image | nindent 10 }}
          args: [prover, work, --listen, "0.0.0.0:9647"]
          {{- $resources := deepCopy $workers.resources }}
          {{- $defaults := dict "prover.mode" "cpu" }}
          {{- if $workers.gpus }}
            {{- /* Without its card it exits, where "auto" would prove on the CPU. */}}
            {{- $defaults = dict "prover.mode" "cuda" "prover.devices" (until (int $workers.gpus)) }}
            {{- $resources = mergeOverwrite $resources (dict "limits" (dict "nvidia.com/gpu" $workers.gpus)) }}
          {{- end }}
          env:
            {{- include "tandem.env" (list $ $workers $defaults) | nindent 12 }}
            {{- include "tandem.jobStoreEnv" . | nindent 12 }}
            - {name: NVIDIA_DRIVER_CAPABILITIES, value: "compute,utility"}
          ports:
            - {name: ops, containerPort: 9647}
          {{- include "tandem.probes" (list 9647 "/readyz" 1) | nindent 10 }}
          resources: {{ toJson $resources }}
          volumeMounts:
            {{- include "tandem.homeMounts" . | nindent 12 }}
            {{- with $workers.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        {{- include "tandem.homeVolumes" . | nindent 8 }}
        - {name: data, emptyDir: {}}
        {{- with $workers.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
{{- if $scales }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ .Release.Name }}-worker}
  minReplicas: {{ $workers.replicas }}
  maxReplicas: {{ $workers.maxReplicas }}
  metrics:
    - type: External
      external:
        metric:
          name: tandem_fleet_jobs_ready
          selector:
            matchLabels: {app_kubernetes_io_instance: {{ quote .Release.Name }}}
        target: {type: AverageValue, averageValue: "{{ $workers.readyJobsPerWorker }}"}
  # The metric is 0 while every job is being proven, too.
  behavior:
    scaleDown: {stabilizationWindowSeconds: 600}
{{- end }}
---
{{- $part = list $ "fleet" }}
# Serves the job store's metrics.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
spec:
  replicas: 1
  # Two would count each job twice.
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "tandem.selector" $part | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "tandem.selector" $part | nindent 8 }}
    spec:
      {{- include "tandem.pod" (list $ .Values.jobStore) | nindent 6 }}
      containers:
        - name: fleet
          {{- include "tandem.container" .Values.image | nindent 10 }}
          args: [prover, fleet, serve]
          env:
            {{- include "tandem.env" (list $ dict dict) | nindent 12 }}
            {{- include "tandem.jobStoreEnv" . | nindent 12 }}
          ports:
            - {name: ops, containerPort: 9645}
          readinessProbe:
            httpGet: {path: /metrics, port: 9645}
            timeoutSeconds: 10
          resources:
            requests: {cpu: 10m, memory: 64Mi}
          volumeMounts: {{ .Values.extraVolumeMounts | default list | toJson }}
      volumes: {{ .Values.extraVolumes | default list | toJson }}
{{- end }}
