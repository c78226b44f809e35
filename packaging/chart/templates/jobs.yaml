{{- if and .Values.jobStore.secret (not .Values.jobStore.address) }}
{{- $part := list $ "jobs" }}
# PostgreSQL without a lasting volume, since `tandem settle` creates lost jobs again.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
spec:
  replicas: 1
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
        - name: postgres
          {{- include "tandem.container" .Values.jobStore.image | nindent 10 }}
          command: [bash, /etc/tandem/postgres.sh, /run/tandem/password]
          ports:
            - {name: postgres, containerPort: 5432}
          readinessProbe:
            exec:
              command: [pg_isready, --host=127.0.0.1, --username=tandem, --dbname=postgres]
            periodSeconds: 5
          resources: {{ toJson .Values.jobStore.resources }}
          volumeMounts:
            - {name: files, mountPath: /etc/tandem, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: password, mountPath: /run/tandem, readOnly: true}
      volumes:
        - {name: files, configMap: {name: {{ .Release.Name }}-files}}
        - {name: tmp, emptyDir: {}}
        - {name: password, secret: {secretName: {{ quote .Values.jobStore.secret }}, defaultMode: 288}} # 0440
---
apiVersion: v1
kind: Service
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
spec:
  selector:
    {{- include "tandem.selector" $part | nindent 4 }}
  ports:
    - {name: postgres, port: 5432}
{{- end }}
