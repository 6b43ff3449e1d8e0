# Three workers that elect a leader through PostgreSQL. They read its address from a secret:
#   kubectl create secret generic election-database --from-literal=url='postgres://user:password@host:5432/database'
#
# A second secret is optional, and so is each of its keys. A pod reads them when it starts.
#   kubectl create secret generic election-services --from-literal=redis=host:6379 --from-literal=otlp=http://host:4317
# Without `redis`, the job cache-warming is skipped and /products responds with 503. Without `otlp`, which is an
# OTLP/gRPC endpoint, no telemetry is exported.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
  labels: &labels
    app.kubernetes.io/name: worker
    app.kubernetes.io/part-of: aspire-election
spec:
  replicas: 3
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      # A stopping leader drains its jobs for up to DRAIN_LIMIT (4 s by default), so the grace period must be longer.
      terminationGracePeriodSeconds: 15
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654 # "app" of the official .NET images
        runAsGroup: 1654
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: *labels
      containers:
        - name: worker
          image: aspire-election-worker
          imagePullPolicy: IfNotPresent
          env:
            - name: NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ELECTION_STORE
              value: postgres
            - name: DATABASE_URL
              valueFrom:
                secretKeyRef:
                  name: election-database
                  key: url
            # Npgsql otherwise tries Kerberos first, and prints an error because the .NET images lack its library.
            - name: PGGSSENCMODE
              value: disable
            - name: ConnectionStrings__redis
              valueFrom:
                secretKeyRef:
                  name: election-services
                  key: redis
                  optional: true
            - name: OTEL_EXPORTER_OTLP_ENDPOINT
              valueFrom:
                secretKeyRef:
                  name: election-services
                  key: otlp
                  optional: true
            - name: OTEL_SERVICE_NAME
              value: worker
            - name: OTEL_RESOURCE_ATTRIBUTES
              value: service.instance.id=$(NODE_ID)
          ports:
            - name: http
              containerPort: 8080
          # A worker listens only after its migrations. This allows them 10 minutes.
          startupProbe:
            httpGet:
              path: /alive
              port: http
            periodSeconds: 2
            failureThreshold: 300
            timeoutSeconds: 3
          livenessProbe:
            httpGet:
              path: /alive
              port: http
            timeoutSeconds: 3
          readinessProbe:
            httpGet:
              path: /health
              port: http
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests:
              cpu: 50m
              memory: 128Mi
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: temporary
              mountPath: /tmp
      volumes:
        - name: temporary
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: worker
  labels: &service
    app.kubernetes.io/name: worker
    app.kubernetes.io/part-of: aspire-election
spec:
  selector: *service
  ports:
    - name: http
      port: 80
      targetPort: http
