# An application that runs only on the primary, under Marmot's supervision and behind its proxy.
# Its image must contain Marmot, and rclone if there is a remote snapshot store:
#   FROM shop
#   COPY --from=marmot /opt/marmot /opt/marmot
apiVersion: v1
kind: Service
metadata:
  name: shop-nodes
spec:
  clusterIP: None
  # Nodes must discover each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: shop}
  ports:
    - {name: raft, port: 8610}
---
# For clients. The proxy of every ready pod forwards to the primary.
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector: {app: shop}
  ports:
    - {name: http, port: 80, targetPort: proxy}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: shop}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: shop
spec:
  serviceName: shop-nodes
  replicas: 3
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      # Without OnRootMismatch, every mount would open Marmot's private files to the group.
      securityContext: {runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch}
      enableServiceLinks: false
      # Covers preStop, open requests, --exec-grace and the handover.
      terminationGracePeriodSeconds: 70
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: shop}
      containers:
        - name: shop
          image: shop-with-marmot
          command: [/opt/marmot/bin/marmot, run, --node-id, from-hostname]
          env:
            - {name: MARMOT_DB_PATH, value: /data/shop.db}
            - {name: MARMOT_CREATE_DB, value: "true"}
            - {name: MARMOT_WRITERS, value: primary}
            - {name: MARMOT_EXEC, value: "shop serve --listen 127.0.0.1:3000"}
            - {name: MARMOT_PROXY, value: "0.0.0.0:8080"}
            - {name: MARMOT_PROXY_TO, value: "127.0.0.1:3000"}
            # The addresses of your ingress, whose X-Forwarded-* headers are kept.
            - {name: MARMOT_PROXY_TRUST, value: "10.42.0.0/16"}
            # Change it with the image. A rollout then stops at the first pod if the release is broken.
            - {name: MARMOT_EXEC_RELEASE, value: "1.0"}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - {name: MARMOT_BOOTSTRAP, value: "srv:_raft._tcp.shop-nodes.$(NAMESPACE).svc.cluster.local"}
            - {name: MARMOT_BIND_PANE, value: "0.0.0.0:6010"}
            - name: MARMOT_CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: marmot, key: cluster-secret}}
            - name: AUTH_KEY
              valueFrom: {secretKeyRef: {name: marmot, key: auth-key}}
          ports:
            - {name: raft, containerPort: 8610}
            - {name: pane, containerPort: 6010}
            - {name: proxy, containerPort: 8080}
          # Do not probe the application: it does not run on standbys.
          startupProbe: {httpGet: {path: /healthz, port: pane}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 150}
          livenessProbe: {httpGet: {path: /healthz, port: pane}, timeoutSeconds: 5, failureThreshold: 6}
          # Fails without a quorum, and until a new release has been healthy.
          readinessProbe: {httpGet: {path: /readyz, port: pane}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 5}
          # The proxy keeps listening until the Service has dropped this pod.
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: files, mountPath: /files}
      volumes:
        # Files outside the database are not replicated. This claim must be ReadWriteMany.
        - name: files
          persistentVolumeClaim: {claimName: shop-files}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
