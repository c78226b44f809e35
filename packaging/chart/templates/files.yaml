apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "tandem.metadata" (list $ "files") | nindent 2 }}
data:
  genesis.json: {{ toJson .Values.genesis }}
  {{- /* Here and not in the pods' spec, so that no other node restarts. */}}
  {{- range $pod, $label := .Values.backup.replace }}
  replace.{{ $pod }}: {{ quote $label }}
  {{- end }}
  {{- (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
