# Pods that go wrong, each in its own way: faults_test.py has what kubectl shows of them.
apiVersion: v1
kind: Pod
metadata: {name: exits}
spec:
  containers:
  - {name: main, image: busybox, command: [sh, -c, "exit 3"]}
---
apiVersion: v1
kind: Pod
metadata: {name: misspelt}
spec:
  containers:
  - {name: main, image: busybox, command: [pyhton3, -m, dynamo.vllm]}
---
apiVersion: v1
kind: Pod
metadata: {name: deaf}
spec:
  terminationGracePeriodSeconds: 2
  containers:
  - {name: main, image: busybox, command: [sh, -c, "trap '' TERM; echo deaf; while :; do sleep 1; done"]}
---
apiVersion: v1
kind: Pod
metadata: {name: forks}
spec:
  restartPolicy: Never
  containers:
  - {name: main, image: busybox, command: [sh, -c, "setsid sleep 86400 & echo forked"]}
---
apiVersion: v1
kind: Pod
metadata: {name: greedy}
spec:
  containers:
  - {name: main, image: busybox, command: [sleep, "86400"], resources: {limits: {nvidia.com/gpu: 3}}}
---
apiVersion: v1
kind: Pod
metadata: {name: talks}
spec:
  restartPolicy: Never
  containers:  # 100 MB
  - {name: main, image: busybox, command: [sh, -c, "seq -f %0999.0f 100000; echo the last line"]}
---
apiVersion: v1
kind: Pod
metadata: {name: overflows}
spec:
  restartPolicy: Never
  containers:
  - name: main
    image: busybox
    command: [sh, -c, "head -c 2000000 /dev/urandom >/scratch/file; exec sleep 86400"]
    volumeMounts: [{name: scratch, mountPath: /scratch}]
  volumes: [{name: scratch, emptyDir: {sizeLimit: 1Mi}}]
