# The election page, without commands. It joins the election as an observer, so it writes to the database. To open it:
#   kubectl port-forward service/dashboard 8080:80
#   kubectl logs deployment/dashboard                  and open the link after dashboard-admin:
# For a link that outlasts a restart and stays out of the log, set DASHBOARD_ADMIN_TOKEN from a secret.
# Behind an ingress, also set DASHBOARD_HOSTS to the page's host name. workers.yaml describes the secrets.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dashboard
  labels: &labels
    app.kubernetes.io/name: dashboard
    app.kubernetes.io/part-of: aspire-election
spec:
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654 # "app" of the official .NET images
        runAsGroup: 1654
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: dashboard
          image: aspire-election-dashboard
          imagePullPolicy: IfNotPresent
          env:
            - name: DATABASE_URL
              valueFrom:
                secretKeyRef:
                  name: election-database
                  key: url
            # Npgsql otherwise tries Kerberos first, and prints an error because the .NET images lack its library.
            - name: PGGSSENCMODE
              value: disable
            - name: OTEL_EXPORTER_OTLP_ENDPOINT
              valueFrom:
                secretKeyRef:
                  name: election-services
                  key: otlp
                  optional: true
            - name: OTEL_SERVICE_NAME
              value: dashboard
          ports:
            - name: http
              containerPort: 8080
          livenessProbe:
            httpGet:
              path: /alive
              port: http
            initialDelaySeconds: 10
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
  name: dashboard
  labels: &service
    app.kubernetes.io/name: dashboard
    app.kubernetes.io/part-of: aspire-election
spec:
  selector: *service
  ports:
    - name: http
      port: 80
      targetPort: http
