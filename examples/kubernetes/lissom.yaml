# A cluster of lissomd that grows and shrinks with its load. README.md shows
# how to make the secrets lissom-tls and lissom-users, and the Containerfile the image.
# After you have applied a change of the pods, run update.sh.

# The names of the pods. They must resolve before the pods are ready.
apiVersion: v1
kind: Service
metadata:
  name: lissom
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: lissom}
  ports:
    - {name: servers, port: 16379}
---
# Where clients connect.
apiVersion: v1
kind: Service
metadata:
  name: lissom-clients
spec:
  selector: {app: lissom}
  ports:
    - {name: redis, port: 6379}
    - {name: https, port: 8379}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: lissom
spec:
  # `replicas` is missing because the autoscaler sets it. Otherwise each `kubectl apply`
  # would remove pods that have data.
  serviceName: lissom
  # No founder is ready before all three have met, and later none without a majority.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update would stop pod 2 while pod 0 is down, whatever the
  # disruption budget says. So update.sh restarts the pods.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  selector:
    matchLabels: {app: lissom}
  template:
    metadata:
      labels: {app: lissom}
    spec:
      # A restart takes seconds. A server that leaves may have to move data first.
      terminationGracePeriodSeconds: 3600
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7379
        runAsGroup: 7379
        fsGroup: 7379
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: lissom}
      containers:
        - name: lissomd
          image: lissom  # Put the name in your registry here.
          # Further options of lissomd. If server N has lost its volume, run LISSOM
          # REPLACE N, and add --rejoin=N if it is one of the first three. Do not add
          # --replace-after: the autoscaler would remove the pod that took its place.
          args: [--memory=1536MiB]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: LISSOM_DOMAIN, value: lissom.$(NAMESPACE).svc}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: https, containerPort: 8379}
            - {name: servers, containerPort: 16379}
          # After a crash the database replays its log before the ports open.
          startupProbe:
            httpGet: {path: /live, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: {path: /live, port: https, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: https, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: {cpu: "2", memory: 4Gi}
            limits: {memory: 4Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tls, mountPath: /etc/lissom/tls, readOnly: true}
            - {name: users, mountPath: /etc/lissom/users, readOnly: true}
      # After you change a secret: kubectl exec POD -- bash -c 'kill -HUP 1'
      volumes:
        - name: tls
          secret: {secretName: lissom-tls, defaultMode: 0440}
        - name: users
          secret: {secretName: lissom-users, defaultMode: 0440}
  # A volume stays when its pod is removed.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lissom
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: lissom}
---
# Prometheus scrapes https://POD:8379/metrics as any user, and an adapter offers
# max(lissom_servers_wanted) as this external metric. Without it there are three pods.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: lissom
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: lissom}
  minReplicas: 3
  # Kubernetes ignores a change of 10 percent or less. For more pods, lower its tolerance.
  maxReplicas: 10
  metrics:
    - type: External
      external:
        metric: {name: lissom_servers_wanted}
        # It is a little above 1, so that 9 wanted of 10 is outside of the tolerance.
        target: {type: AverageValue, averageValue: 1001m}
  behavior:
    scaleUp:
      policies: [{type: Pods, value: 1, periodSeconds: 60}]
    scaleDown:
      policies: [{type: Pods, value: 1, periodSeconds: 600}]
