{{- /* Makes no object. It names all values that are missing, in one message. */ -}}
{{- $missing := list }}
{{- $secrets := .Values.secrets }}
{{- $isCluster := eq .Values.mode "cluster" }}

{{- if not .Values.image.repository }}
{{- $missing = append $missing "image.repository: build packaging/docker/Dockerfile, and push it to your registry" }}
{{- end }}

{{- if and .Values.tls.enabled (not .Values.tls.secretName) }}
{{- $missing = append $missing "tls.secretName: a Secret with the certificate; or tls.enabled=false for clear text" }}
{{- end }}

{{- if not $secrets.existing }}
{{- $needed := list "clientTokens" "adminToken" }}
{{- if $isCluster }}{{ $needed = append $needed "nodeToken" | concat (list "gossipSecret" "postgresUrl") }}{{ end }}
{{- range $needed }}
{{- if not (get $secrets .) }}
{{- $missing = append $missing (print "secrets." . "; or secrets.existing, the name of your own Secret") }}
{{- end }}
{{- end }}
{{- range $tenant, $token := $secrets.clientTokens }}
{{- if not $token }}{{ $missing = append $missing (print "secrets.clientTokens." $tenant ": it is empty") }}{{ end }}
{{- end }}
{{- else if omit $secrets "existing" | values | compact }}
{{- fail "with secrets.existing, the other values below `secrets` have no effect: put them into that Secret" }}
{{- end }}

{{- $hasHandoff := or (.Values.config).handoff (.Values.roles.ingest.config).handoff }}
{{- if and $isCluster .Values.roles.ingest.replicas (not .Values.roles.storage.replicas) (not $hasHandoff) }}
{{- $missing = append $missing "roles.ingest.config.handoff: without a storage pod, the rows need another Flight server" }}
{{- end }}

{{- if and $isCluster (gt (int .Values.roles.storage.replicas) 1) (not (.Values.lake).warehouse) }}
{{- $missing = append $missing "lake.warehouse: several storage pods need a lake" }}
{{- end }}

{{- if $missing }}
{{- fail (print "set these values (see docs/kubernetes.md):\n- " (join "\n- " $missing)) }}
{{- end }}
