apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "tandem.metadata" (list $ "files") | nindent 2 }}
data:
  genesis.json: {{ toJson .Values.genesis }}
  {{- (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
