{{- /* Makes no object.  values.schema.json refuses unknown keys and wrong types. */}}
{{- $v := .Values }}
{{- $nodes := $v.validator.nodes }}

{{- if not (or $nodes $v.signer.secret $v.follower.replicas $v.workers.replicas) }}
  {{- fail "nothing to run: set validator.nodes, follower.replicas or workers.replicas" }}
{{- end }}
{{- if not $v.image }}
  {{- fail "image is missing: name the one that you have built from packaging/docker/Dockerfile" }}
{{- end }}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,39}$" .Release.Name) }}
  {{- fail "the release's name begins the names of Services and jobs: use a letter, then at most 39 letters, digits or dashes" }}
{{- end }}

{{- if or $nodes $v.follower.replicas }}
  {{- if gt (len $v.genesis) 1000000 }}
    {{- fail "genesis has over 1,000,000 bytes, which a ConfigMap cannot hold" }}
  {{- end }}
  {{- if not (include "tandem.genesis" . | fromJson).validators }}
    {{- fail "genesis is missing, no JSON, or a draft: give the complete file with --set-file genesis=genesis.json" }}
  {{- end }}
{{- end }}

{{- /* One key, one guard, one signer. */}}
{{- if and $nodes (not $v.signer.secret) }}
  {{- fail "signer.secret is missing: a validator needs the Secret with its signer's home" }}
{{- end }}
{{- if and $v.signer.secret (not $nodes) }}
  {{- fail "validator.nodes is empty: a signer needs the Secret with its node's home" }}
{{- end }}
{{- if gt (int $v.signer.replicas) 1 }}
  {{- fail "signer.replicas is at most 1: two signers with one key are slashed. For a standby, add to validator.nodes" }}
{{- end }}
{{- if not (has $v.signer.storage.accessMode (list "ReadWriteOncePod" "ReadWriteOnce")) }}
  {{- fail "signer.storage.accessMode is ReadWriteOncePod or ReadWriteOnce: two machines must never share the sign guard" }}
{{- end }}
{{- if has $v.signer.secret $nodes }}
  {{- fail "signer.secret is in validator.nodes too: only the signer may have the validator key" }}
{{- end }}
{{- if ne (len $nodes) (len (uniq $nodes)) }}
  {{- fail "validator.nodes names a Secret twice: each node needs its own transport key and L1 account" }}
{{- end }}
{{- $owned := list "node.home" "node.role" "signer.keystore" "signer.guard_db" "signer.listen" "storage.path" "p2p.listen" "rpc.http" "rpc.ws" "ops.listen" "prover.queue" }}
{{- range list $v $v.validator $v.signer $v.follower $v.workers }}
  {{- range $name, $_ := include "tandem.options" .options | fromJson }}
    {{- if not (has $name ($.Files.Lines "options.txt")) }}
      {{- fail (printf "options: %q is no name of an option, such as log.level" $name) }}
    {{- end }}
    {{- if has $name $owned }}
      {{- fail (printf "options: the chart sets %s, and its volumes, ports and sign guard rely on that" $name) }}
    {{- end }}
    {{- if has $name (list "l1.endpoints" "l1.beacon") }}
      {{- fail (printf "options: %s may hold an API key, which every reader of pods would see: put it into a node's tandem.toml, or into follower.l1Secret" $name) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if and $v.workers.replicas (not $v.jobStore.secret) }}
  {{- fail "jobStore.secret is missing: workers need the Secret with PostgreSQL's password" }}
{{- end }}
{{- if and $v.jobStore.address (not $v.jobStore.secret) }}
  {{- fail "jobStore.secret is missing: jobStore.address needs the Secret with its password" }}
{{- end }}
{{- if regexMatch "^[a-z]+://[^/@]*:[^/@]*@|[?&]password=" $v.jobStore.address }}
  {{- fail "jobStore.address has a password, which every reader of pods would see: put it into jobStore.secret" }}
{{- end }}
{{- if and $v.workers.maxReplicas (or (not $v.workers.replicas) (lt (int $v.workers.maxReplicas) (int $v.workers.replicas))) }}
  {{- fail "workers.maxReplicas needs workers.replicas between 1 and itself" }}
{{- end }}
{{- if and $v.monitoring.enabled (not $v.allow.ops) }}
  {{- fail "monitoring.enabled needs allow.ops: name Prometheus's pods there, or the NetworkPolicies keep it out" }}
{{- end }}
{{- $pods := list }}
{{- range $part, $count := dict "node" (len $nodes) "follower" (int $v.follower.replicas) }}
  {{- range until $count }}{{ $pods = append $pods (printf "%s-%s-%d" $.Release.Name $part .) }}{{ end }}
{{- end }}
{{- range $pod, $label := $v.backup.replace }}
  {{- if and $label (not (has $pod $pods)) }}
    {{- fail (printf "backup.replace: %s is no node or follower of this release: correct the name, or set its label to \"\"" $pod) }}
  {{- end }}
{{- end }}
{{- if and $v.backup.restore (not $v.backup.claim) }}
  {{- fail "backup.restore needs backup.claim" }}
{{- end }}
{{- if and $v.backup.claim (not (or $nodes $v.follower.replicas)) }}
  {{- fail "backup.claim needs a validator or a follower, whose database it gets" }}
{{- end }}
