# Runs three agents, on separate nodes if possible. To change the number, edit completions and
# parallelism below, and --agents in coordinator.yaml.
apiVersion: batch/v1
kind: Job
metadata:
  name: lockmark-agents
  labels: &labels
    app.kubernetes.io/name: lockmark
    app.kubernetes.io/component: agent
spec:
  completionMode: Indexed
  completions: 3
  parallelism: 3
  # Do not restart a failed agent, because the coordinator would reject the replacement.
  # The limit is per index so that the other agents keep running: with backoffLimit, the first
  # failure would terminate them all. Requires Kubernetes 1.29 or later.
  backoffLimitPerIndex: 0
  podReplacementPolicy: Failed
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: *labels
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: *labels
      containers:
        - name: agent
          image: lockmark
          imagePullPolicy: IfNotPresent
          args:
            - agent
            - --join
            - lockmark-coordinator:7070
            - --invitation
            - /run/secrets/lockmark/invitation
            - --name
            - agent-$(JOB_COMPLETION_INDEX)
            - --within
            - 10m
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: "2"
              memory: 512Mi
            limits:
              memory: 1Gi
          volumeMounts:
            - name: secret
              mountPath: /run/secrets/lockmark
              readOnly: true
      volumes:
        - name: secret
          secret:
            secretName: lockmark
            defaultMode: 0440
            items:
              - key: invitation
                path: invitation
