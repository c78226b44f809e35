{{- if .Values.backup.claim }}
{{- $part := list $ "backup" }}
{{- /* A validator's disk is spared if there is a follower. */}}
{{- $follows := gt (int .Values.follower.replicas) 0 }}
{{- $pod := printf "%s-%s-0" .Release.Name (ternary "follower" "node" $follows) }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A job that cannot be scheduled would forbid all later ones.
      activeDeadlineSeconds: 43200
      template:
        metadata:
          labels:
            {{- include "tandem.selector" $part | nindent 12 }}
        spec:
          {{- include "tandem.pod" (list $ (ternary .Values.follower .Values.validator $follows)) | nindent 10 }}
          restartPolicy: Never
          # Only that pod's machine can mount its volume and share the database's locks.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels: {statefulset.kubernetes.io/pod-name: {{ $pod }}}
          containers:
            - name: backup
              {{- include "tandem.container" .Values.image | nindent 14 }}
              command: [bash, /etc/tandem/backup.sh, "{{ .Values.backup.keep }}"]
              env:
                {{- include "tandem.env" (list $ dict dict) | nindent 16 }}
              volumeMounts:
                {{- include "tandem.homeMounts" . | nindent 16 }}
                - {name: backups, mountPath: /backups}
          volumes:
            {{- include "tandem.homeVolumes" . | nindent 12 }}
            - {name: data, persistentVolumeClaim: {claimName: data-{{ $pod }}}}
            - {name: backups, persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}}
{{- end }}
