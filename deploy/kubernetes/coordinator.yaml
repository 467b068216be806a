# Runs the coordinator and defines the Service that agents connect to.
apiVersion: v1
kind: Service
metadata:
  name: lockmark-coordinator
  labels: &labels
    app.kubernetes.io/name: lockmark
    app.kubernetes.io/component: coordinator
spec:
  clusterIP: None
  selector: *labels
  ports:
    - name: agents
      port: 7070
---
apiVersion: batch/v1
kind: Job
metadata:
  name: lockmark-coordinator
  labels: &labels
    app.kubernetes.io/name: lockmark
    app.kubernetes.io/component: coordinator
spec:
  # Do not restart a failed coordinator, because its agents exit when they lose the connection.
  backoffLimit: 0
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
      containers:
        - name: coordinator
          image: lockmark
          imagePullPolicy: IfNotPresent
          args:
            - run
            - /etc/lockmark/job.yaml
            - --on
            - $(TARGET)
            - --agents
            - "3"
            - --agents-within
            - 10m
            - --listen
            - 0.0.0.0:7070
            - --identity
            - /run/secrets/lockmark/identity
          env:
            - name: TARGET
              valueFrom:
                configMapKeyRef:
                  name: lockmark
                  key: target
          ports:
            - name: agents
              containerPort: 7070
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: "1"
              memory: 512Mi
            limits:
              memory: 2Gi
          volumeMounts:
            - name: job
              mountPath: /etc/lockmark
              readOnly: true
            - name: secret
              mountPath: /run/secrets/lockmark
              readOnly: true
      volumes:
        - name: job
          configMap:
            name: lockmark
            items:
              - key: job.yaml
                path: job.yaml
        - name: secret
          secret:
            secretName: lockmark
            defaultMode: 0440
            items:
              - key: identity
                path: identity
