# Three instances of the proxy. Set your image, brokers and queues, then: kubectl apply -f kubernetes.yml
apiVersion: v1
kind: ConfigMap
metadata:
  name: queue-starter-proxy
data:
  proxy.yml: |
    spring.kafka.bootstrap-servers: kafka:9092
    kafka-queue:
      listeners:
        billing:
          group: billing
          push:
            topics: trips
            url: http://billing/trips
        ratings:
          group: ratings
          push:
            topics: trips
            url: grpc://ratings-headless:9090
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: queue-starter-proxy
spec:
  replicas: 3
  selector:
    matchLabels:
      app: queue-starter-proxy
  template:
    metadata:
      labels:
        app: queue-starter-proxy
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
        prometheus.io/path: /actuator/prometheus
    spec:
      automountServiceAccountToken: false
      # A Service named like a setting, such as 'server', would otherwise set it
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      containers:
        - name: proxy
          image: queue-starter-proxy
          imagePullPolicy: IfNotPresent
          ports:
            - name: http
              containerPort: 8080
          env:
            # Without this Secret, the endpoints are read-only. The user's name is 'user'
            - name: SPRING_SECURITY_USER_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: queue-starter-proxy
                  key: password
                  optional: true
          resources:
            requests:
              cpu: "1"
              memory: 1536Mi
            limits:
              memory: 1536Mi
          startupProbe:
            httpGet:
              path: /actuator/health/liveness
              port: http
            periodSeconds: 2
            failureThreshold: 90
          livenessProbe:
            httpGet:
              path: /actuator/health/liveness
              port: http
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /actuator/health/readiness
              port: http
            timeoutSeconds: 5
          securityContext:
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts:
            # The whole folder: Kubernetes never updates a file that is mounted with subPath
            - name: config
              mountPath: /config
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: queue-starter-proxy
        - name: tmp
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: queue-starter-proxy
spec:
  selector:
    app: queue-starter-proxy
  ports:
    - name: http
      port: 80
      targetPort: http
