{{- if .Values.signer.secret }}
{{- $part := list $ "signer" }}
# One claim, and no template of claims: a pod that somebody adds by `kubectl scale` gets no sign guard of its own.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
    velero.io/exclude-from-backup: "true"
  annotations:
    helm.sh/resource-policy: keep
spec:
  {{- include "tandem.claim" .Values.signer.storage | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
spec:
  selector:
    statefulset.kubernetes.io/pod-name: {{ .Release.Name }}-signer-0
  ports:
    - {name: signer, port: 30646}
---
# Unlike a Deployment, it starts the next pod only when the last one is gone.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "tandem.metadata" $part | nindent 2 }}
spec:
  replicas: {{ .Values.signer.replicas }}
  {{- include "tandem.statefulSet" $part | nindent 2 }}
    spec:
      {{- include "tandem.pod" (list $ .Values.signer) | nindent 6 }}
      initContainers:
        - name: wait-for-sign-guard
          {{- include "tandem.container" .Values.image | nindent 10 }}
          command: [bash, /etc/tandem/prepare.sh, signer]
          env:
            {{- include "tandem.env" (list $ .Values.signer dict) | nindent 12 }}
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, value: {{ quote .Release.Namespace }}}
          volumeMounts:
            {{- include "tandem.homeMounts" . | nindent 12 }}
            - {name: home, mountPath: /run/tandem/0, readOnly: true}
      containers:
        - name: signer
          {{- include "tandem.container" .Values.image | nindent 10 }}
          args: [signer]
          env:
            {{- include "tandem.env" (list $ .Values.signer (dict "signer.listen" "0.0.0.0:30646")) | nindent 12 }}
          ports:
            - {name: signer, containerPort: 30646}
          # A connection without a handshake would be logged as a stranger's.  77B6 is 30646, and 0A is LISTEN.
          readinessProbe:
            exec:
              command: [grep, -q, ":77B6 00000000:0000 0A", /proc/net/tcp]
            periodSeconds: 1
          resources: {{ toJson .Values.signer.resources }}
          volumeMounts:
            {{- include "tandem.homeMounts" . | nindent 12 }}
            - {name: home, mountPath: /run/tandem/0, readOnly: true}
      volumes:
        {{- include "tandem.homeVolumes" . | nindent 8 }}
        - {name: data, persistentVolumeClaim: {claimName: {{ .Release.Name }}-signer}}
        - {name: home, secret: {secretName: {{ quote .Values.signer.secret }}, defaultMode: 288}} # 0440
{{- end }}
