dynamod_layer(kinds/worker
  USES base kinds kube
  SOURCES worker_port.cc)
