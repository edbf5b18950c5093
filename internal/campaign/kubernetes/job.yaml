# This service account has no permissions, and its token is not mounted in any pod.
apiVersion: v1
kind: ServiceAccount
metadata: {name: rashomon}
automountServiceAccountToken: false
---
apiVersion: batch/v1
kind: Job
metadata: {name: {{json .Name}}}
spec:
  completionMode: Indexed
  completions: {{.Shards}}
  parallelism: {{.Parallel}}
  backoffLimitPerIndex: 5
  ttlSecondsAfterFinished: 86400 # keep the logs for a day
  podFailurePolicy:
    rules:
      # A usage error fails the whole job. Pod disruptions do not count as failures. After any other failure, the
      # pod is retried and resumes where it stopped.
      - action: FailJob
        onExitCodes: {containerName: trials, operator: In, values: [{{.Usage}}]}
      - action: Ignore
        onPodConditions: [{type: DisruptionTarget, status: "True"}]
  template:
    spec:
      restartPolicy: Never
      serviceAccountName: rashomon
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532 # an unprivileged user
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: trials
          image: {{json .Image}}
          args: {{json .Literal}}
          env:
            - name: SHARD
              valueFrom: {fieldRef: {fieldPath: "metadata.annotations['batch.kubernetes.io/job-completion-index']"}}
{{- if .Secret}}
          envFrom: [{secretRef: {name: {{json .Secret}}}}]
{{- end}}
          resources:
            requests: {cpu: {{json .CPU}}, memory: {{json .Memory}}}
            limits: {memory: {{json .Memory}}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: results, mountPath: /results}, {name: temporary, mountPath: /tmp}]
      volumes:
        - name: results
{{- if .Claim}}
          persistentVolumeClaim: {claimName: {{json .Claim}}}
{{- else}}
          emptyDir: {}
{{- end}}
        - name: temporary
          emptyDir: {}
