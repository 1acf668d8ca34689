color: green
replicas: 1
port: 8080
